import type { Random } from '../sim/raft/random.ts';

/** Bytes at the edges of lengths, varints, DNS pointers and UTF-8. */
const EDGES = [0, 1, 2, 0x3f, 0x40, 0x7f, 0x80, 0xc0, 0xed, 0xff];

/** Samples and the words of their language, as text of one character per byte. */
export interface Corpus {
  readonly samples: readonly string[];
  readonly words: readonly string[];
  /** Inputs are cut to this length: the most that can reach the parser. */
  readonly lengthMax: number;
}

/** A sample after a few changes. One input in some hundred has a part repeated up to the full length, or nested as deep. */
export function mutate(random: Random, { samples, words, lengthMax }: Corpus): Buffer {
  let text = random.pick(samples) ?? '';
  for (let changes = 1 + random.below(3); changes > 0; changes -= 1) {
    const from = random.below(text.length + 1);
    const to = Math.min(text.length, from + random.below(random.oneIn(4) ? 40 : 4));
    const [before, part, after] = [text.slice(0, from), text.slice(from, to), text.slice(to)];
    const word = random.pick(words) ?? String.fromCharCode(random.pick(EDGES) ?? 0);
    const times = random.oneIn(40)
      ? random.below(Math.floor(lengthMax / (part.length + word.length + 1)))
      : random.below(40);
    const other = random.pick(samples) ?? '';
    const ways = [
      () => before + after,
      () => before + word + after,
      () => before + word + part + after,
      () => before + String.fromCharCode(random.below(256)) + after,
      () => before + part.repeat(times) + after,
      () => before + word.repeat(times) + part + after,
      () => before + word.repeat(times) + part + closing(word).repeat(times) + after,
      () => before + other.slice(random.below(other.length + 1)),
    ];
    text = (random.pick(ways)?.() ?? text).slice(0, lengthMax);
  }
  return Buffer.from(text, 'latin1');
}

function closing(word: string): string {
  return { '(': ')', '[': ']', '{': '}' }[/[([{]/.exec(word)?.[0] ?? ''] ?? '';
}
