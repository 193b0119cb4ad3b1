import { join } from 'node:path';
import { MIRROR_RUN_DIR } from '../api/mirror-record.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import { MIRROR_PORT } from '../mirror/board-calls.ts';
import { knownFileIn } from '../mirror/mirror-unit.ts';
import { runMirror } from '../mirror/run-mirror.ts';
import { systemClock } from '../process/clock.ts';
import { runTogether } from '../process/run-together.ts';
import type { Board } from './board.ts';
import { nodeClient, openApiServers } from './node-client.ts';

/**
 * A scope of its own, so that the daemon of a mounted volume outlives this unit's process. It is protected as the unit is, and
 * is stopped after it at a shutdown.
 */
const LAUNCHER = [
  'systemd-run',
  '--scope',
  '--quiet',
  '--collect',
  '--description=Bramble: a mirrored volume',
  '--property=Before=bramble-mirror.service',
  '--property=KillSignal=SIGKILL',
  '--property=MemorySwapMax=0',
  '--property=MemoryLow=16M',
  '--property=CPUWeight=500',
];

/** Serves the board's copies of mirrored volumes, with the Node's identity. A process apart: the agent may restart at will. */
export async function runMirrorPart(board: Board, signal: AbortSignal): Promise<void> {
  const { config, files, log } = board;
  const servers = await openApiServers(board);
  const client = nodeClient(board, servers);
  const [own, serving] = [keyPair(files, 'kubelet-client'), keyPair(files, 'kubelet-server')];
  const identity = {
    certFile: own.cert,
    keyFile: own.key,
    servingCertFile: serving.cert,
    servingKeyFile: serving.key,
    caFile: join(files.pki, 'ca.crt'),
  };
  // Every address: the board's own may change, and this part must not restart for it.
  const place = { host: '0.0.0.0', port: MIRROR_PORT, runDir: MIRROR_RUN_DIR, knownFile: knownFileIn(files.data) };
  const options = { ...place, client, board: config.name, identity, launcher: LAUNCHER, clock: systemClock, log };
  await runTogether([servers, { run: async (stop) => runMirror(options, stop) }], signal).finally(() => client.close());
}
