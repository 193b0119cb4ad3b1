import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { NODE_STORE_COPY, type StoreCopyReport } from '../api/copy-reports.ts';
import { userAgent } from '../api/version.ts';
import { type BoardFiles, keyPair } from '../bootstrap/board-files.ts';
import type { HttpApiClient } from '../client/http-api-client.ts';
import { nodes } from '../client/resources.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { CopyTargetOptions } from '../provisioner/copy-target.ts';
import { MODESTLY } from '../provisioner/restic.ts';
import type { Board } from './board.ts';
import { localClient } from './local-client.ts';

/** A control board as the keeper of the cluster's backups. */
export interface Keeper extends CopyTargetOptions {
  readonly name: string;
  readonly files: BoardFiles;
  /** The command line of `bramble`. */
  readonly program: readonly string[];
  /** Writes a snapshot of the store. */
  readonly snapshot: (path: string, signal: AbortSignal) => Promise<void>;
}

/** The command line of `bramble`, for work that pods and the board's parts go before. */
export const OWN_PROGRAM = [...MODESTLY, process.execPath, process.argv[1] ?? ''];

/** The keeper on this board. The caller closes its client. */
export function keeperOf(board: Board, runDir: string): Keeper & { readonly client: HttpApiClient } {
  const { files, config } = board;
  const { cert: certFile, key: keyFile } = keyPair(files, 'admin');
  return {
    name: config.name,
    files,
    runDir,
    client: localClient(board, 'admin', userAgent('store-copies')),
    identity: { certFile, keyFile, caFile: join(files.pki, 'ca.crt') },
    program: OWN_PROGRAM,
    snapshot: async (path, signal) => (await import('./store-snapshot.ts')).saveSnapshot(files, path, signal),
  };
}

/** A file that is as old as the last good copy of the store. */
export function storeCopyMark({ data }: BoardFiles): string {
  return join(data, 'store-copied');
}

/** Changes the report on the board's card, and puts it on the Node, where `bramble status` reads it. */
export async function reportStoreCopy(keeper: Keeper, change: StoreCopyReport, signal: AbortSignal): Promise<void> {
  const { client, name, files } = keeper;
  const path = join(files.data, 'store-copy.json');
  const before = (await readFileIfThere(path)) ?? '{}';
  const kept = { ...(JSON.parse(before) as StoreCopyReport), ...change };
  // A full card must not keep its own failure from being told.
  if (JSON.stringify(kept) !== before) await writeFileAtomic(path, JSON.stringify(kept)).catch(() => undefined);
  const time = (await stat(storeCopyMark(files)).catch(() => undefined))?.mtime.toISOString();
  const body = { metadata: { annotations: { [NODE_STORE_COPY]: JSON.stringify({ ...kept, time }) } } };
  await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal });
}
