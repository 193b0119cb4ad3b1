import { createHash } from 'node:crypto';
import t from 'tap';
import { pack, unpack } from '../../../src/store/mvcc/pack-value.ts';

const NONE = Buffer.alloc(0);
const noise = (seed: string, outputLength: number): Buffer =>
  createHash('shake128', { outputLength }).update(seed).digest();

/** Noise, runs, and pieces of the pattern and of itself, of every size from nothing to beyond the scratch memory. */
function mixture(seed: string, pattern: Buffer): Buffer {
  const dice = noise(seed, 1024);
  let thrown = 0;
  const below = (bound: number): number => dice.readUInt32LE((thrown += 4)) % bound;
  const pieceMax = 2 ** (1 + below(15));
  let value = NONE;
  for (let pieces = below(30); pieces > 0; pieces -= 1) {
    const length = below(pieceMax);
    const cut = (from: Buffer): Buffer => from.subarray(below(from.length + 1)).subarray(0, length);
    const fresh = noise(`${seed} ${pieces}`, 1 + (length >> 2));
    const choices = [fresh, Buffer.alloc(length, fresh.subarray(0, 1 + below(9))), cut(pattern), cut(value)];
    value = Buffer.concat([value, choices[below(choices.length)] ?? NONE]);
  }
  return value;
}

void t.test('unpack() gives back whatever pack() took, also after other values went through', (t) => {
  const cases = Array.from({ length: 3000 }, (_, seed) => {
    const pattern = seed % 3 === 0 ? NONE : mixture(`pattern ${seed}`, NONE);
    const value = mixture(`value ${seed}`, pattern);
    const packed = pack(value, pattern);
    return packed === undefined ? [] : [{ seed, pattern, value, packed: Buffer.from(packed) }];
  }).flat();
  const unpacked = cases.map(({ packed, pattern, value }) => unpack(packed, pattern, value.length));
  t.ok(cases.length > 1500 && cases.some(({ value }) => value.length > 100_000));
  t.same(
    cases.filter(({ value }, i) => !value.equals(unpacked[i] ?? NONE)).map(({ seed }) => seed),
    [],
  );
  t.end();
});

void t.test('pack() keeps only what differs from the pattern, and leaves noise alone', (t) => {
  const pattern = noise('pod', 3000);
  const value = Buffer.concat([pattern.subarray(0, 1001), Buffer.from('another name'), pattern.subarray(1004)]);
  t.ok((pack(value, pattern)?.length ?? Infinity) < 30);
  t.equal(pack(value, NONE), undefined);
  t.end();
});
