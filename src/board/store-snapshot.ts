import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import type { BoardFiles } from '../bootstrap/board-files.ts';
import { storeClientTls } from '../bootstrap/join.ts';
import { exec } from '../host/exec.ts';
import { EtcdClient } from '../store/client/etcd-client.ts';

/** The member of the store on this control board. */
export const LOCAL_STORE = 'https://127.0.0.1:2379';
/** A large store on a slow card. */
const RESTORE_MS = 10 * 60_000;

/** A client of the store with this control board's keys. The caller closes it. */
export function openStore(files: BoardFiles, endpoints: readonly string[] = [LOCAL_STORE]): EtcdClient {
  return new EtcdClient({ endpoints, tls: () => storeClientTls(files) });
}

const CATCH_UP_MS = 15_000;

/** Writes what this board's member holds to a file, which it begins anew. */
export async function saveSnapshot(files: BoardFiles, path: string, signal: AbortSignal): Promise<void> {
  const store = openStore(files);
  try {
    // A linearizable read returns when this member has caught up. Without a majority, its own state is the best there is.
    const patience = AbortSignal.any([signal, AbortSignal.timeout(CATCH_UP_MS)]);
    await store.range({ key: Buffer.from('/'), limit: 1 }, { signal: patience }).catch(() => undefined);
    await pipeline(store.snapshot(LOCAL_STORE, { signal }), createWriteStream(path, { mode: 0o600, flush: true }));
  } finally {
    store.close();
  }
}

/** A snapshot, and the folder that is made of it. */
interface Restoring {
  /** The command line of `bramble`. */
  readonly program: readonly string[];
  readonly path: string;
  readonly dataDir: string;
  /** More flags of `bramble store restore`. */
  readonly flags?: readonly string[];
}

/** Runs `bramble store restore` in a process of its own: it takes the store's size in memory. @returns what it found */
export async function restoreInto(
  { program, path, dataDir, flags = [] }: Restoring,
  signal: AbortSignal,
): Promise<string> {
  await rm(dataDir, { recursive: true, force: true });
  const argv = [...program, 'store', 'restore', path, '--data-dir', dataDir, ...flags];
  // The caller's own heap may be smaller than a store needs.
  const { stdout } = await exec(argv, { signal, timeoutMs: RESTORE_MS, env: { NODE_OPTIONS: '' } });
  return /\d+ keys at revision \d+/.exec(stdout)?.[0] ?? '';
}

/** Proves a snapshot by restoring it into a folder that is removed again. @returns what it holds */
export async function tryRestore(program: readonly string[], path: string, signal: AbortSignal): Promise<string> {
  const dataDir = `${path}.tried`;
  try {
    return await restoreInto({ program, path, dataDir }, signal);
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}
