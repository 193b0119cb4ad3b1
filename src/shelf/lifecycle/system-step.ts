import type { Clock } from '../../process/clock.ts';
import type { BoardLink, SystemOrder, SystemState } from './board-link.ts';

const LOOK_MS = 2_000;
/** A new kernel over a slow line and onto a slow card. */
const STEP_MS = 3_600_000;
/** The agent may restart meanwhile; a board that is silent for longer is lost. */
const SILENT_MS = 300_000;
const NEVER = new AbortController().signal;

/** Has the board do one step, after any that an interrupted command left running. @throws Error with the board's reason */
export async function runSystemStep(link: BoardLink, order: SystemOrder, clock: Clock): Promise<SystemState> {
  await untilIdle(link, clock);
  await link.beginSystem(order);
  const state = await untilIdle(link, clock);
  if (state.outcome !== 'ok') throw new Error(`${link.name}: ${state.outcome}`);
  return state;
}

async function untilIdle(link: BoardLink, clock: Clock): Promise<SystemState> {
  const startMs = clock.monotonicMs();
  for (let heardMs = startMs; clock.monotonicMs() - startMs < STEP_MS; await clock.sleepMs(LOOK_MS, NEVER)) {
    try {
      const state = await link.system();
      if (!state.isRunning) return state;
      heardMs = clock.monotonicMs();
    } catch (error) {
      if (clock.monotonicMs() - heardMs > SILENT_MS) throw error;
    }
  }
  throw new Error(`${link.name} has been changing its system for an hour: bramble board console ${link.name}`);
}
