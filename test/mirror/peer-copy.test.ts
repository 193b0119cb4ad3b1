import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { type Link, PeerCopy } from '../../src/mirror/peer-copy.ts';

const BLOCK = 64 * 1024;
const DATA = Buffer.alloc(4096);

/** A required copy whose link and whose swap settle when the test says so. */
function linked() {
  const waiting: PromiseWithResolvers<void>[] = [];
  const ended = Promise.withResolvers<Error>();
  const swap = Promise.withResolvers<void>();
  let isClosed = false;
  const request = async (): Promise<void> => {
    if (isClosed) throw new Error('closed');
    waiting.push(Promise.withResolvers());
    return waiting.at(-1)?.promise;
  };
  const close = (): void => {
    isClosed = true;
    for (const { reject } of waiting) reject(new Error('closed'));
    ended.resolve(new Error('closed'));
  };
  const link: Link = { write: request, flush: request, close, ended: ended.promise };
  const peer = new PeerCopy(100 * BLOCK, async () => swap.promise);
  peer.require(link);
  return { peer, link, swap, confirm: (index: number) => waiting[index]?.resolve() };
}

async function stateOf(promise: Promise<unknown>): Promise<string> {
  return Promise.race([promise.then(() => 'done').catch(() => 'failed'), turn('waits')]);
}

void t.test('a write waits for the copy, or until the record calls it stale', async (t) => {
  const { peer, link, swap, confirm } = linked();
  const first = peer.write(0, DATA);
  t.equal(await stateOf(first), 'waits');
  confirm(0);
  t.equal(await stateOf(first), 'done');
  const under = peer.flush();
  link.close();
  const later = [under, peer.write(BLOCK, DATA), peer.flush()];
  t.same(await Promise.all(later.map(stateOf)), ['waits', 'waits', 'waits']);
  swap.resolve();
  t.same(await Promise.all([...later, peer.flush()].map(stateOf)), ['done', 'done', 'done', 'done']);
});

void t.test('a writer that may not mark the copy stale fails every write, for good', async (t) => {
  const { peer, link, swap } = linked();
  const under = peer.write(0, DATA);
  link.close();
  swap.reject(new Error('fenced'));
  t.equal(await stateOf(under), 'failed');
  t.same(await Promise.all([peer.write(0, DATA), peer.flush()].map(stateOf)), ['failed', 'failed']);
});

void t.test('a lost copy is behind by all that it had not flushed, and by all that came later', async (t) => {
  const { peer, link, swap, confirm } = linked();
  const flushed = peer.write(1 * BLOCK, DATA);
  confirm(0);
  await flushed;
  const overtaken = peer.write(3 * BLOCK, DATA);
  const flush = peer.flush();
  for (const index of [1, 2]) confirm(index);
  await Promise.all([overtaken, flush]);
  const cached = peer.write(5 * BLOCK, DATA);
  confirm(3);
  await cached;
  link.close();
  swap.resolve();
  await peer.write(8 * BLOCK - 1, DATA);
  await peer.write(20 * BLOCK, DATA);
  t.same(
    [...peer.takeBehind().ranges()].map(({ offset, length }) => [offset / BLOCK, length / BLOCK]),
    [
      [3, 1],
      [5, 1],
      [7, 2],
      [20, 1],
    ],
  );
});
