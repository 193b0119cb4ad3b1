import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorText } from '../api/error-text.ts';
import { userAgent } from '../api/version.ts';
import { type BoardConfig, loadBoardConfig } from '../bootstrap/board-config.ts';
import { boardFiles } from '../bootstrap/board-files.ts';
import { runJoin } from '../bootstrap/join.ts';
import { restoreFiles } from '../bootstrap/restore-files.ts';
import { identity } from '../client/credentials.ts';
import { createHttpApiClient } from '../client/http-api-client.ts';
import type { Log } from '../process/log.ts';
import { openBoard } from './board.ts';

/** Founds or joins the cluster, and leaves on disk what the other parts need. */
export async function runJoinPart(log: Log, signal: AbortSignal): Promise<void> {
  const files = boardFiles();
  const config = await waitForConfig(files.config, log, signal);
  await runJoin({ config, files, openClient, log }, signal);
  const { snapshot, packed } = restoreFiles(files);
  if (!existsSync(snapshot) && !existsSync(packed)) return;
  const { restoreAtJoin } = await import('./restore-at-join.ts');
  await restoreAtJoin(await openBoard(log, signal), [process.execPath, process.argv[1] ?? ''], signal);
}

const AGAIN_MS = 2_000;

/** The board's configuration, once it can be used: what is wrong with it is said once. */
export async function waitForConfig(path: string, log: Log, signal: AbortSignal): Promise<BoardConfig> {
  for (let said = ''; ; await sleep(AGAIN_MS, undefined, { signal })) {
    try {
      return await loadBoardConfig(path);
    } catch (error) {
      const why = errorText(error);
      if (why !== said) log.warn('cannot join yet', { why });
      said = why;
    }
  }
}

/** Opens a client with a bootstrap token on a server that has proved to be the cluster's. */
const openClient: Parameters<typeof runJoin>[0]['openClient'] = ({ address, port, caPem }, token) =>
  createHttpApiClient({
    config: {
      servers: [`https://${address}:${port}`],
      files: [],
      load: async () =>
        identity({
          ca: caPem,
          token,
          cert: undefined,
          key: undefined,
          serverName: undefined,
          insecureSkipVerify: undefined,
        }),
    },
    userAgent: userAgent('join'),
  });
