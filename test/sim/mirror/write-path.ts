/** The product's own `WriteBehind`, `PeerCopy`, `LoneWrites` and `resync`, joined as in `Writer`, between a pod and a board that loses power. */
import { setImmediate as turn } from 'node:timers/promises';
import { PeerCopy } from '../../../src/mirror/peer-copy.ts';
import { resync, type ResyncOptions } from '../../../src/mirror/resync.ts';
import { WriteBehind } from '../../../src/mirror/write-behind.ts';
import { Turns } from '../../../src/process/turns.ts';
import { Random } from '../raft/random.ts';
import { Agenda, BLOCK_BYTES, BLOCKS, bytesOf, OtherDisk } from './other-disk.ts';
import { fail } from './world.ts';

const STEPS = 1500;
const SESSION = 's';

/** Mistakes that can be planted where the parts are joined. */
export const PATH_SLIPS = [
  'flushes before the writes have arrived',
  'goes alone before the record says stale',
  'forgets the blocks of a repair that failed',
  'repairs without stopping the pod',
  'leaves a lone write in the cache',
] as const;

type PathSlip = (typeof PATH_SLIPS)[number];

class WritePath {
  readonly counts = { flushes: 0, losses: 0, repairs: 0 };
  readonly agenda: Agenda;
  readonly other: OtherDisk;
  readonly #random: Random;
  readonly #slip: PathSlip | undefined;
  readonly #own = new Uint32Array(BLOCKS);
  readonly #acknowledged = new Uint32Array(BLOCKS);
  readonly #peer = new PeerCopy(BLOCKS * BLOCK_BYTES, async () => this.#markStale());
  readonly #behind: WriteBehind;
  /** QEMU takes one request at a time, and a freeze comes between two. */
  readonly #turns = new Turns();
  /** What the record says of the other copy. */
  #isFresh = true;

  constructor(random: Random, slip?: PathSlip) {
    const peer = this.#peer;
    [this.#random, this.#slip] = [random, slip];
    this.agenda = new Agenda(random);
    this.other = new OtherDisk(this.agenda, slip !== 'leaves a lone write in the cache');
    this.#behind = new WriteBehind({
      write: async (offset, data) => peer.write(offset, data),
      flush: async () => peer.flush(),
      read: async () => fail('the pod reads its own image'),
    });
    if (slip === 'forgets the blocks of a repair that failed') peer.giveBack = () => undefined;
    peer.base = SESSION;
    peer.require(this.other.link());
  }

  async runPod(): Promise<never> {
    // With 2, many flushes follow a single write.
    const flushEvery = this.#random.pick([2, 6, 6]) ?? 0;
    for (let value = 1; ; value += 1)
      await this.#turns.run('', async () => (this.#random.oneIn(flushEvery) ? this.#flush() : this.#write(value)));
  }

  async runRepairs(): Promise<never> {
    // A long absence leaves more blocks than the last pass takes.
    const absence = this.#random.oneIn(3) ? 300 : 5;
    for (;;) {
      await this.agenda.later();
      if (!this.#peer.isRequired && this.#random.oneIn(absence)) await this.#repair();
    }
  }

  check(): void {
    if (this.#isFresh && this.#acknowledged.some((value, index) => (this.other.flushed[index] ?? 0) < value))
      fail('the fresh copy lacks an acknowledged write');
  }

  async #write(value: number): Promise<void> {
    // Half of all writes meet in a few blocks, as those of a journal do.
    const block = this.#random.below(this.#random.oneIn(2) ? 3 : BLOCKS);
    const toOwn = this.agenda.later().then(() => (this.#own[block] = value));
    await Promise.all([toOwn, this.#behind.write(block * BLOCK_BYTES, bytesOf(Uint32Array.of(value)))]);
  }

  async #flush(): Promise<void> {
    const leg = this.#slip === 'flushes before the writes have arrived' ? this.#peer : this.#behind;
    await Promise.all([this.agenda.later(), leg.flush()]);
    this.#acknowledged.set(this.#own);
    this.counts.flushes += 1;
  }

  async #markStale(): Promise<void> {
    const stored = this.agenda.later().then(() => (this.#isFresh = false));
    if (this.#slip !== 'goes alone before the record says stale') await stored;
    this.counts.losses += 1;
  }

  async #repair(): Promise<void> {
    const link = Object.assign(this.other.link(), { session: SESSION });
    const read = async (offset: number, length: number): Promise<Buffer> => {
      const data = bytesOf(this.#own.subarray(offset / BLOCK_BYTES, (offset + length) / BLOCK_BYTES));
      return this.agenda.later().then(() => data);
    };
    const quiet = async <T>(work: () => Promise<T>): Promise<T> =>
      this.#slip === 'repairs without stopping the pod'
        ? work()
        : this.#turns.run('', async () => this.#behind.arrived().then(work));
    const options = { link, peer: this.#peer, quiet, connect: () => ({ read, close: () => undefined }) };
    // With a known base a repair asks for no hashes, and reads no file.
    await resync(options as unknown as ResyncOptions).catch(() => link.close());
    await this.agenda.later();
    if (!this.#peer.isLinkedBy(link)) return;
    this.#isFresh = true;
    this.counts.repairs += 1;
  }
}

/** @throws Error that names the broken promise */
export async function simulateWritePath(seed: number, slip?: PathSlip): Promise<WritePath['counts']> {
  const random = new Random(seed);
  const path = new WritePath(random, slip);
  const plugEvery = random.pick([40, 150, 400]) ?? 0;
  const walk = async (): Promise<void> => {
    for (let step = 0; step < STEPS; step += 1) {
      if (random.oneIn(plugEvery)) path.other.pullPlug(random);
      else path.agenda.step();
      await turn();
      path.check();
    }
  };
  await Promise.race([walk(), path.runPod(), path.runRepairs()]);
  return path.counts;
}
