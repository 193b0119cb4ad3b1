import type { Range } from './block-set.ts';
import type { ReadableLeg } from './nbd-leg.ts';
import { freeSpent } from './spent-buffers.ts';

/** A gigabit link stays busy with this much under way. */
const BYTES_MAX = 2 ** 20;
const WRITES_MAX = 64;

/**
 * Confirms a write as soon as it is on its way, as a disk with a cache does. QEMU's FUSE export takes one request at a time, so
 * the disks and the link would otherwise work in turns.
 *
 * Invariants:
 * 1. A flush or a read begins when all writes that were confirmed before it have arrived.
 * 2. No two writes to one place are under way: the other end may carry them out in any order.
 * 3. Once a write has failed, everything fails.
 */
export class WriteBehind implements ReadableLeg {
  readonly #leg: ReadableLeg;
  /** The promises never reject. */
  readonly #underWay = new Map<Range, Promise<void>>();
  #bytes = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(leg: ReadableLeg) {
    this.#leg = leg;
  }

  /** Takes `data` over, and frees it. */
  async write(offset: number, data: Buffer): Promise<void> {
    const range = { offset, length: data.length };
    for (let other = this.#inTheWayOf(range); other !== undefined; other = this.#inTheWayOf(range)) await other;
    this.#throwIfFailed();
    this.#bytes += range.length;
    const end = (): void => {
      this.#bytes -= range.length;
      this.#underWay.delete(range);
      if (this.#failure === undefined) freeSpent(data);
    };
    const fail = (error: unknown): void => {
      this.#failure ??= { error };
      end();
    };
    this.#underWay.set(range, this.#leg.write(offset, data).then(end, fail));
  }

  async flush(): Promise<void> {
    await this.arrived();
    return this.#leg.flush();
  }

  async read(offset: number, length: number): Promise<Buffer> {
    await this.arrived();
    return this.#leg.read(offset, length);
  }

  /** Settles when all writes that were confirmed so far have arrived. */
  async arrived(): Promise<void> {
    if (this.#underWay.size > 0) await Promise.all(this.#underWay.values());
    this.#throwIfFailed();
  }

  #inTheWayOf({ offset, length }: Range): Promise<void> | undefined {
    const isFull = this.#bytes + length > BYTES_MAX || this.#underWay.size >= WRITES_MAX;
    for (const [other, arrival] of this.#underWay)
      if (isFull || (offset < other.offset + other.length && other.offset < offset + length)) return arrival;
    return undefined;
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}
