import t from 'tap';
import { PLANTED } from './mirror/planted.ts';
import { simulateMirror } from './mirror/simulation.ts';
import { PATH_SLIPS, simulateWritePath } from './mirror/write-path.ts';

/** The rarest planted bug shows within some 2,000 seeds. */
const SEEDS_MAX = 20_000;

void t.test('no acknowledged write of a mirrored volume is lost, and no two writers are acknowledged', (t) => {
  const sums = { opens: 0, takeovers: 0, repairs: 0, settles: 0, resumes: 0, adoptions: 0, restarts: 0 };
  for (let seed = 1; seed <= 1000; seed += 1) {
    const { counts } = simulateMirror(seed);
    for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += counts[name];
  }
  const least: Record<string, number> = { resumes: 150, adoptions: 30, restarts: 30 };
  for (const [name, count] of Object.entries(sums)) t.ok(count > (least[name] ?? 300), `${count} ${name}`);
  t.end();
});

void t.test('each planted bug is found', (t) => {
  for (const [name, makeup] of PLANTED) {
    const search = (): void => {
      for (let seed = 1; seed <= SEEDS_MAX; seed += 1) simulateMirror(seed, makeup);
    };
    t.throws(search, /lacks an acknowledged write|two writers|differs/, name);
  }
  t.end();
});

void t.test('writes that are on their way reach a fresh copy before their flush is acknowledged', async (t) => {
  let repairs = 0;
  for (let seed = 1; seed <= 40; seed += 1) repairs += (await simulateWritePath(seed)).repairs;
  t.ok(repairs > 100, `${repairs} repairs`);
  for (const slip of PATH_SLIPS) {
    const search = async (): Promise<void> => {
      for (let seed = 1; seed <= 100; seed += 1) await simulateWritePath(seed, slip);
    };
    await t.rejects(search, /lacks an acknowledged write/, slip);
  }
});
