import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { keyPair } from '../../bootstrap/board-files.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { watchServingFiles, waitForServingFiles } from '../../kubelet/server/serving-files.ts';
import { systemClock } from '../../process/clock.ts';
import { runTogether } from '../../process/run-together.ts';
import { listenUntilAborted, makeHttpsServer, renewContext } from '../../wire/https-server.ts';
import { listenWhenFree } from '../../wire/listen-when-free.ts';
import type { Board } from '../board.ts';

export interface MaintenanceOptions {
  readonly board: Pick<Board, 'config' | 'files' | 'log'>;
  /** As this board's Node. */
  readonly client: ApiClient;
  readonly listen: { readonly host: string; readonly port: number };
  /** `/`; a test has its own. */
  readonly root: string;
}

const CONNECTIONS_MAX = 32;
/** A release over slow Wi-Fi. */
const REQUEST_MS = 15 * 60_000;

/** Takes the orders of `bramble upgrade`, `apply`, `logs` and their like until aborted. Their code loads with the first one. */
export async function runMaintenance(options: MaintenanceOptions, signal: AbortSignal): Promise<void> {
  const { files, log } = options.board;
  const { cert: certFile, key: keyFile } = keyPair(files, 'kubelet-server');
  const serving = { certFile, keyFile, clientCaFile: join(files.pki, 'ca.crt') };
  const surroundings = { clock: systemClock, log };
  const context = await waitForServingFiles(serving, surroundings, signal);
  if (context === undefined) return;
  const server = makeHttpsServer(context, CONNECTIONS_MAX);
  server.requestTimeout = REQUEST_MS;
  // Strangers get no further than the handshake.
  server.prependListener('secureConnection', (socket) => {
    if (!socket.authorized) socket.destroy();
  });
  let answering: Promise<(request: IncomingMessage, response: ServerResponse) => Promise<void>> | undefined;
  server.on('request', (request, response) => {
    answering ??= import('./orders.ts').then(({ answerOrders }) => answerOrders(options));
    answering.then(async (answer) => answer(request, response)).catch(() => response.destroy());
  });
  const onChange = renewContext.bind(undefined, server);
  await runTogether(
    [
      { run: async (stop) => listenUntilAborted(server, () => listenWhenFree(server, options.listen, log), stop) },
      { run: async (stop) => watchServingFiles(serving, context, { ...surroundings, onChange }, stop) },
    ],
    signal,
  );
}
