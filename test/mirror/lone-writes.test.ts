import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { LoneWrites } from '../../src/mirror/lone-writes.ts';

const DATA = Buffer.alloc(4096);

/** What the disk is sent for a pod's writes `w` and flushes `f`; `W` is a write past the cache. */
async function sentFor(requests: string): Promise<string> {
  let sent = '';
  const leg = new LoneWrites({
    write: async (_offset, _data, isDurable) => void (sent += isDurable === true ? 'W' : 'w'),
    flush: async () => void (sent += 'f'),
  });
  for (const request of requests)
    if (request === ' ') sent += ' ';
    else await (request === 'w' ? leg.write(0, DATA) : leg.flush());
  return sent;
}

void t.test('a commit of one write takes one request, once the pattern is known', async (t) => {
  t.equal(await sentFor('wf wf wf wf'), 'wf wf W W', 'a log');
  t.equal(await sentFor('wwf wf wwf wf wwf wf'), 'wwf wf wwf W wwf W', 'a journal');
  t.equal(await sentFor('wf wf wwwf wwf wwf'), 'wf wf Wwwf Wwf wwf', 'wrong guesses are flushed all the same');
  t.equal(await sentFor('f f'), 'f ', 'the first flush is sent');
});

void t.test('a flush with nothing new waits for the one under way', async (t) => {
  const underWay = Promise.withResolvers<void>();
  const leg = new LoneWrites({ write: async () => undefined, flush: async () => underWay.promise });
  await leg.write(0, DATA);
  const flushes = [leg.flush(), leg.flush()];
  t.equal(await Promise.race([...flushes, turn('both wait')]), 'both wait');
  underWay.reject(new Error('the link has ended'));
  await Promise.all(flushes.map(async (flush) => t.rejects(flush, /has ended/)));
});
