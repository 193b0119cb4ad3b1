import t from 'tap';
import { attempt, inputOf, TARGETS } from './fuzz.ts';

t.setTimeout(300_000);

/** Short inputs only, and no bound on time: run.ts does the rest. */
const LENGTH_MAX = 8000;
const SEEDS = 400;

for (const [name, whole] of Object.entries(TARGETS))
  void t.test(`${name} takes or refuses each of ${SEEDS} damaged inputs, and never fails`, async (t) => {
    const target = { ...whole, lengthMax: LENGTH_MAX };
    const faults: string[] = [];
    let taken = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { isTaken, fault } = await attempt(target, inputOf(target, seed));
      if (fault !== undefined) faults.push(`seed ${seed}: ${fault}`);
      taken += Number(isTaken);
    }
    t.same(faults, []);
    t.ok(taken > 0, 'some inputs get through the parser');
  });
