import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { execAny } from '../../host/exec.ts';
import { readFileIfThere } from '../../host/file.ts';

/** A release's package.json, as far as an upgrade reads it. */
export interface ReleaseFacts {
  readonly version: string;
  /** The generation of stored formats that it writes, and those that it reads. */
  readonly formats: { readonly writes: number; readonly reads: readonly number[] };
}

/** An archive of `npm run release`. */
export interface ReleaseFile extends ReleaseFacts {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
  /** As Node names it: `arm64`, `x64`. */
  readonly architecture: string;
  /** The text of `PATH.sig`, made by `ssh-keygen -Y sign`. */
  readonly signature: string | undefined;
}

/** Signatures for other purposes, such as git's, are no signatures of releases. */
export const SIGNATURE_NAMESPACE = 'bramble-release';
/** Time for tar to read a release on a slow card. */
export const UNPACK_MS = 600_000;
/** The archive and its unpacked files lie side by side for a moment; they are some 3.5 times its size. */
const ROOM_FACTOR = 5;

/** The release's folder below /opt. The playbook chooses the same. */
export function releaseFolder(sha256: string): string {
  return `bramble-${sha256.slice(0, 12)}`;
}

/** Free bytes that a board needs for an archive of this size. */
export function roomFor(bytes: number): number {
  return bytes * ROOM_FACTOR;
}

/** The facts in a package.json; undefined for releases before 0.3.0, and for any other text. */
export function releaseFacts(packageJson: string): ReleaseFacts | undefined {
  try {
    const { name, version, formats } = JSON.parse(packageJson) as Partial<ReleaseFacts> & { name?: string };
    const isWhole = typeof version === 'string' && typeof formats?.writes === 'number' && Array.isArray(formats.reads);
    return name === 'bramble' && isWhole ? { version, formats } : undefined;
  } catch {
    return undefined;
  }
}

/** Why a board cannot go from one release to the other with a way back; undefined when it can. */
export function whyIncompatible(from: ReleaseFacts, to: ReleaseFacts): string | undefined {
  if (!to.formats.reads.includes(from.formats.writes)) return `${to.version} cannot read the data of ${from.version}`;
  if (from.formats.reads.includes(to.formats.writes)) return undefined;
  return `${from.version} could not read the data of ${to.version} on the way back: upgrade to a release between them first`;
}

/** Reads the whole archive. @throws Error of one line when it is no release, or is cut short */
export async function readRelease(path: string): Promise<ReleaseFile> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true) throw new Error(`there is no file ${path}: npm run release makes one`);
  const [file, options] = [resolve(path), { timeoutMs: UNPACK_MS }];
  const listing = await execAny(['tar', '-tzf', file], options);
  if (listing.code !== 0 && listing.stdout !== '') throw new Error(`${path} is cut short or damaged`);
  const architecture = /^\.\/node_modules\/node-linux-(\w+)\/bin\/node$/m.exec(listing.stdout)?.[1];
  if (architecture === undefined) throw new Error(`${path} is no release of Bramble: npm run release makes one`);
  const facts = releaseFacts((await execAny(['tar', '-xzOf', file, './package.json'], options)).stdout);
  if (facts === undefined) throw new Error(`${path} is older than 0.3.0: only its own playbook installs it`);
  const hash = createHash('sha256');
  await pipeline(createReadStream(file), hash);
  const signature = await readFileIfThere(`${file}.sig`);
  return { ...facts, path, bytes: found.size, sha256: hash.digest('hex'), architecture, signature };
}
