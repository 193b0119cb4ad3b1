import { pack } from './pack-value.ts';

/** A value as it is to be kept. */
export interface KeptValue {
  /** Valid until the next value is packed or unpacked. */
  readonly bytes: Uint8Array;
  /** The pattern that unpacks it; undefined when `bytes` is the value itself. */
  readonly pattern: Uint8Array | undefined;
}

/** Values of one kind and of like size. */
interface Family {
  pattern: Uint8Array;
  /** Kept for its values since the pattern was chosen. */
  keptBytes: number;
}

const NO_PATTERN = new Uint8Array(0);
const PACKED_BYTES_MIN = 128;
/** Larger values repeat enough within themselves. */
const PATTERN_BYTES_MAX = 16 << 10;
const FAMILIES_MAX = 256;
/** A value becomes the pattern once its family has kept so many times its length: patterns add a quarter at most. */
const RENEWAL = 4;

/** Packs each value after an earlier one like it. The worse a pattern fits, the sooner another takes its place. */
export class ValuePatterns {
  readonly #families = new Map<string, Family>();

  pack(key: string, value: Uint8Array): KeptValue {
    if (value.length < PACKED_BYTES_MIN) return { bytes: value, pattern: undefined };
    if (value.length > PATTERN_BYTES_MAX) return keptAfter(value, NO_PATTERN);
    const family = this.#familyOf(key, value.length);
    const kept = keptAfter(value, family.pattern);
    family.keptBytes += kept.bytes.length;
    if (family.keptBytes >= RENEWAL * value.length) {
      family.pattern = new Uint8Array(value);
      family.keptBytes = 0;
    }
    return kept;
  }

  /** By `/registry/pods/` and by size, so that a value never holds on to a pattern much larger than itself. */
  #familyOf(key: string, length: number): Family {
    const kindEnd = key.indexOf('/', key.indexOf('/', 1) + 1) + 1;
    const name = `${Math.floor(Math.log2(length) * 2)}${key.slice(0, kindEnd)}`;
    let family = this.#families.get(name);
    if (family === undefined) {
      if (this.#families.size >= FAMILIES_MAX) this.#families.clear();
      family = { pattern: NO_PATTERN, keptBytes: 0 };
      this.#families.set(name, family);
    }
    return family;
  }
}

function keptAfter(value: Uint8Array, pattern: Uint8Array): KeptValue {
  const bytes = pack(value, pattern);
  return bytes === undefined ? { bytes: value, pattern: undefined } : { bytes, pattern };
}
