/**
 * A card with a volatile write cache, served as one file by FUSE: `node forgetful-device-process.ts IMAGE SEED [PACE]`, with
 * /dev/fuse open as descriptor 3. SIGKILL is its power cut. Layouts are those of linux/fuse.h, protocol 7.31.
 *
 * A flush puts all earlier writes into the image. Until then the seed decides for each write whether none of it is there,
 * all of it, or some of its sectors. So a cut forgets, reorders and tears. With a pace (JSON) it is slow instead, and forgets nothing.
 */
import { fstatSync, openSync, readSync, writeSync, writevSync } from 'node:fs';
import { constants } from 'node:os';
import { Random } from '../sim/raft/random.ts';
import type { Pace } from './forgetful-disk.ts';

const FUSE = 3;
const SECTOR_BYTES = 512;
const WRITE_BYTES_MAX = 128 * 1024;
/** A full cache is written out, as a card's is. */
const CACHED_WRITES_MAX = 4096;
const OP = { getattr: 3, open: 14, read: 15, write: 16, statfs: 17, release: 18, fsync: 20, flush: 25, init: 26 };
/** FORGET, INTERRUPT and BATCH_FORGET. */
const UNANSWERED = [2, 36, 42];
const HEADER_BYTES = 40;

const [path = '', seed = '', paceText] = process.argv.slice(2);
const pace = paceText === undefined ? undefined : (JSON.parse(paceText) as Pace);
const image = openSync(path, 'r+');
const { size } = fstatSync(image);
const random = new Random(Number(seed));
let cached: { readonly position: number; readonly bytes: Buffer }[] = [];

function flush(): void {
  for (const { position, bytes } of cached) writeSync(image, bytes, 0, bytes.length, position);
  cached = [];
}

function write(position: number, bytes: Buffer): void {
  if (pace !== undefined) return void writeSync(image, bytes, 0, bytes.length, position);
  if (cached.length >= CACHED_WRITES_MAX) flush();
  cached.push({ position, bytes: Buffer.from(bytes) });
  const fate = random.pick(['lost', 'lost', 'whole', 'torn']);
  if (fate === 'whole') writeSync(image, bytes, 0, bytes.length, position);
  if (fate === 'torn')
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES)
      if (random.oneIn(2)) writeSync(image, bytes, at, Math.min(SECTOR_BYTES, bytes.length - at), position + at);
}

function read(from: number, length: number): Buffer {
  const found = Buffer.alloc(Math.max(0, Math.min(length, size - from)));
  readSync(image, found, 0, found.length, from);
  for (const { position, bytes } of cached)
    if (position < from + found.length && from < position + bytes.length)
      bytes.copy(found, Math.max(0, position - from), Math.max(0, from - position));
  return found;
}

/** A structure of so many bytes, with 32-bit numbers at their offsets. */
function struct(bytes: number, fields: Readonly<Record<number, number>> = {}): Buffer {
  const made = Buffer.alloc(bytes);
  for (const [at, value] of Object.entries(fields)) made.writeUInt32LE(value, Number(at));
  return made;
}

/** Undefined for an operation that this file does not have. */
function answer(op: number, body: Buffer): Buffer | undefined {
  switch (op) {
    case OP.init: // flags: FUSE_BIG_WRITES
      return struct(64, { 0: 7, 4: 31, 12: 1 << 5, 20: WRITE_BYTES_MAX });
    case OP.getattr: // valid for an hour; inode, size, mode, links
      return struct(104, { 0: 3600, 16: 1, 24: size % 2 ** 32, 28: Math.floor(size / 2 ** 32), 76: 0o100600, 80: 1 });
    case OP.open: // FOPEN_DIRECT_IO: no page cache between the loop device and this process
      return struct(16, { 8: 1 });
    case OP.read:
      return read(Number(body.readBigUInt64LE(8)), body.readUInt32LE(16));
    case OP.write:
      write(Number(body.readBigUInt64LE(8)), body.subarray(40));
      return struct(8, { 0: body.length - 40 });
    case OP.statfs:
      return struct(80);
    case OP.fsync:
      flush();
      return struct(0);
    case OP.flush: // a close(), which promises nothing
    case OP.release:
      return struct(0);
    default:
      return undefined;
  }
}

/** How long a request of so many bytes takes at this pace. */
function durationMs({ writeMs, flushMs, bytesPerSecond }: Pace, op: number, bytes: number): number {
  if (op === OP.write) return Math.max(writeMs, (bytes / bytesPerSecond) * 1000);
  return op === OP.fsync ? flushMs : 0;
}

const never = new Int32Array(new SharedArrayBuffer(4));
const request = Buffer.alloc(WRITE_BYTES_MAX + 4096);
for (;;) {
  const length = readSync(FUSE, request);
  const op = request.readUInt32LE(4);
  if (UNANSWERED.includes(op)) continue;
  const endMs = pace === undefined ? 0 : performance.now() + durationMs(pace, op, length);
  const body = answer(op, request.subarray(HEADER_BYTES, length));
  if (endMs > performance.now()) Atomics.wait(never, 0, 0, endMs - performance.now());
  const header = struct(16, { 0: 16 + (body?.length ?? 0) });
  header.writeInt32LE(body === undefined ? -constants.errno.ENOSYS : 0, 4);
  request.copy(header, 8, 8, 16);
  writevSync(FUSE, body === undefined ? [header] : [header, body]);
}
