import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { readFileIfThere } from '../../host/file.ts';

/** The Debian that a card's system is made from: its packages must be of the same. */
export type Suite = 'trixie' | 'bookworm';

interface PinnedImage {
  readonly url: string;
  readonly sha256: string;
}

const RASPBERRY_PI_OS = 'https://downloads.raspberrypi.com/raspios_lite_arm64/images/raspios_lite_arm64';

/** Raspberry Pi OS Lite (64-bit) by its Debian: the sums are those that Raspberry Pi publishes beside the images. */
export const PINNED: Readonly<Record<Suite, PinnedImage>> = {
  trixie: {
    url: `${RASPBERRY_PI_OS}-2026-10-06/2026-10-06-raspios-trixie-arm64-lite.img.xz`,
    sha256: '483db18a48da399b5b7022ffae9a07bc6d99daab30e593aedac09b69ff422843',
  },
  bookworm: {
    url: `${RASPBERRY_PI_OS}-2025-05-13/2025-05-13-raspios-bookworm-arm64-lite.img.xz`,
    sha256: '62d025b9bc7ca0e1facfec74ae56ac13978b6745c58177f081d39fbb8041ed45',
  },
};

/** Fetches an image into the folder, unless it is there, and checks it. Gives its path. @throws Error when the sum differs */
export async function fetchImage(
  { url, sha256 }: PinnedImage,
  folder: string,
  tell: (share: number) => void,
): Promise<string> {
  const path = join(folder, basename(url));
  if (await isThere(path)) {
    await checkSum(path, sha256);
    return path;
  }
  const response = await fetch(url).catch((error: unknown) => {
    throw new Error(`${url} cannot be reached: fetch it elsewhere, and name it by --image FILE`, { cause: error });
  });
  if (!response.ok || response.body === null) throw new Error(`${url} answers ${response.status}`);
  const bytes = Number(response.headers.get('content-length') ?? 0);
  const partial = `${path}.partial`;
  let got = 0;
  try {
    const body = Readable.fromWeb(response.body);
    body.on('data', (chunk: Uint8Array) => tell(bytes === 0 ? 0 : (got += chunk.length) / bytes));
    await pipeline(body, createWriteStream(partial));
    await checkSum(partial, sha256);
    await rename(partial, path);
  } finally {
    await rm(partial, { force: true });
  }
  return path;
}

/** Checks an image of the user's by the sum that lies beside it, or that we know by its name. Others are taken as they are. */
export async function checkImage(path: string): Promise<void> {
  const beside = await readFileIfThere(`${path}.sha256`);
  const known = Object.values(PINNED).find(({ url }) => basename(url) === basename(path));
  const sha256 = /^[0-9a-f]{64}/.exec(beside ?? '')?.[0] ?? known?.sha256;
  if (sha256 !== undefined) await checkSum(path, sha256);
}

/** By its name, as all who publish images have it. @throws Error where that says nothing */
export function suiteOf(path: string): Suite {
  const [suite] = /trixie|bookworm/.exec(basename(path)) ?? [];
  if (suite === 'trixie' || suite === 'bookworm') return suite;
  throw new Error(`${path} does not say in its name which Debian it is of: add --suite trixie or --suite bookworm`);
}

async function checkSum(path: string, sha256: string): Promise<void> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  const found = hash.digest('hex');
  if (found !== sha256)
    throw new Error(`${path} is damaged or another file: its SHA-256 is ${found}, and ${sha256} is expected`);
}

async function isThere(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}
