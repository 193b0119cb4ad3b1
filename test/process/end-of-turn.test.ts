import t from 'tap';
import { endOfTurn } from '../../src/process/end-of-turn.ts';

void t.test('endOfTurn lets work that began apart go on side by side', async (t) => {
  const steps: string[] = [];
  const work = async (name: string): Promise<void> => {
    await endOfTurn();
    steps.push(`${name} reads`);
    await Promise.resolve();
    steps.push(`${name} writes`);
  };
  for (const turn of ['first', 'later']) {
    const first = work('a');
    await new Promise((resolve) => process.nextTick(resolve));
    await Promise.all([first, work('b')]);
    t.same(steps.splice(0), ['a reads', 'b reads', 'a writes', 'b writes'], `in a ${turn} turn`);
  }
});
