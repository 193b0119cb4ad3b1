import type { ApiClient } from '../client/api-client.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import type { CallBoard } from './board-calls.ts';
import type { KnownCopies } from './known-copies.ts';

/** What all volumes of a board work with. */
export interface MirrorContext {
  readonly client: ApiClient;
  /** This board's Node. */
  readonly board: string;
  /** In memory: sockets, mounts, and which pods use them. */
  readonly runDir: string;
  /** The command that starts a writer's daemon where it outlives this process. */
  readonly launcher: readonly string[];
  readonly call: CallBoard;
  /** For the time without the API. */
  readonly known: Pick<KnownCopies, 'now'>;
  readonly recorder: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** Tells the claim's owner. */
export type Tell = (type: 'Normal' | 'Warning', reason: string, message: string) => void;

/** Asks a board, and hangs up. @throws Error */
export async function ask<T>({ call }: MirrorContext, board: string, request: object, timeoutMs: number): Promise<T> {
  const { result, socket } = await call(board, request, timeoutMs);
  socket.destroy();
  return result as T;
}
