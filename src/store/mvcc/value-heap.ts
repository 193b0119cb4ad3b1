import { unpack } from './pack-value.ts';
import { type KeptValue, ValuePatterns } from './value-patterns.ts';

/** One large piece of memory off the JavaScript heap; `liveBytes` of it are still referred to. */
export interface Slab {
  readonly buffer: Buffer;
  liveBytes: number;
}

/** Where a value lies. */
export interface ValueRef {
  readonly slab: Slab;
  readonly offset: number;
  /** Bytes that it takes in the slab. */
  readonly keptBytes: number;
  /** Bytes of the value itself. */
  readonly length: number;
  /** Present when it is packed. */
  readonly pattern: Uint8Array | undefined;
}

const SLAB_BYTES = 1 << 20;
/** Larger values get a slab of their own, so that they leave no unused rest behind. */
const SHARED_VALUE_BYTES_MAX = 64 << 10;
const EMPTY_SLAB: Slab = { buffer: Buffer.alloc(0), liveBytes: 0 };
const EMPTY_VALUE: ValueRef = { slab: EMPTY_SLAB, offset: 0, keptBytes: 0, length: 0, pattern: undefined };

/** Bytes of a value, which must not be written to. */
export function valueBytes(value: ValueRef): Buffer {
  return value.pattern === undefined ? inSlab(value) : unpack(inSlab(value), value.pattern, value.length);
}

/**
 * Keeps values packed and in slabs, so that a hundred thousand of them are a hundred
 * objects to the garbage collector. A slab goes when nothing refers to it.
 */
export class ValueHeap {
  readonly #patterns = new ValuePatterns();
  #slab: Slab = EMPTY_SLAB;
  #used = 0;

  /** Copies the value of a key in. */
  store(key: string, value: Uint8Array): ValueRef {
    return value.length === 0 ? EMPTY_VALUE : this.#place(this.#patterns.pack(key, value), value.length);
  }

  /** Whether half of a value's slab is dead, so that it had better move to another. */
  isInSparseSlab({ slab }: ValueRef): boolean {
    return slab !== this.#slab && slab.liveBytes * 2 < slab.buffer.length;
  }

  /** Gives a value a place in the slab that is being filled, and releases its old one. */
  move(value: ValueRef): ValueRef {
    this.release(value);
    return this.#place({ bytes: inSlab(value), pattern: value.pattern }, value.length);
  }

  /** Says that a value is no longer referred to. */
  release({ slab, keptBytes }: ValueRef): void {
    slab.liveBytes -= keptBytes;
  }

  #place({ bytes, pattern }: KeptValue, length: number): ValueRef {
    const keptBytes = bytes.length;
    if (keptBytes > SHARED_VALUE_BYTES_MAX) {
      const slab: Slab = { buffer: Buffer.allocUnsafeSlow(keptBytes), liveBytes: keptBytes };
      slab.buffer.set(bytes);
      return { slab, offset: 0, keptBytes, length, pattern };
    }
    if (this.#slab.buffer.length - this.#used < keptBytes) {
      this.#slab = { buffer: Buffer.allocUnsafeSlow(SLAB_BYTES), liveBytes: 0 };
      this.#used = 0;
    }
    const offset = this.#used;
    this.#slab.buffer.set(bytes, offset);
    this.#slab.liveBytes += keptBytes;
    this.#used += keptBytes;
    return { slab: this.#slab, offset, keptBytes, length, pattern };
  }
}

function inSlab({ slab, offset, keptBytes }: ValueRef): Buffer {
  return slab.buffer.subarray(offset, offset + keptBytes);
}
