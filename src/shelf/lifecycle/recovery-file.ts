import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import type { ControlKeys } from '../../bootstrap/authorities.ts';
import type { CopySettings } from '../../provisioner/copy-target.ts';

/**
 * The recovery file has all that founds the same cluster on new cards:
 *
 *     "bramble recovery 1\n" | salt, 16 bytes | password check, 16 bytes | AES-256-GCM of the body | tag, 16 bytes
 *
 * The body is gzip of one line of JSON and a snapshot of the store. scrypt makes key, nonce and check of password and salt.
 */

/** The line of JSON. */
export interface RecoveryContents {
  /** RFC 3339. */
  readonly made: string;
  /** The control board that made it. */
  readonly board: string;
  readonly keys: ControlKeys;
  /** That board's files of /etc/bramble, by name. */
  readonly settings: Readonly<Record<string, string>>;
  readonly copies: CopySettings;
}

const KIND = 'bramble recovery ';
const MAGIC = Buffer.from(`${KIND}1\n`);
const PART_BYTES = 16;
const HEAD_BYTES = MAGIC.length + 2 * PART_BYTES;
/** 32 MiB of memory. */
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 2 ** 20 };
const LINE_END = 10;

/** Writes a recovery file. @param snapshot the path of a snapshot of the store */
export async function writeRecoveryFile(
  path: string,
  { contents, snapshot, password }: { contents: RecoveryContents; snapshot: string; password: string },
): Promise<void> {
  const salt = randomBytes(PART_BYTES);
  const { key, nonce, check } = await derive(password, salt);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  await pipeline(
    async function* () {
      yield Buffer.from(`${JSON.stringify(contents)}\n`);
      yield* createReadStream(snapshot);
    },
    createGzip(),
    cipher,
    async function* (body: AsyncIterable<Buffer>) {
      yield Buffer.concat([MAGIC, salt, check]);
      yield* body;
      yield cipher.getAuthTag();
    },
    createWriteStream(path, { mode: 0o600, flush: true }),
  );
}

/**
 * Opens a recovery file, and writes its snapshot of the store to `snapshot` once all is proved.
 * @throws Error that says whether the file is none, the password is wrong, or the file is damaged
 */
export async function readRecoveryFile(
  path: string,
  { password, snapshot }: { readonly password: string; readonly snapshot: string },
): Promise<RecoveryContents> {
  const { head, tag, size } = await readEnds(path);
  const { key, nonce, check } = await derive(password, head.subarray(MAGIC.length, -PART_BYTES));
  if (!check.equals(head.subarray(-PART_BYTES))) throw new Error(`the password does not open ${path}`);
  const decipher = createDecipheriv('aes-256-gcm', key, nonce).setAuthTag(tag);
  const line: Buffer[] = [];
  const aside = `${snapshot}.part`;
  try {
    await pipeline(
      createReadStream(path, { start: HEAD_BYTES, end: size - PART_BYTES - 1 }),
      decipher,
      createGunzip(),
      async function* (body: AsyncIterable<Buffer>) {
        let isInLine = true;
        for await (const part of body) {
          const end: number = isInLine ? part.indexOf(LINE_END) : -1;
          if (isInLine) line.push(end < 0 ? part : part.subarray(0, end));
          isInLine &&= end < 0;
          if (!isInLine) yield part.subarray(end + 1);
        }
      },
      createWriteStream(aside, { mode: 0o600, flush: true }),
    );
  } catch (error) {
    await rm(aside, { force: true });
    if (error instanceof Error && 'syscall' in error) throw error;
    throw new Error(`${path} is damaged or cut short`, { cause: error });
  }
  await rename(aside, snapshot);
  return JSON.parse(Buffer.concat(line).toString('utf8')) as RecoveryContents;
}

async function readEnds(path: string): Promise<{ head: Buffer; tag: Buffer; size: number }> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const { buffer: head } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
    if (!head.toString('latin1').startsWith(KIND)) throw new Error(`${path} is no recovery file of Bramble`);
    if (size <= HEAD_BYTES + PART_BYTES) throw new Error(`${path} is damaged or cut short`);
    if (!head.subarray(0, MAGIC.length).equals(MAGIC))
      throw new Error(`${path} was made by a newer release of Bramble`);
    const { buffer: tag } = await file.read(Buffer.alloc(PART_BYTES), 0, PART_BYTES, size - PART_BYTES);
    return { head, tag, size };
  } finally {
    await file.close();
  }
}

async function derive(password: string, salt: Buffer): Promise<{ key: Buffer; nonce: Buffer; check: Buffer }> {
  const bytes = await new Promise<Buffer>((resolve, reject) => {
    scrypt(password, salt, 60, SCRYPT, (error, derived) => (error === null ? resolve(derived) : reject(error)));
  });
  return { key: bytes.subarray(0, 32), nonce: bytes.subarray(32, 44), check: bytes.subarray(44) };
}
