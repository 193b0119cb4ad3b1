import { parseCronSchedule } from '../../api/cron-schedule.ts';
import { errorText } from '../../api/error-text.ts';
import { WEEKLY_TIME } from '../../api/system-updates.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { BoardLink } from '../../shelf/lifecycle/board-link.ts';
import { markedBoards, noteFailure, updateSystem } from '../../shelf/lifecycle/update-system.ts';
import type { Progress } from '../../shelf/progress.ts';

interface WeeklyOptions {
  /** This control board. */
  readonly name: string;
  /** The setting `systemUpdates`, in the board's time zone. */
  readonly time: string;
  /** As an administrator. */
  readonly client: ApiClient;
  readonly openBoards: () => Promise<readonly BoardLink[]>;
  readonly clock: Clock;
  readonly log: Log;
}

/** A window that was missed by more, as when the clock is set after a start, is left out. */
const WINDOW_MS = 3_600_000;
/** The board has just started: its API server and the others need a moment. */
const START_MS = 60_000;

/**
 * Does `bramble upgrade --system` each week, on the first control board by name. That board comes last, and its own restart ends
 * the work: so it finishes at its next start.
 */
export async function runWeeklyUpdates(options: WeeklyOptions, signal: AbortSignal): Promise<void> {
  const { name, time, clock } = options;
  const [, day = '', hour, minute] = WEEKLY_TIME.exec(time) ?? [];
  const schedule = parseCronSchedule(`${Number(minute)} ${Number(hour)} * * ${day.toLowerCase()}`, 'Local');
  let dueMs = schedule.next(clock.nowMs()) ?? Infinity;
  await pause(clock, START_MS, signal);
  let isDue = !signal.aborted && (await markedBoards(options).catch((): string[] => [])).includes(name);
  while (!signal.aborted) {
    if (isDue) await update(options);
    await pause(clock, Math.max(0, Math.min(dueMs - clock.nowMs(), WINDOW_MS)), signal);
    const lateMs = clock.nowMs() - dueMs;
    isDue = lateMs >= 0 && lateMs < WINDOW_MS;
    dueMs = schedule.next(clock.nowMs()) ?? Infinity;
  }
}

async function update({ name, client, openBoards, clock, log }: WeeklyOptions): Promise<void> {
  const progress: Progress = {
    stage: async (title, action) => {
      log.info('system update', { step: title });
      return action(() => undefined);
    },
    say: () => undefined,
  };
  const boards = await openBoards().catch(() => []);
  const [leader] = boards.flatMap((board) => (board.isControl ? board.name : [])).toSorted();
  if (leader !== name) return;
  const options = { client, boards, clock, progress };
  try {
    await updateSystem({ ...options, without: [], isDryRun: false, last: name });
  } catch (error) {
    log.warn('the system update stopped', { error });
    await noteFailure(options, { board: name, why: errorText(error) }).catch(() => undefined);
  }
}
