import { randomBytes } from 'node:crypto';
import { errorText } from '../../api/error-text.ts';
import type { Clock } from '../../process/clock.ts';
import type { Progress } from '../progress.ts';
import type { BoardLink, BoardState, Change } from './board-link.ts';

/** A board, and its state before the rollout. */
export interface KnownBoard {
  readonly link: BoardLink;
  readonly state: BoardState;
}

/** One board's part in a rollout. */
export interface Step extends KnownBoard {
  readonly change: Change;
}

export interface RolloutOptions {
  /** A board must be healthy for this long, without a restart of any part. */
  readonly holdSeconds: number;
  /** A board that is not confirmed by then goes back by itself. */
  readonly trialSeconds: number;
  readonly clock: Clock;
  readonly progress: Progress;
}

interface Rollout extends RolloutOptions {
  /** Whether `bramble upgrade --back` may return to the release before. */
  readonly keepsPrevious: boolean;
  /** A control board restarts only while the other control boards in this list are healthy. */
  readonly needed: readonly BoardLink[];
  /** Called for each confirmed change, also on the way back. */
  readonly onConfirmed?: (step: Step) => Promise<void>;
}

const LOOK_MS = 2_000;
/** Time for a board to stop its parts, which may hang, and to start the old ones. */
const RETURN_MS = 180_000;
const NEVER = new AbortController().signal;

/** Asks all boards at once. @throws Error that names each one that does not answer */
export async function knowBoards(
  links: readonly BoardLink[],
  refusal = 'nothing was changed:',
): Promise<readonly KnownBoard[]> {
  const answers = await Promise.allSettled(links.map(async (link) => ({ link, state: await link.state() })));
  const silent = answers.flatMap((one) => (one.status === 'rejected' ? [errorText(one.reason)] : []));
  if (silent.length > 0) throw new Error(`${refusal} ${[...new Set(silent)].join('; ')}`);
  return answers.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
}

/** Whether the board runs with the change, confirmed or on trial. */
export function hasChange({ release, config }: BoardState, change: Change): boolean {
  return (change.folder ?? release.folder) === release.folder && (change.config ?? config) === config;
}

/** Why the rollout must not begin: an unhealthy board, or another change on trial. */
export function obstacles(boards: readonly KnownBoard[], steps: readonly Step[]): readonly string[] {
  return boards.flatMap(({ link, state }) => {
    if (state.trial === undefined) return state.problems.map((problem) => `${link.name} is not healthy: ${problem}`);
    const isOurs = steps.some((step) => step.link === link && hasChange(state, step.change));
    return isOurs ? [] : [`${link.name} has another change on trial, which ends by itself within minutes`];
  });
}

/**
 * Changes one board after the other: control boards first, the store's leader last of them. When one fails, the boards that this
 * call changed follow it back. @throws Error that says why, and where each board stands
 */
export async function rollOut(steps: readonly Step[], options: Rollout): Promise<void> {
  const done: Step[] = [];
  for (const step of steps.toSorted((a, b) => rank(a.state) - rank(b.state))) {
    const why = await whyNoRestart(step, options);
    if (why !== '') throw new Error([`${step.link.name} does not restart while ${why}`, ...keptBy(done)].join('\n'));
    try {
      await options.progress.stage(step.link.name, async (note) => tryChange(step, options, note));
      // A trial that an interrupted run began has no state from before to return to.
      if (step.state.trial === undefined) done.push(step);
      await options.onConfirmed?.(step);
    } catch (error) {
      // A second control board must not restart while this one is down.
      const isSafe =
        step.state.role === 'worker' || (await step.link.state().catch(() => undefined))?.problems.length === 0;
      const others = isSafe ? await followBack(done, options) : keptBy(done);
      throw new Error([errorText(error), ...others].join('\n'), { cause: error });
    }
  }
}

/**
 * Waits for the other control boards, since one may have lost its power after its turn: with a second one down, the store would stop.
 * @returns what is still wrong with them; empty when the board may restart
 */
async function whyNoRestart(
  { link, state }: Step,
  { needed, clock, trialSeconds, progress }: Rollout,
): Promise<string> {
  if (state.role === 'worker' || state.trial !== undefined) return '';
  const others = needed.filter((one) => one.isControl && one !== link);
  const look = async (): Promise<string> =>
    (await knowBoards(others, '').then((known) => obstacles(known, []).join('; '), errorText)).trim();
  let why = await look();
  if (why === '') return why;
  return progress.stage('waiting for control boards', async (note) => {
    const endMs = clock.monotonicMs() + trialSeconds * 1000;
    for (; why !== '' && clock.monotonicMs() < endMs; why = await look()) {
      note(why);
      await clock.sleepMs(LOOK_MS, NEVER);
    }
    return why;
  });
}

/** A running trial comes first: its time is running out, and no second board may restart meanwhile. */
function rank({ trial, role, isStoreLeader }: BoardState): number {
  if (trial !== undefined) return 0;
  if (role === 'worker') return 3;
  return isStoreLeader ? 2 : 1;
}

async function followBack(done: readonly Step[], options: Rollout): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const [index, { link, state, change }] of done.toReversed().entries()) {
    const now = { ...state, config: change.config ?? state.config };
    const back = { link, state: now, change: { folder: state.release.folder, config: state.config } };
    try {
      await options.progress.stage(`${link.name} goes back`, async (note) =>
        tryChange(back, { ...options, keepsPrevious: false }, note),
      );
      await options.onConfirmed?.(back);
      lines.push(`${link.name} went back too`);
    } catch (error) {
      return [...lines, errorText(error), ...keptBy(done.slice(0, done.length - index))];
    }
  }
  return lines;
}

function keptBy(steps: readonly Step[]): readonly string[] {
  return steps.length === 0 ? [] : [`these boards keep the change: ${steps.map(({ link }) => link.name).join(', ')}`];
}

async function tryChange({ link, state, change }: Step, options: Rollout, note: (text: string) => void): Promise<void> {
  const id = state.trial?.id ?? randomBytes(8).toString('hex');
  if (state.trial === undefined) await link.begin({ ...change, id, seconds: options.trialSeconds });
  const { holdSeconds, trialSeconds, clock, keepsPrevious } = options;
  const endMs = clock.monotonicMs() + trialSeconds * 1000 + RETURN_MS;
  let healthySinceMs: number | undefined;
  let [trouble, firstStarts, looksBack] = ['', '', 0];
  for (; clock.monotonicMs() < endMs; await clock.sleepMs(LOOK_MS, NEVER)) {
    const now = await link.state().catch(() => undefined);
    if (now?.undone?.id === id && now.trial === undefined) {
      // Twice in a row: the first answer may still be from the parts that are about to be stopped.
      looksBack = now.problems.length === 0 ? looksBack + 1 : 0;
      if (looksBack === 2) throw new Error(undoneText(link.name, now.undone, trouble));
      note('it went back, and is starting');
    } else if (now !== undefined && now.trial === undefined && hasChange(now, change)) {
      return; // confirmed, but the answer was lost
    } else if (now?.trial?.hasSwitched !== true || !hasChange(now, change) || now.problems.length > 0) {
      healthySinceMs = undefined;
      trouble = now === undefined ? 'its agent does not answer' : (now.problems[0] ?? trouble);
      note(now === undefined ? 'waiting for its agent' : trouble);
    } else if (firstStarts !== '' && now.starts !== firstStarts) {
      await link.undo('a part ended after it had started well').catch(() => undefined);
    } else {
      healthySinceMs ??= clock.monotonicMs();
      firstStarts = now.starts;
      const seconds = Math.floor((clock.monotonicMs() - healthySinceMs) / 1000);
      note(`healthy for ${seconds} s`);
      if (seconds >= holdSeconds && (await isConfirmed(link, id, keepsPrevious))) return;
    }
  }
  throw new Error(`${link.name} did not come back healthy (${trouble}): pull its plug, and it starts as it was before`);
}

async function isConfirmed(link: BoardLink, id: string, keepsPrevious: boolean): Promise<boolean> {
  return link.confirm(id, keepsPrevious).then(
    () => true,
    () => false,
  );
}

function undoneText(name: string, { why, errors }: NonNullable<BoardState['undone']>, trouble: string): string {
  const details = errors.length > 0 ? errors : [trouble].filter((text) => text !== '');
  return [`${name} went back to what it ran before: ${why}`, ...details.map((line) => `  ${line}`)].join('\n');
}
