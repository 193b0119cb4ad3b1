import t from 'tap';
import type { Node } from '../../src/api/objects.ts';
import { Witness } from '../../src/autonomy/witness.ts';
import { systemClock as clock } from '../../src/process/clock.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { until } from '../controller/real-cluster.ts';

void t.test("a board that asks for too many vouches does not use up another board's", async (t) => {
  const nodes = () => ['w1', 'w2'].map((name) => ({ metadata: { name } }) as Node);
  const witness = new Witness({ nodes, disk: { read: async () => [], write: async () => undefined }, clock, log });
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  void witness.run(stop.signal);
  await until(() => witness.vouch('w1', ['0'], false).length === 1);
  const many = Array.from({ length: 3000 }, (_, index) => String(index));
  t.equal(witness.vouch('w1', many, false).length, 2000);
  t.same(witness.vouch('w1', ['0', 'more'], false), ['0']);
  t.same(witness.vouch('w2', ['database'], false), ['database']);
});
