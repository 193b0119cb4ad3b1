/** The requests that this part answers: of other boards, and of its own agent. */
import type { Socket } from 'node:net';
import { answerByLine } from '../wire/line-call.ts';
import type { Replica } from './replica.ts';
import type { VolumeKeeper } from './volume-keeper.ts';

/** @throws Error for a volume of which this board has no copy */
type KeeperOf = (volume: unknown) => VolumeKeeper;

const REQUEST_MS = 10_000;

/** Answers one request of another board. After `link` the connection carries NBD. @param caller as its certificate says */
export async function answerBoard(socket: Socket, caller: string, keeperOf: KeeperOf): Promise<void> {
  let lent: Replica | undefined;
  const answer = async (request: Readonly<Record<string, unknown>>): Promise<unknown> => {
    const keeper = keeperOf(request['volume']);
    const linked = (): Replica => {
      const { replica } = keeper;
      if (replica?.writer.board !== caller || replica.id !== request['link']) throw new Error('the link has ended');
      return replica;
    };
    switch (request['op']) {
      case 'ping':
        return request['link'] === undefined ? '' : linked().id;
      case 'link': {
        const resumes = typeof request['resumes'] === 'number' ? { resumes: request['resumes'] } : {};
        const { replica, session } = await keeper.lend({
          board: caller,
          session: String(request['session']),
          ...resumes,
        });
        lent = replica;
        return { link: replica.id, session };
      }
      case 'hashes':
        return linked().hashes({ offset: Number(request['offset']), length: Number(request['length']) });
      case 'fresh':
        return keeper.noteFresh(linked(), Number(request['epoch']));
      case 'note':
        return keeper.note(caller);
      default:
        throw new Error('the request is unknown');
    }
  };
  await answerByLine(socket, answer, AbortSignal.timeout(REQUEST_MS));
  if (lent === undefined) socket.destroySoon();
  else lent.serve(socket);
}

/** Answers one request of the agent (../host/mirror-part.ts). A hold lasts until the agent hangs up. */
export async function answerAgent(socket: Socket, keeperOf: KeeperOf): Promise<void> {
  let isHeld = false;
  const answer = async ({ op, volume, namespace, name, uid }: Readonly<Record<string, unknown>>): Promise<unknown> => {
    const keeper = keeperOf(volume);
    switch (op) {
      case 'mount':
        return keeper.mount({ namespace: String(namespace), name: String(name), uid: String(uid) });
      case 'unmount':
        return keeper.unmount(String(uid));
      case 'hold':
      case 'snapshot':
        isHeld = true;
        return keeper.hold(socket, op === 'snapshot');
      case 'filled':
        return keeper.filled();
      default:
        throw new Error('the request is unknown');
    }
  };
  if ((await answerByLine(socket, answer, AbortSignal.timeout(REQUEST_MS))) && isHeld) socket.resume();
  else socket.destroySoon();
}
