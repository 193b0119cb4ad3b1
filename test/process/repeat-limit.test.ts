import t from 'tap';
import { RepeatLimit } from '../../src/process/repeat-limit.ts';

/** The times in seconds, of every second up to `seconds`, at which a line that comes every second is said. */
function saidAt(limit: RepeatLimit, seconds: number): number[] {
  return Array.from({ length: seconds }, (_, at) => at).filter((at) => limit.admit('down', at * 1000) !== undefined);
}

void t.test('RepeatLimit says a line that repeats ever more rarely, up to ten minutes', (t) => {
  t.same(saidAt(new RepeatLimit(), 2000), [0, 10, 30, 70, 150, 310, 630, 1230, 1830]);
  t.end();
});

void t.test('RepeatLimit tells how often a line came unsaid, and keeps different lines apart', (t) => {
  const limit = new RepeatLimit();
  t.equal(limit.admit('a', 0), 0);
  t.equal(limit.admit('b', 1), 0);
  t.equal(limit.admit('a', 5000), undefined);
  t.equal(limit.admit('a', 9999), undefined);
  t.equal(limit.admit('a', 10_000), 2);
  t.equal(limit.admit('b', 10_001), 0);
  t.end();
});

void t.test('RepeatLimit begins anew with a line that had not come for a while', (t) => {
  const limit = new RepeatLimit();
  for (const atMs of [0, 10_000, 30_000]) limit.admit('down', atMs); // the next one after 40 s
  t.equal(limit.admit('down', 110_000), 0);
  t.equal(limit.admit('down', 120_000), 0, 'after 10 s again');
  t.end();
});

void t.test('RepeatLimit remembers so many lines, and forgets the one said longest ago', (t) => {
  const limit = new RepeatLimit();
  for (let index = 0; index <= 500; index += 1) limit.admit(`line ${index}`, index);
  t.equal(limit.admit('line 500', 501), undefined, 'remembered');
  t.equal(limit.admit('line 0', 501), 0, 'forgotten');
  t.end();
});
