import t from 'tap';
import { ttlStep } from '../../../src/controller/nodes/node-ttl.ts';

void t.test('ttlStep() goes up above a bound, and down only well below it', (t) => {
  t.equal(ttlStep(0, 100), 0);
  t.equal(ttlStep(0, 101), 1);
  t.equal(ttlStep(1, 95), 1);
  t.equal(ttlStep(1, 89), 0);
  t.equal(ttlStep(0, 5000), 4);
  t.end();
});
