import type { Disk, DiskFile } from '../../../src/host/disk.ts';
import type { Life, Timeline } from './timeline.ts';

/** What a pulled plug tears: a disk writes whole sectors, in any order. */
const SECTOR_BYTES = 512;

/** How a disk is at present. */
export interface DiskManners {
  /** A flush takes up to so long. */
  readonly latencyMsMax: number;
  /** One flush in so many takes up to a second. */
  readonly stallOneIn: number;
  /** One write in so many is said to be durable, and is not. */
  readonly lieOneIn: number;
}

interface Pending {
  /** Done whole. */
  readonly finish: () => void;
  /** Cut off by a pulled plug. */
  readonly tear: () => void;
}

/** A disk that outlives the processes that use it, and keeps what was acknowledged. */
export class SimDisk {
  /** Writes to open files; each is one flush. */
  flushes = 0;
  readonly #timeline: Timeline;
  readonly #files = new Map<string, Buffer>();
  readonly #pending = new Set<Pending>();
  /** What was there before writes that were lied about, newest last. */
  #lies: { readonly file: Buffer; readonly position: number; readonly before: Buffer }[] = [];
  manners: DiskManners;

  constructor(timeline: Timeline, manners: DiskManners) {
    this.#timeline = timeline;
    this.manners = manners;
  }

  /** Power goes: of what is under way, any part is done. */
  cutPower(): void {
    for (const pending of this.#pending) pending.tear();
    this.#pending.clear();
    for (const { file, position, before } of this.#lies.toReversed()) before.copy(file, position);
    this.#lies = [];
  }

  /** The process goes, and the kernel finishes what it was asked for. */
  endProcess(): void {
    for (const pending of this.#pending) pending.finish();
    this.#pending.clear();
  }

  /** The disk as one life uses it. */
  mount(life: Life): Disk {
    const files = this.#files;
    return {
      list: async () => [...files.keys()],
      read: async (name) => {
        const bytes = files.get(name);
        return bytes === undefined ? undefined : Buffer.from(bytes);
      },
      readInto: async (name, position, into) => files.get(name)?.copy(into, 0, position) ?? 0,
      open: async (name) => this.#openFile(name, life),
      createZeroed: (name, bytes) => this.#replace(name, Buffer.alloc(bytes), life),
      replace: async (name, chunks) => {
        const all: Buffer[] = [];
        for await (const chunk of chunks) all.push(Buffer.from(chunk));
        const content = Buffer.concat(all);
        await this.#replace(name, content, life);
        return content.length;
      },
      rename: async (from, to) => {
        if (!files.has(from)) throw new Error(`no such file: "${from}"`);
        await this.#wholeOrNot(() => this.#rename(from, to), life);
      },
      remove: (name) => this.#wholeOrNot(() => void files.delete(name), life),
    };
  }

  #rename(from: string, to: string): void {
    const bytes = this.#files.get(from);
    if (bytes === undefined) return;
    this.#files.delete(from);
    this.#files.set(to, bytes);
  }

  #openFile(name: string, life: Life): DiskFile {
    const file = this.#files.get(name); // stays the same through a rename, as an open file does
    if (file === undefined) throw new Error(`no such file: "${name}"`);
    return {
      write: (position, from) => {
        this.flushes += 1;
        const bytes = Buffer.from(from);
        return this.#do(
          { finish: () => this.#write(file, position, bytes), tear: () => this.#tear(file, position, bytes) },
          life,
        );
      },
      close: async () => undefined,
    };
  }

  #write(file: Buffer, position: number, bytes: Buffer): void {
    if (this.#timeline.random.oneIn(this.manners.lieOneIn))
      this.#lies.push({ file, position, before: Buffer.from(file.subarray(position, position + bytes.length)) });
    bytes.copy(file, position);
  }

  #tear(file: Buffer, position: number, bytes: Buffer): void {
    const { random } = this.#timeline;
    const keepOneIn = random.pick([1, 2, 10, Infinity]) ?? 2;
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES)
      if (random.oneIn(keepOneIn)) bytes.copy(file, position + at, at, Math.min(at + SECTOR_BYTES, bytes.length));
  }

  /** Written aside, then renamed: a plug leaves the old or the new, and perhaps what stands aside. */
  #replace(name: string, content: Buffer, life: Life): Promise<void> {
    const finish = (): void => void this.#files.set(name, content);
    const { random } = this.#timeline;
    const tear = (): void => {
      if (random.oneIn(2)) return finish();
      this.#files.set(`${name}.new`, Buffer.from(content.subarray(0, random.below(content.length + 1))));
    };
    return this.#do({ finish, tear }, life);
  }

  #wholeOrNot(finish: () => void, life: Life): Promise<void> {
    return this.#do({ finish, tear: () => (this.#timeline.random.oneIn(2) ? finish() : undefined) }, life);
  }

  #do(pending: Pending, life: Life): Promise<void> {
    const { random } = this.#timeline;
    const { latencyMsMax, stallOneIn } = this.manners;
    const ms = random.oneIn(stallOneIn) ? random.below(1000) : random.below(10 * latencyMsMax + 1) / 10;
    this.#pending.add(pending);
    return new Promise((resolve) => {
      // The disk does its work also while the process is frozen.
      this.#timeline.after(ms, () => {
        if (!this.#pending.delete(pending)) return;
        pending.finish();
        this.#timeline.after(0, resolve, life);
      });
    });
  }
}
