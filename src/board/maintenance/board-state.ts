import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { conditionOf } from '../../api/condition.ts';
import { errorText } from '../../api/error-text.ts';
import { nodes } from '../../client/resources.ts';
import { readStoreState } from '../../health/store-state.ts';
import { execAny } from '../../host/exec.ts';
import { readFileIfThere } from '../../host/file.ts';
import type { BoardState } from '../../shelf/lifecycle/board-link.ts';
import { httpsRequest } from '../../wire/http.ts';
import { LOCAL_API, STORE_STATUS_URL } from '../board.ts';
import { freeBytes, linkedFolder, readInstalled, releaseFolders } from './installed-releases.ts';
import { PARTS } from './restart-parts.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';
import { configWithoutToken, readTrials, upgradeFolder } from './trial.ts';

const ANSWER_MS = 8_000;

/** The board's releases, settings and health. */
export async function readBoardState(options: MaintenanceOptions): Promise<BoardState> {
  const { board, root } = options;
  const { role } = board.config;
  const release = await readInstalled(root, await linkedFolder(root));
  if (release === undefined) throw new Error('/opt/bramble is no release of 0.3.0 or later');
  const before = (await readFileIfThere(join(upgradeFolder(options), 'previous'))) ?? '';
  const previous = await readInstalled(root, basename(before.trim()));
  const [units, node, control] = await Promise.all([
    readUnits(PARTS[role]),
    nodeProblems(options),
    role === 'control' ? readControl(board.files.pki) : { problems: [], isStoreLeader: false },
  ]);
  // While `upgrade --back` is on trial, the previous release is the one that runs.
  const hasPrevious =
    previous !== undefined && (previous.folder !== release.folder || (await readTrials(options)).trial !== undefined);
  return {
    role,
    architecture: process.arch,
    release,
    ...(hasPrevious ? { previous } : {}),
    folders: await releaseFolders(root),
    freeBytes: await freeBytes(root),
    config: await configWithoutToken(options),
    problems: [...units.problems, ...control.problems, ...node],
    starts: units.starts,
    isStoreLeader: control.isStoreLeader,
    ...(await readTrials(options)),
  };
}

async function readUnits(parts: readonly string[]): Promise<Pick<BoardState, 'problems' | 'starts'>> {
  const names = parts.map((part) => `bramble-${part}`);
  const { stdout } = await execAny(['systemctl', 'show', '--property=ActiveState,InvocationID,Job', ...names]);
  const units = stdout.trim().split('\n\n');
  // A unit with a job is about to stop or start.
  const isRunning = (unit = ''): boolean => /^ActiveState=active$/m.test(unit) && !/^Job=\d/m.test(unit);
  return {
    problems: names.filter((_, at) => !isRunning(units[at])).map((name) => `${name} is not running`),
    starts: units.map((unit) => /^InvocationID=(.*)$/m.exec(unit)?.[1]).join(' '),
  };
}

async function nodeProblems({ client, board }: MaintenanceOptions): Promise<readonly string[]> {
  try {
    const node = await client.get(nodes, '', board.config.name, { signal: AbortSignal.timeout(ANSWER_MS) });
    const ready = conditionOf(node, 'Ready');
    return ready?.status === 'True' ? [] : [`its Node is not Ready: ${ready?.message ?? ''}`];
  } catch (error) {
    return [`no API server answers it: ${errorText(error)}`];
  }
}

async function readControl(pki: string): Promise<Pick<BoardState, 'problems' | 'isStoreLeader'>> {
  const [store, isReady] = await Promise.all([readStoreState(`${STORE_STATUS_URL}/metrics`), isApiReady(pki)]);
  return {
    problems: [
      ...(/^etcd_server_has_leader 1/m.test(store) ? [] : ['its store has no leader']),
      ...(isReady ? [] : ['its API server is not ready']),
    ],
    isStoreLeader: /^etcd_server_is_leader 1/m.test(store),
  };
}

/** With the Node's certificate: the owner may have closed /readyz to strangers. */
async function isApiReady(pki: string): Promise<boolean> {
  const names = ['ca.crt', 'kubelet-client.crt', 'kubelet-client.key'];
  const [ca, cert, key] = await Promise.all(names.map(async (name) => readFile(join(pki, name))));
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const options = { ca, cert, key, agent: false, signal: AbortSignal.timeout(ANSWER_MS) };
  httpsRequest(`${LOCAL_API}/readyz`, options, (response) => resolve(response.resume().statusCode === 200))
    .on('error', () => resolve(false))
    .end();
  return promise;
}
