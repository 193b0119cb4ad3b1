import t from 'tap';
import { EMPTY_SNAPSHOT } from '../../src/raft/snapshot.ts';
import { LogStorage } from '../../src/store/log-storage.ts';

void t.test('LogStorage keeps a burst for members that lag, and a megabyte once it is quiet', (t) => {
  const storage = new LogStorage(() => EMPTY_SNAPSHOT);
  const data = Buffer.alloc(64 << 10);
  for (let index = 1; index <= 100; index += 1) storage.append([{ term: 1, index, type: 'EntryNormal', data }]);
  storage.tick(5000, 90);
  t.equal(storage.firstIndex(), 1);
  storage.tick(10_000, 90);
  t.same([storage.firstIndex(), storage.lastIndex()], [75, 100], 'and all that is not applied');
  t.end();
});
