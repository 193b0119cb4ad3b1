import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, copyFile, constants } from 'node:fs/promises';
import { createReadStream, createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';

const UNPACK_MS = 30 * 60_000;
/** It is to hold keys. */
const MODE = 0o600;

/** Writes an image as it goes onto a card: `.img`, or what `.img.xz`, `.img.gz` and `.img.zst` hold. */
export async function unpackImage(source: string, target: string): Promise<void> {
  if (source.endsWith('.xz')) return unpackXz(source, target);
  const unpacker = source.endsWith('.gz')
    ? createGunzip()
    : source.endsWith('.zst')
      ? createZstdDecompress()
      : undefined;
  if (unpacker !== undefined)
    return pipeline(createReadStream(source), unpacker, createWriteStream(target, { mode: MODE }));
  await copyFile(source, target, constants.COPYFILE_FICLONE);
  await chmod(target, MODE);
}

/** Node has no xz of its own. */
async function unpackXz(source: string, target: string): Promise<void> {
  const child = spawn('xz', ['--decompress', '--stdout', source], {
    stdio: ['ignore', 'pipe', 'pipe'],
    signal: AbortSignal.timeout(UNPACK_MS),
  });
  const errors: Buffer[] = [];
  child.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
  const ended = once(child, 'close');
  await pipeline(child.stdout, createWriteStream(target, { mode: MODE }));
  const [code] = (await ended) as [number | null];
  if (code !== 0) throw new Error(Buffer.concat(errors).toString('utf8').trim() || `xz ended with ${code}`);
}
