import { errorText } from '../../api/error-text.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Clock } from '../../process/clock.ts';
import type { Progress } from '../progress.ts';
import type { BoardLink, BoardState } from './board-link.ts';
import { drainBoard, setUnschedulable } from './drain-board.ts';
import { boardNamed } from './open-boards.ts';

export interface PowerOptions {
  readonly client: ApiClient;
  readonly boards: readonly BoardLink[];
  readonly clock: Clock;
  readonly progress: Progress;
}

const LOOK_MS = 2_000;
/** Time for pods to leave a board. */
export const DRAIN_MS = 600_000;
/** A file system that is checked on a slow card. */
const BOOT_MS = 900_000;
const STOP_MS = 120_000;
const NEVER = new AbortController().signal;

/** Drains a board, restarts it, and lets it have pods again once it is healthy. */
export async function restartBoard(
  name: string,
  options: PowerOptions & { readonly isForced: boolean },
): Promise<void> {
  const board = boardNamed(options.boards, name);
  await board.state();
  const wasOpen = await prepare(board, options);
  await rebootBoard(board, options);
  if (wasOpen) await setUnschedulable(options.client, name, false);
}

/** Restarts a board as it is, and waits until it is healthy. */
export async function rebootBoard(board: BoardLink, options: PowerOptions): Promise<void> {
  const { name } = board;
  const { starts } = await board.state();
  await options.progress.stage(`${name} restarts`, async () => {
    await board.power('reboot');
    // A part that starts has a new name in `starts`; after a boot all have.
    const isBack = (now?: BoardState): boolean =>
      now?.problems.length === 0 && now.starts.split(' ').every((start) => !starts.split(' ').includes(start));
    if (!(await untilState(board, isBack, { ...options, timeoutMs: BOOT_MS })))
      throw new Error(`${name} is not back and healthy, and stays cordoned: bramble doctor ${name}`);
  });
}

/** Drains a board and switches it off. It stays cordoned. */
export async function shutDownBoard(
  name: string,
  options: PowerOptions & { readonly isForced: boolean },
): Promise<void> {
  const board = boardNamed(options.boards, name);
  await board.state();
  await prepare(board, options);
  const [failure] = await switchOff([board], options);
  if (failure !== undefined) throw new Error(failure);
}

/** Switches all workers off, and then all control boards. Nothing is drained. @returns the boards that did not obey, with why */
export async function shutDownShelf(options: PowerOptions): Promise<readonly string[]> {
  const workers = await switchOff(
    options.boards.filter(({ isControl }) => !isControl),
    options,
  );
  return [
    ...workers,
    ...(await switchOff(
      options.boards.filter(({ isControl }) => isControl),
      options,
    )),
  ];
}

/** @returns whether the board took pods before @throws Error when the cluster would lose its majority */
async function prepare(board: BoardLink, options: PowerOptions & { readonly isForced: boolean }): Promise<boolean> {
  const { client, boards, clock, progress, isForced } = options;
  if (isForced) return false;
  const control = boards.filter(({ isControl }) => isControl);
  if (board.isControl) {
    const others = await Promise.all(control.filter((one) => one !== board).map(stateOf));
    if (others.filter((state) => state?.problems.length === 0).length * 2 <= control.length)
      throw new Error(
        `nothing was changed: without ${board.name} the control boards have no majority; --force does it all the same`,
      );
  }
  const wasOpen = await setUnschedulable(client, board.name, true);
  try {
    await progress.stage(`pods leave ${board.name}`, async () =>
      drainBoard(client, board.name, { timeoutMs: DRAIN_MS, clock }),
    );
  } catch (error) {
    if (wasOpen) await setUnschedulable(client, board.name, false);
    throw error;
  }
  return wasOpen;
}

async function switchOff(boards: readonly BoardLink[], options: PowerOptions): Promise<readonly string[]> {
  if (boards.length === 0) return [];
  const one = async (board: BoardLink): Promise<readonly string[]> => {
    await board.power('poweroff');
    const isOff = await untilState(board, (now) => now === undefined, { ...options, timeoutMs: STOP_MS });
    return isOff ? [] : [`${board.name} is still running`];
  };
  return options.progress.stage(`shutting down ${boards.map(({ name }) => name).join(' ')}`, async () =>
    (await Promise.all(boards.map(async (board) => one(board).catch((error: unknown) => [errorText(error)])))).flat(),
  );
}

async function stateOf(board: Pick<BoardLink, 'state'>): Promise<BoardState | undefined> {
  return board.state().catch(() => undefined);
}

/** Waits for a state, which is undefined while the board does not answer. @returns false when the time is up */
export async function untilState(
  board: Pick<BoardLink, 'state'>,
  isSo: (state: BoardState | undefined) => boolean,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<boolean> {
  for (const endMs = clock.monotonicMs() + timeoutMs; clock.monotonicMs() < endMs; await clock.sleepMs(LOOK_MS, NEVER))
    if (isSo(await stateOf(board))) return true;
  return false;
}
