import { userAgent } from '../api/version.ts';
import { createHttpApiClient } from '../client/http-api-client.ts';
import { systemClock } from '../process/clock.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import type { Board } from './board.ts';
import { localConfig } from './local-client.ts';
import { runWeeklyUpdates } from './maintenance/weekly-updates.ts';

/** The weekly system updates of a control board, with its own administrator's certificate. An agent that ends does not wait for one. */
export async function runWeeklyDuty(board: Board, time: string, signal: AbortSignal): Promise<void> {
  const config = localConfig(board, 'admin');
  const log = board.log.part('system-updates');
  const client = createHttpApiClient({ config, userAgent: userAgent('system-updates'), log });
  const options = { name: board.config.name, time, client, openBoards: async () => openBoards(client, config) };
  await Promise.race([runWeeklyUpdates({ ...options, clock: systemClock, log }, signal), untilAborted(signal)]).finally(
    () => client.close(),
  );
}
