import t from 'tap';
import { probeTcp } from '../../src/wire/tcp-probe.ts';

void t.test('an address or port that cannot be dialled is not asked, and throws nothing', async (t) => {
  t.equal(await probeTcp('localhost\0', 1, 5000), 'unasked');
  t.equal(await probeTcp('127.0.0.1', 70_000, 5000), 'unasked');
});
