import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '../host/disk.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { type ControlKeys, writeControlKeys } from './authorities.ts';
import { type BoardFiles, keyPair } from './board-files.ts';

/** Files that belong together wait in one file first. After a pulled plug, `bramble join` writes them again from it. */

/** A board's part in one stage of a rotation. */
export interface NextKeys {
  /** The cluster's authorities that it trusts, the one that signs first. */
  readonly caPem: string;
  /** For a control board. */
  readonly keys?: ControlKeys;
}

interface Pair {
  readonly keyPem: string;
  readonly certPem: string;
}

/** Where the next keys wait for the next start of the parts. */
export function nextKeysFile({ pki }: BoardFiles): string {
  return join(pki, 'next-keys.json');
}

/** Puts waiting keys in their place. No part may run meanwhile. */
export async function takeNextKeys(files: BoardFiles): Promise<void> {
  await finish(files, nextKeysFile(files), async (text) => {
    const { caPem, keys } = JSON.parse(text) as NextKeys;
    await (keys === undefined
      ? writeFileAtomic(join(files.pki, 'ca.crt'), caPem, 0o644)
      : writeControlKeys(files, keys));
  });
  await finishPair(files, 'kubelet-client');
}

/** Replaces a key and its certificate. A worker without a token could not mend a pair that does not match. */
export async function writeKeyPair(files: BoardFiles, name: string, pair: Pair): Promise<void> {
  await writeFileAtomic(join(files.pki, `next-${name}.json`), JSON.stringify(pair));
  await finishPair(files, name);
}

async function finishPair(files: BoardFiles, name: string): Promise<void> {
  const { key, cert } = keyPair(files, name);
  await finish(files, join(files.pki, `next-${name}.json`), async (text) => {
    const { keyPem, certPem } = JSON.parse(text) as Pair;
    await writeFileAtomic(key, keyPem);
    await writeFileAtomic(cert, certPem, 0o644);
  });
}

async function finish(files: BoardFiles, path: string, write: (waiting: string) => Promise<void>): Promise<void> {
  const text = await readFileIfThere(path);
  if (text === undefined) return;
  await write(text);
  await rm(path);
  await syncFolder(files.pki);
}
