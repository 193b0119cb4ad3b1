import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { StreamWaker } from '../../../src/apiserver/watch/stream-waker.ts';

function arrange(streams: number) {
  const waker = new StreamWaker();
  let woken = 0;
  for (let i = 0; i < streams; i += 1) waker.add(() => (woken += 1));
  const tell = (times: number, text = '{}', type: 'put' | 'delete' = 'put') => {
    for (let i = 0; i < times; i += 1) waker.tell([{ type, text }]);
    return woken / streams;
  };
  return tell;
}

void t.test('a few streams are woken for each change', async (t) => {
  t.equal(arrange(3)(5), 5);
});

void t.test('many hear of a first change at once, and of the next ones together', async (t) => {
  const tell = arrange(50);
  t.equal(tell(1), 1);
  t.equal(tell(5), 1);
  await sleep(50);
  t.equal(tell(0), 2);
  await sleep(50);
  t.equal(tell(1), 3, 'at once again after a quiet time');
});

void t.test('many or large events do not wait', async (t) => {
  t.equal(arrange(50)(33), 3);
  t.equal(arrange(50)(4, 'x'.repeat(100_000)), 4);
});

void t.test('a deletion does not wait', async (t) => {
  t.equal(arrange(50)(3, '', 'delete'), 3);
});
