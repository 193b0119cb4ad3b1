/** Requests of the agent to the board's part `mirror` (../mirror/answer-calls.ts). */
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { MIRROR_RUN_DIR } from '../api/mirror-record.ts';
import type { Clock } from '../process/clock.ts';
import { callByLine } from '../wire/line-call.ts';

/** Where the part is. */
export interface MirrorPart {
  readonly clock: Clock;
  /** MIRROR_RUN_DIR unless set. */
  readonly mirrorDir?: string | undefined;
}

/** Without the API, a large volume on a card is read whole before it is mounted. */
const ANSWER_MS = 3_600_000;
const STARTING = { tries: 40, pauseMs: 250 } as const;

/** A file that is there while the volume is open on this board, also between two processes of the part (../mirror/handover.ts). */
export function handoverFile(runDir: string, volume: string): string {
  return join(runDir, 'open', volume);
}

/** Whether the part does not run, or has not heard of the volume. */
export function isPartAbsent(error: unknown): boolean {
  return /^connect (ENOENT|ECONNREFUSED)|serves no copy/.test(errorText(error));
}

/** Asks once. The connection stays open for the caller, who closes it. @throws Error with the part's words */
export async function askMirrorPart(
  { mirrorDir = MIRROR_RUN_DIR }: MirrorPart,
  request: object,
  signal: AbortSignal,
): Promise<{ readonly result: unknown; readonly socket: Socket }> {
  const socket = connect(join(mirrorDir, 'socket'));
  const limit = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
  return { result: await callByLine(socket, request, limit), socket };
}

/** As askMirrorPart(), and waits for a part that is starting: the agent starts it with a board's first copy. */
export async function callMirrorPart(
  part: MirrorPart,
  request: object,
  signal: AbortSignal,
): ReturnType<typeof askMirrorPart> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await askMirrorPart(part, request, signal);
    } catch (error) {
      if (tries === STARTING.tries || !isPartAbsent(error)) throw error;
    }
    await part.clock.sleepMs(STARTING.pauseMs, signal);
  }
}
