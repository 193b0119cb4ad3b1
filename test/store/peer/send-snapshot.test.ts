import t from 'tap';
import { GrpcServer } from '../../../src/wire/grpc/grpc-server.ts';
import { createMessage } from '../../../src/raft/message.ts';
import { PeerLink } from '../../../src/store/peer/peer-link.ts';
import { peerService } from '../../../src/store/peer/peer-service.ts';

const CONF_STATE = { voters: [1, 2], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const SNAPSHOT = createMessage({
  type: 'MsgSnap',
  to: 2,
  from: 1,
  term: 2,
  snapshot: { index: 9, term: 2, confState: CONF_STATE, data: new Uint8Array(0) },
});

/** A member that notes how many chunks of each snapshot it was given, and links to it. */
async function open(t: { teardown(run: () => unknown): void }) {
  const taken: number[] = [];
  const methods = peerService({
    clusterId: 1,
    info: { clusterId: 1, members: [], learners: [], knowsUsers: true },
    receive: () => undefined,
    receiveSnapshot: async (_message, state) => void taken.push(state.length),
    answerAsLeader: async () => ({}),
  });
  const server = new GrpcServer({ methods });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  t.teardown(() => server.close(0));
  const nothing = (): void => undefined;
  const connect = (): PeerLink => {
    const link = new PeerLink({
      url: `http://127.0.0.1:${port}`,
      clusterId: 1,
      onUnreachable: nothing,
      onLost: nothing,
    });
    t.teardown(() => link.close());
    return link;
  };
  return { taken, connect };
}

function* chunks(count: number, onNext: () => void = () => undefined): Generator<Buffer> {
  for (let i = 0; i < count; i += 1) {
    onNext();
    yield Buffer.alloc(1000, i);
  }
}

void t.test('sendSnapshot() brings the state in the chunks that it was given', async (t) => {
  const { taken, connect } = await open(t);
  await connect().sendSnapshot(SNAPSHOT, chunks(10));
  t.same(taken, [10]);
});

// A member took the first part of a state for all of it when its leader's plug was pulled, and lacked the rest for good.
void t.test('a snapshot whose sender goes in the midst of it is not taken', async (t) => {
  const { taken, connect } = await open(t);
  const link = connect();
  const endMs = performance.now() + 200;
  const sent = link.sendSnapshot(
    SNAPSHOT,
    chunks(Infinity, () => {
      if (performance.now() > endMs) link.close();
    }),
  );
  t.ok(await sent.catch((error: unknown) => error));
  const next = connect();
  await next.sendSnapshot(SNAPSHOT, chunks(3));
  t.same(taken, [3], 'the next one is');
});
