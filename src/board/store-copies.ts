import { createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { errorText } from '../api/error-text.ts';
import { userAgent } from '../api/version.ts';
import { copySchedule } from '../api/volume-copies.ts';
import { type BoardFiles } from '../bootstrap/board-files.ts';
import { storeClientTls } from '../bootstrap/join.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { systemClock } from '../process/clock.ts';
import { exec } from '../host/exec.ts';
import { writeFileAtomic } from '../host/file.ts';
import { pause } from '../process/pause.ts';
import { runTogether } from '../process/run-together.ts';
import { findRepository } from '../provisioner/copy-target.ts';
import { makeCopy, tidyCopies } from '../provisioner/restic.ts';
import { asControlBoard } from '../shelf/claims/as-control-board.ts';
import { EtcdClient } from '../store/client/etcd-client.ts';
import type { Board } from './board.ts';
import { localClient } from './local-client.ts';

const LOCAL_STORE = 'https://127.0.0.1:2379';
const LOOK_MS = 10 * 60_000;
const AGAIN_MS = 6 * 3_600_000;
/** A large store on a slow card. */
const TRY_MS = 10 * 60_000;

/** Each night copies what the store holds to where claims' copies go, until aborted. The board's Node tells by Events. */
export async function runStoreCopies(board: Board, signal: AbortSignal): Promise<void> {
  const { files, config } = board;
  const log = board.log.part('store-copies');
  const client = localClient(board, 'admin', userAgent('store-copies'));
  const recorder = createEventRecorder({
    client,
    component: 'store-copies',
    host: config.name,
    clock: systemClock,
    log,
  });
  const node = { kind: 'Node', apiVersion: 'v1', name: config.name, uid: config.name };
  const copyNightly = async (stop: AbortSignal): Promise<void> => {
    while (!stop.aborted) {
      let pauseMs = LOOK_MS;
      if (await isDue(files, config.name)) {
        try {
          recorder.record(node, 'Normal', 'StoreCopied', await copyStore(client, { files, name: config.name }, stop));
        } catch (error) {
          if (stop.aborted) break;
          recorder.record(node, 'Warning', 'StoreCopyFailed', errorText(error));
          pauseMs = AGAIN_MS;
        }
      }
      await pause(systemClock, pauseMs, stop);
    }
  };
  try {
    await runTogether([recorder, { run: copyNightly }], signal);
  } finally {
    client.close();
  }
}

/** Copies what this control board's store holds. @returns what was done @throws Error when it cannot be read back */
export async function copyStore(
  client: ApiClient,
  { files, name }: { readonly files: BoardFiles; readonly name: string },
  signal: AbortSignal,
): Promise<string> {
  const repository = await findRepository(asControlBoard(client, files, name), copiesOfStore(name), signal);
  const path = join(files.data, 'store.db');
  try {
    await saveSnapshot(files, path, signal);
    await tryRestore(path, signal);
    const id = await makeCopy(repository, path, signal);
    await tidyCopies(repository, 'all', signal);
    await writeFileAtomic(markOf(files), `${id}\n`, 0o644);
    return `the store was copied as ${id.slice(0, 8)} to ${repository.url}, and checked`;
  } finally {
    await rm(path, { force: true });
  }
}

/** No claim's copies have a name without an underscore. */
function copiesOfStore(name: string): string {
  return `store-${name}`;
}

function markOf({ data }: BoardFiles): string {
  return join(data, 'store-copied');
}

async function isDue(files: BoardFiles, name: string): Promise<boolean> {
  // The first copy is of the first night.
  const times = await Promise.all([markOf(files), files.storeMember].map((path) => stat(path).catch(() => undefined)));
  const lastMs = times.find((found) => found !== undefined)?.mtimeMs ?? 0;
  return (copySchedule('nightly', copiesOfStore(name), 'Local').next(lastMs) ?? Infinity) <= systemClock.nowMs();
}

/** Writes what the store holds to a file, which it begins anew. */
export async function saveSnapshot(files: BoardFiles, path: string, signal: AbortSignal): Promise<void> {
  const store = new EtcdClient({ endpoints: [LOCAL_STORE], tls: () => storeClientTls(files) });
  try {
    await pipeline(store.snapshot(LOCAL_STORE, { signal }), createWriteStream(path, { mode: 0o600 }));
  } finally {
    store.close();
  }
}

/** Only what has been restored once is a backup. In a process of its own: it takes the store's size in memory. */
async function tryRestore(path: string, signal: AbortSignal): Promise<void> {
  const dataDir = `${path}.tried`;
  const program = [process.execPath, process.argv[1] ?? ''];
  await rm(dataDir, { recursive: true, force: true });
  try {
    await exec([...program, 'store', 'restore', path, '--data-dir', dataDir], { signal, timeoutMs: TRY_MS });
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}
