import { mkdir, open, rm, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { rfc3339 } from '../api/time.ts';
import { copiesOf, copiesOfStore } from '../api/volume-copies.ts';
import type { CopyGateway } from '../provisioner/copy-gateway.ts';
import { type FoundCopy, readCopy, sizeOfCopy, verifyCopies } from '../provisioner/restic.ts';
import { removeTree } from '../provisioner/volume-folders.ts';
import { readRecoveryFile } from '../shelf/lifecycle/recovery-file.ts';
import { makeRecoveryFile, RECOVERY_NAME, SNAPSHOT_NAME } from './store-copies.ts';
import { type Keeper, reportStoreCopy } from './store-copy-report.ts';
import { tryRestore } from './store-snapshot.ts';

/** What a control board does for `bramble backup save` and `bramble backup check`. */

const PART_BYTES = 512 * 1024;
/** The store lives on the same card: a check takes no more than this part of what is free. */
const SCRATCH_SHARE = 0.5;

/** Makes a recovery file for the owner to fetch. @returns its size */
export async function offerRecoveryFile(keeper: Keeper, signal: AbortSignal): Promise<number> {
  const recovery = offeredFile(keeper);
  const snapshot = `${recovery}.db`;
  try {
    await makeRecoveryFile(keeper, { snapshot, recovery }, signal);
  } finally {
    await rm(snapshot, { force: true });
  }
  return (await stat(recovery)).size;
}

/** A part of the offered file, as base64. */
export async function readOfferedPart(keeper: Keeper, offset: number): Promise<string> {
  const file = await open(offeredFile(keeper));
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PART_BYTES), 0, PART_BYTES, offset);
    return buffer.toString('base64', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Notes that the owner has the offered file and could open it. */
export async function endOffer(keeper: Keeper, signal: AbortSignal): Promise<void> {
  await rm(offeredFile(keeper), { force: true });
  await reportStoreCopy(keeper, { saved: new Date().toISOString() }, signal);
}

/** Restores this board's last copy of the store into a scratch folder, by way of its recovery file. @returns what was found */
export async function checkStoreCopy(keeper: Keeper, gateway: CopyGateway, signal: AbortSignal): Promise<string> {
  const copy = await lastCopy(gateway, copiesOfStore(keeper.name), signal);
  return inScratch(keeper, 'store', async (scratch) => {
    const folder = dirname(await readCopy(copy.repository, copy.id, scratch, signal));
    const snapshot = join(folder, SNAPSHOT_NAME);
    // The copies of older releases have the snapshot alone.
    const hasRecovery = copy.paths.some((path) => path.endsWith(RECOVERY_NAME));
    if (hasRecovery)
      await readRecoveryFile(join(folder, RECOVERY_NAME), { password: copy.repository.password, snapshot });
    const holds = await tryRestore(keeper.program, snapshot, signal);
    return `${describe(copy)}: restored, ${holds}${hasRecovery ? '' : ', without a recovery file'}`;
  });
}

/** Restores a claim's last copy into a scratch folder. One that is too large for the card is read whole instead. */
export async function checkClaimCopy(
  { keeper, gateway }: { readonly keeper: Keeper; readonly gateway: CopyGateway },
  { namespace = '', claim = '' }: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<string> {
  const copy = await lastCopy(gateway, copiesOf(namespace, claim), signal);
  const bytes = await sizeOfCopy(copy.repository, copy.id, signal);
  const size = `${Math.ceil(bytes / 1024)} KiB`;
  const { bavail, bsize } = await statfs(keeper.files.data);
  if (bytes > bavail * bsize * SCRATCH_SHARE) {
    await verifyCopies(copy.repository, signal);
    return `${describe(copy)}: ${size} read and verified; too large to restore on ${keeper.name}`;
  }
  await inScratch(keeper, 'claim', async (scratch) => readCopy(copy.repository, copy.id, scratch, signal));
  return `${describe(copy)}: restored, ${size}`;
}

async function lastCopy(gateway: CopyGateway, copies: string, signal: AbortSignal): Promise<FoundCopy> {
  const copy = (await gateway.find(copies, signal)).at(-1);
  if (copy === undefined) throw new Error('there is no copy');
  return copy;
}

async function inScratch<T>({ files }: Keeper, name: string, work: (folder: string) => Promise<T>): Promise<T> {
  const folder = join(files.data, `scratch-${name}`);
  await removeTree(folder);
  await mkdir(folder, { mode: 0o700 });
  try {
    return await work(folder);
  } finally {
    await removeTree(folder);
  }
}

function describe({ time, repository }: FoundCopy): string {
  return `copy of ${rfc3339(Date.parse(time))} on ${repository.place}`;
}

function offeredFile({ files }: Keeper): string {
  return join(files.data, 'offered.recovery');
}
