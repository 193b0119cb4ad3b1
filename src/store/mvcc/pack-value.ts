/**
 * LZ77 for values in memory, with a pattern: bytes that count as standing before the value. Objects of one kind differ in
 * little, so one of them as the pattern leaves a tenth of the others. zlib knows patterns too, but takes ten times as long as
 * this to set itself up for each value. The packed form is never written or sent.
 *
 * It is a row of: number of literal bytes, these bytes, and unless the value ends there the length of a repetition and how
 * far back its source begins. Numbers have seven bits to a byte, lowest first.
 */

/** Shorter repetitions save too little; also the bytes that one hash covers. */
const MATCH_MIN = 8;
const HASH_BITS = 14;
/** Every so many places of the pattern are indexed; a repetition that is found late is followed back to its start. */
const PATTERN_STEP = 8;
/** Room for three numbers. */
const NUMBERS_BYTES = 15;
/** Below it a loop is faster than a call of the runtime. */
const LOOP_BYTES = 32;

/** The last place of each hash. Entries of earlier values stay: a place counts only once its bytes have been compared. */
const places = new Int32Array(1 << HASH_BITS);
const scratch = Buffer.allocUnsafeSlow(96 << 10);
const scratchWords = wordsOf(scratch);

/** The packed value, valid until the next call of this module; undefined unless it saves a quarter. */
export function pack(value: Uint8Array, pattern: Uint8Array): Buffer | undefined {
  const end = pattern.length + value.length;
  const outMax = end + Math.floor(value.length * 0.75);
  // Pattern, value and result stand in a row.
  const bytes = outMax <= scratch.length ? scratch : Buffer.allocUnsafeSlow(outMax);
  const words = bytes === scratch ? scratchWords : wordsOf(bytes);
  bytes.set(pattern);
  bytes.set(value, pattern.length);
  for (let at = 0; at + MATCH_MIN <= pattern.length; at += PATTERN_STEP) places[hashAt(words, at)] = at;
  let out = end;
  let done = pattern.length;
  let distance = pattern.length;
  for (let at = done; at + MATCH_MIN <= end;) {
    const hash = hashAt(words, at);
    const seen = places[hash] ?? 0;
    places[hash] = at;
    // After a changed name or time, the last repetition most likely goes on.
    if (!repeats(words, at, distance)) {
      if (!repeats(words, at, at - seen)) {
        at += 1 + ((at - done) >> 6); // ever faster through what does not repeat
        continue;
      }
      distance = at - seen;
    }
    let to = at + MATCH_MIN;
    while (to + 4 <= end && words.getInt32(to, true) === words.getInt32(to - distance, true)) to += 4;
    while (to < end && bytes[to] === bytes[to - distance]) to += 1;
    while (at > done && at > distance && bytes[at - 1] === bytes[at - 1 - distance]) at -= 1;
    if (out + at - done + NUMBERS_BYTES > outMax) return undefined;
    out = copy(bytes, writeNumber(bytes, out, at - done), done, at - done);
    out = writeNumber(bytes, writeNumber(bytes, out, to - at), distance);
    at = done = to;
  }
  if (out + end - done + NUMBERS_BYTES > outMax) return undefined;
  return bytes.subarray(end, copy(bytes, writeNumber(bytes, out, end - done), done, end - done));
}

/** The value of `length` bytes that was packed with this pattern, in memory of its own. */
export function unpack(packed: Uint8Array, pattern: Uint8Array, length: number): Buffer {
  const end = pattern.length + length;
  const bytes = end + packed.length <= scratch.length ? scratch : Buffer.allocUnsafeSlow(end + packed.length);
  bytes.set(packed, end);
  bytes.set(pattern);
  let at = end;
  const readNumber = (): number => {
    for (let number = 0, shift = 0; ; shift += 7) {
      const byte = bytes[at++] ?? 0;
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
  };
  for (let out = pattern.length; ;) {
    const literals = readNumber();
    out = copy(bytes, out, at, literals);
    at += literals;
    if (out >= end) break;
    const to = out + readNumber();
    // A repetition may run into itself: each round then copies twice as much.
    for (const from = out - readNumber(); out < to;) out = copy(bytes, out, from, Math.min(to - out, out - from));
  }
  const value = bytes.subarray(pattern.length, end);
  return bytes === scratch ? Buffer.from(value) : value;
}

function wordsOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}

function hashAt(words: DataView, at: number): number {
  const mixed = Math.imul(words.getInt32(at, true), 0x9e3779b1) ^ Math.imul(words.getInt32(at + 4, true), 0x85ebca6b);
  return mixed >>> (32 - HASH_BITS);
}

function repeats(words: DataView, at: number, distance: number): boolean {
  return (
    distance > 0 &&
    words.getInt32(at, true) === words.getInt32(at - distance, true) &&
    words.getInt32(at + 4, true) === words.getInt32(at + 4 - distance, true)
  );
}

/** @returns the place after the copy */
function copy(bytes: Buffer, to: number, from: number, length: number): number {
  if (length > LOOP_BYTES) bytes.copyWithin(to, from, from + length);
  else for (let i = 0; i < length; i += 1) bytes[to + i] = bytes[from + i] ?? 0;
  return to + length;
}

/** @returns the place after the number */
function writeNumber(bytes: Buffer, start: number, number: number): number {
  let at = start;
  let rest = number;
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = rest | 0x80;
  bytes[at] = rest;
  return at + 1;
}
