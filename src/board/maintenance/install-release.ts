import { createHash } from 'node:crypto';
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { badRequest, StatusError } from '../../api/status.ts';
import { exec, execAny } from '../../host/exec.ts';
import { releaseFolder, roomFor, SIGNATURE_NAMESPACE, UNPACK_MS } from '../../shelf/lifecycle/release.ts';
import { freeBytes, linkedFolder, releaseFolders } from './installed-releases.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';
import { readTrials } from './trial.ts';

interface Upload {
  readonly sha256: string;
  readonly bytes: number;
  /** Empty when the release has none. */
  readonly signature: Uint8Array;
}

/**
 * Unpacks a release beside the one that runs, once its sum and signature are right. Older releases go only after that.
 * @throws StatusError, with nothing changed
 */
export async function installRelease(
  place: Pick<MaintenanceOptions, 'board' | 'root'>,
  archive: AsyncIterable<Buffer>,
  upload: Upload,
): Promise<void> {
  const { root, board } = place;
  if (!/^[\da-f]{64}$/.test(upload.sha256)) throw badRequest('a release needs its sha256');
  if (!(roomFor(upload.bytes) <= (await freeBytes(root)))) throw badRequest('it has no room for the release');
  if ((await readTrials(place)).trial !== undefined) throw new StatusError('Conflict', 'another change is on trial');
  const [running, folder] = [await linkedFolder(root), releaseFolder(upload.sha256)];
  const target = join(root, 'opt', folder);
  const [work, unpacked] = [`${target}.partial`, `${target}.partial/release`];
  await rm(work, { recursive: true, force: true });
  await mkdir(unpacked, { recursive: true });
  try {
    await receive(archive, join(work, 'archive'), upload.sha256);
    await checkSignature(work, upload.signature, board.config.releaseKeys);
    const tar = await execAny(['tar', '--no-same-owner', '-xzf', join(work, 'archive'), '-C', unpacked], {
      timeoutMs: UNPACK_MS,
    });
    if (tar.code !== 0) throw badRequest(`the release cannot be unpacked: ${tar.stderr.split('\n')[0]}`);
    if (!existsSync(join(unpacked, `node_modules/node-linux-${process.arch}/bin/node`)))
      throw badRequest(`the release is not for ${process.arch}`);
    await exec(['sync', '--file-system', unpacked], { timeoutMs: UNPACK_MS });
    if (!existsSync(target)) await rename(unpacked, target);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  for (const old of await releaseFolders(root))
    if (old !== running && old !== folder) await remove(join(root, 'opt', old));
}

async function receive(archive: AsyncIterable<Buffer>, path: string, sha256: string): Promise<void> {
  const hash = createHash('sha256');
  async function* summed(): AsyncGenerator<Buffer> {
    for await (const chunk of archive) {
      hash.update(chunk);
      yield chunk;
    }
  }
  await pipeline(summed, createWriteStream(path, { mode: 0o600 }));
  if (hash.digest('hex') !== sha256) throw badRequest('the release was damaged on its way');
}

/** A board without `releaseKeys` takes any release from whoever may upgrade. */
async function checkSignature(work: string, signature: Uint8Array, keys: readonly string[]): Promise<void> {
  if (keys.length === 0) return;
  const how = `ssh-keygen -Y sign -n ${SIGNATURE_NAMESPACE} -f KEY RELEASE`;
  if (signature.length === 0) throw badRequest(`the release has no signature, and releaseKeys is set: ${how}`);
  await writeFile(join(work, 'signature'), signature);
  await writeFile(join(work, 'signers'), keys.map((key) => `owner ${key}\n`).join(''));
  const verify = `cd "$1" && ssh-keygen -Y verify -f signers -I owner -n ${SIGNATURE_NAMESPACE} -s signature <archive`;
  const { code } = await execAny(['sh', '-c', verify, 'sh', work], { timeoutMs: UNPACK_MS });
  if (code !== 0) throw badRequest(`the signature is not of this release, or by none of releaseKeys: ${how}`);
}

/** Renamed first, so that half a release never has the name of a whole one. */
async function remove(path: string): Promise<void> {
  const partial = path.endsWith('.partial') ? path : `${path}.partial`;
  if (partial !== path) {
    await rm(partial, { recursive: true, force: true });
    await rename(path, partial);
  }
  await rm(partial, { recursive: true, force: true });
}
