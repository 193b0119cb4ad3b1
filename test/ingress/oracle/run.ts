/**
 * Holds both versions of HAProxy to the model of routes and guards, with nginx as the judge of what a path means.
 *
 *   node test/ingress/oracle/run.ts [--seed FIRST] [--seeds COUNT] [--requests COUNT]
 */
import { parseArgs } from 'node:util';
import { skip, VERSIONS } from '../rig/programs.ts';
import { runOracle } from './oracle.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '50' },
    requests: { type: 'string', default: '400' },
  },
});
if (skip !== false) throw new Error(skip);
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.seed) + index);
for (const version of VERSIONS) {
  const { faults, statuses } = await runOracle(version, seeds, Number(values.requests));
  for (const fault of faults) process.stdout.write(`${fault}\n`);
  process.stdout.write(
    `HAProxy ${version}: ${seeds.length} seeds, ${faults.length} faults; answers by status: ${JSON.stringify(statuses)}\n`,
  );
  if (faults.length > 0) process.exitCode = 1;
}
