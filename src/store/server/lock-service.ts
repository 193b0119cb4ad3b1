import { serveServerStream, serveUnary } from '../../wire/grpc/grpc-service.ts';
import type { ServedMethod } from '../../wire/grpc/grpc-service.ts';
import type { Backend } from '../backend.ts';
import { ELECTION, LOCK } from '../etcd-api/lock.ts';
import type { LeaderKey } from '../etcd-api/lock.ts';
import { keyOf } from '../mvcc/key-history.ts';
import { answerHeader, answering } from './answer-header.ts';
import { callerOf } from './caller-of.ts';
import { deleteOp, putOp, WaitingLine } from './waiting-line.ts';
import type { Place } from './waiting-line.ts';

const NO_BYTES = Buffer.alloc(0);

/** The methods of v3lockpb.Lock and v3electionpb.Election: for clients that cannot watch keys themselves. */
export function lockService(backend: Backend): ServedMethod[] {
  return [
    serveUnary(LOCK.lock, ({ name, lease }, call) =>
      answering(async () => {
        const line = new WaitingLine(backend, call, name);
        const place = await line.enter(lease, NO_BYTES);
        await waitOrLeave(line, place);
        // A client whose lease has ended has lost its place.
        if (backend.state.store.get(keyOf(place.key)) === undefined) throw new Error('mutex: session is expired');
        return { header: answerHeader(backend), key: place.key };
      }),
    ),
    serveUnary(LOCK.unlock, ({ key }, call) =>
      answering(async () => {
        const caller = await callerOf(backend, call);
        await backend.propose({ deleteRange: { key, rangeEnd: NO_BYTES, prevKv: false }, caller });
        return { header: answerHeader(backend) };
      }),
    ),
    serveUnary(ELECTION.campaign, ({ name, lease, value }, call) =>
      answering(async () => {
        const line = new WaitingLine(backend, call, name);
        const place = await line.enter(lease, value);
        if (place.known?.value.equals(value) === false) await proclaim(line, place, value);
        await waitOrLeave(line, place);
        const leader = { name, key: place.key, rev: place.revision, lease: place.lease };
        return { header: answerHeader(backend), leader };
      }),
    ),
    serveUnary(ELECTION.proclaim, ({ leader, value }, call) =>
      answering(async () => {
        const place = placeOf(leader);
        await proclaim(new WaitingLine(backend, call, place.name), place, value);
        return { header: answerHeader(backend) };
      }),
    ),
    serveUnary(ELECTION.resign, ({ leader }, call) =>
      answering(async () => {
        const place = placeOf(leader);
        await new WaitingLine(backend, call, place.name).change(place, [deleteOp(place.key)]);
        return { header: answerHeader(backend) };
      }),
    ),
    serveUnary(ELECTION.leader, ({ name }, call) =>
      answering(async () => {
        const line = new WaitingLine(backend, call, name);
        await line.letRead();
        const kv = line.first();
        if (kv === undefined) throw new Error('election: no leader');
        return { header: answerHeader(backend), kv };
      }),
    ),
    serveServerStream(ELECTION.observe, ({ name }, responses, call) =>
      answering(async () => {
        const line = new WaitingLine(backend, call, name);
        await line.letRead();
        for (let revision = 0; ;) {
          const kv = await line.untilChanged(revision);
          revision = kv.modRevision;
          await responses.send({ header: answerHeader(backend), kv });
        }
      }),
    ),
  ];
}

/** Waits for its turn. A client that gives up leaves the line, or all behind it would wait until its lease ends. */
async function waitOrLeave(line: WaitingLine, place: Place): Promise<void> {
  try {
    await line.untilFirst(place);
  } catch (error) {
    await line.change(place, [deleteOp(place.key)]);
    throw error;
  }
}

async function proclaim(
  line: WaitingLine,
  place: Pick<Place, 'key' | 'revision' | 'lease'>,
  value: Buffer,
): Promise<void> {
  const { succeeded } = await line.change(place, [putOp(place.key, value, place.lease)]);
  if (!succeeded) throw new Error('election: not leader');
}

function placeOf(leader: LeaderKey | undefined) {
  if (leader === undefined) throw new Error('"leader" field must be provided');
  return { ...leader, revision: leader.rev };
}
