import { parseArgs } from 'node:util';
import { errorText } from '../../src/api/error-text.ts';
import { PLANTED } from './mirror/planted.ts';
import { simulateMirror } from './mirror/simulation.ts';
import type { Makeup } from './mirror/world.ts';
import { PATH_SLIPS, simulateWritePath } from './mirror/write-path.ts';

// node test/sim/mirror.sim.ts                      100,000 seeds, then each planted bug until it is found
// node test/sim/mirror.sim.ts --seed 7 --seeds 1
const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, seeds: { type: 'string', default: '100000' } },
});
const [first, count] = [Number(values.seed), Number(values.seeds)];
/** A seed of the write path takes ten times as long as one of the rules. */
const pathCount = Math.ceil(count / 10);

/** Gives what happened in one seed, and how often. @throws Error that names the broken promise */
type Simulation = (seed: number) => Record<string, number> | Promise<Record<string, number>>;

async function run(seeds: number, simulate: Simulation): Promise<{ failure?: string; sums: Record<string, number> }> {
  const sums: Record<string, number> = {};
  for (let seed = first; seed < first + seeds; seed += 1) {
    try {
      for (const [name, more] of Object.entries(await simulate(seed))) sums[name] = (sums[name] ?? 0) + more;
    } catch (error) {
      return { failure: `seed ${seed}: ${errorText(error)}`, sums };
    }
  }
  return { sums };
}

async function judge(
  what: string,
  seeds: number,
  sound: Simulation,
  planted: readonly (readonly [string, Simulation])[],
): Promise<void> {
  const { failure, sums } = await run(seeds, sound);
  console.log(`${what}: ${failure ?? `${seeds} seeds hold`}`, sums);
  if (failure !== undefined) process.exitCode = 1;
  for (const [name, simulate] of count > 1 ? planted : []) {
    const found = (await run(seeds, simulate)).failure;
    console.log(`planted, ${name}: ${found ?? 'NOT FOUND'}`);
    if (found === undefined) process.exitCode = 1;
  }
}

function rulesOf(makeup?: Makeup): Simulation {
  return (seed) => {
    const { counts, writes } = simulateMirror(seed, makeup);
    return { ...counts, writes };
  };
}

const plantedRules = [...PLANTED].map(([name, makeup]) => [name, rulesOf(makeup)] as const);
const plantedPaths = PATH_SLIPS.map((slip) => [slip, async (seed: number) => simulateWritePath(seed, slip)] as const);
await judge('the rules', count, rulesOf(), plantedRules);
await judge('the write path', pathCount, simulateWritePath, plantedPaths);
