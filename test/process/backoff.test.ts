import t from 'tap';
import { backoffMs } from '../../src/process/backoff.ts';

void t.test('backoffMs() grows with each failure, up to its limit', (t) => {
  t.same(
    [0, 1, 2, 3, 4, 5_000, Infinity].map((failures) => backoffMs(failures, 100, 500)),
    [0, 100, 200, 400, 500, 500, 500],
  );
  t.equal(backoffMs(3, 1, 100, 4), 16);
  t.equal(backoffMs(5_000, 0, 100), 0, 'a first pause of 0 stays 0');
  t.end();
});
