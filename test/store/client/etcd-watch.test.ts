import t from 'tap';
import type { BidiCall } from '../../../src/wire/grpc/grpc-channel.ts';
import { EtcdWatch } from '../../../src/store/client/etcd-watch.ts';
import type { WatchRequest, WatchResponse } from '../../../src/store/etcd-api/watch.ts';

/** An answer with events of these revisions, from a store that is at `revision`. */
function answer(revision: number, modRevisions: readonly number[], more: object = {}): WatchResponse {
  const events = modRevisions.map((modRevision) => ({ type: 0, kv: { modRevision } }));
  return { header: { revision }, events, created: false, canceled: false, fragment: false, ...more } as never;
}

/** What a watch tells whose server gives these answers. */
async function toldBy(...answers: readonly WatchResponse[]): Promise<{ revision: number; events: number }[]> {
  const call: BidiCall<WatchRequest, WatchResponse> = {
    send: () => Promise.resolve(),
    end: () => undefined,
    cancel: () => undefined,
    async *[Symbol.asyncIterator]() {
      yield answer(1, [], { created: true });
      yield* answers;
    },
  };
  const told: { revision: number; events: number }[] = [];
  const watch = await EtcdWatch.open(call, {});
  try {
    for await (const { revision, events } of watch) told.push({ revision, events: events.length });
  } catch {
    return told; // the server ended it
  }
  return told;
}

// etcd server/storage/mvcc/watchable_store.go, syncWatchers(): Revision is the store's, the events at most 1,000 revisions.
void t.test('a watch that is far behind is never said to have seen what is still to come', async (t) => {
  t.same(await toldBy(answer(5000, [2, 1001]), answer(5000, [1002, 2001]), answer(5000, [])), [
    { revision: 1001, events: 2 },
    { revision: 2001, events: 2 },
    { revision: 5000, events: 0 },
  ]);
});

void t.test('the parts of a revision that did not fit into one answer are told as one', async (t) => {
  t.same(await toldBy(answer(9, [7], { fragment: true }), answer(9, [7, 8])), [{ revision: 8, events: 3 }]);
});
