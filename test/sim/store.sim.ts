import { parseArgs } from 'node:util';
import { createLog } from '../../src/process/log.ts';
import { simulate } from './store/simulation.ts';

// node test/sim/store.sim.ts --seed 1 --seeds 100            the seeds 1 to 100
// node test/sim/store.sim.ts --seconds 600                   new seeds for ten minutes
// node test/sim/store.sim.ts --renewals --seconds 600        with Leases whose renewals are kept off the disks
// BRAMBLE_LOG_LEVEL=debug node test/sim/store.sim.ts --seed 7 --seeds 1 --log
const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
    seeds: { type: 'string', default: 'Infinity' },
    seconds: { type: 'string', default: 'Infinity' },
    simulated: { type: 'string', default: '20' },
    renewals: { type: 'boolean', default: false },
    log: { type: 'boolean', default: false },
  },
});
const [first, count, budgetMs] = [Number(values.seed), Number(values.seeds), Number(values.seconds) * 1000];
const limitMs = Number.isFinite(count) || Number.isFinite(budgetMs) ? budgetMs : 60_000;
const log = values.log ? { log: createLog('sim') } : {};
const sum: Record<string, number> = {};
let failures = 0;
let seed = first;
for (const startMs = performance.now(); seed < first + count && performance.now() - startMs < limitMs; seed += 1) {
  try {
    const result = await simulate({ seed, seconds: Number(values.simulated), hasRenewals: values.renewals, ...log });
    for (const [key, value] of Object.entries(result)) sum[key] = (sum[key] ?? 0) + Number(value);
    if (count === 1) console.log(result);
  } catch (error) {
    failures += 1;
    console.error(
      `seed ${seed}, repeat by: node test/sim/store.sim.ts --seed ${seed} --seeds 1 --simulated ${values.simulated}${values.renewals ? ' --renewals' : ''}:`,
      error,
    );
  }
}
console.log(`seeds ${first} to ${seed - 1}, ${values.simulated} s with faults each: ${failures} failed`, sum);
process.exitCode = failures > 0 ? 1 : 0;
