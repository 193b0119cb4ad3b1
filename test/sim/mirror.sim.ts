import { parseArgs } from 'node:util';
import { errorText } from '../../src/api/error-text.ts';
import { PLANTED } from './mirror/planted.ts';
import { simulateMirror } from './mirror/simulation.ts';
import type { Makeup } from './mirror/world.ts';

// node test/sim/mirror.sim.ts                      100,000 seeds, then each planted bug until it is found
// node test/sim/mirror.sim.ts --seed 7 --seeds 1
const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, seeds: { type: 'string', default: '100000' } },
});
const [first, count] = [Number(values.seed), Number(values.seeds)];

function run(makeup?: Makeup): { readonly failure?: string; readonly sums: Record<string, number> } {
  const sums: Record<string, number> = {};
  for (let seed = first; seed < first + count; seed += 1) {
    try {
      const { counts, writes } = simulateMirror(seed, makeup);
      for (const [name, more] of Object.entries({ ...counts, writes })) sums[name] = (sums[name] ?? 0) + more;
    } catch (error) {
      return { failure: `seed ${seed}: ${errorText(error)}`, sums };
    }
  }
  return { sums };
}

const { failure, sums } = run();
console.log(failure ?? `${count} seeds hold`, sums);
if (failure !== undefined) process.exitCode = 1;
for (const [name, makeup] of count > 1 ? PLANTED : []) {
  const found = run(makeup).failure;
  console.log(`planted, ${name}: ${found ?? 'NOT FOUND'}`);
  if (found === undefined) process.exitCode = 1;
}
