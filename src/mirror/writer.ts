import { once } from 'node:events';
import { type FileHandle, mkdir, open, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { boardsWith, type MirrorRecord, type MirrorWriter } from '../api/mirror-record.ts';
import { carryOn, writerNote } from '../api/mirror-rules.ts';
import type { Range } from './block-set.ts';
import { readMender } from './comparisons.ts';
import type { CopyFiles } from './copy-files.ts';
import type { DaemonProcess } from './daemon-process.ts';
import { deleteHandover, saveHandover } from './handover.ts';
import type { MirrorContext, Tell } from './mirror-context.ts';
import { type ReadableLeg, serveLeg } from './nbd-leg.ts';
import { OtherCopies } from './other-copies.ts';
import type { RecordStore } from './record-store.ts';
import { SessionRecord } from './session-record.ts';
import { type Snapshot, snapshotFolder, takeSnapshot } from './snapshot.ts';
import { daemonFiles, StorageDaemon } from './storage-daemon.ts';
import { clearDaemonFolder, VolumeMount } from './volume-mount.ts';
import { WriteBehind } from './write-behind.ts';

export interface WriterOptions {
  readonly context: MirrorContext;
  readonly volume: string;
  readonly store: RecordStore;
  readonly files: CopyFiles;
  /** As open() has stored it, with `identity` as its writer; or the one that `identity` resumes. */
  readonly record: MirrorRecord;
  readonly identity: MirrorWriter;
  readonly tell: Tell;
  /** Called when the writer has failed. */
  readonly onFailure: () => void;
}

/** Why a writer has failed. */
export interface Failure {
  readonly why: string;
  readonly isDisk: boolean;
}

const GROUP_BYTES_MIN = 8 * 2 ** 20;

/** A volume that is open on this board: one session, one storage daemon, one mount. */
export class Writer {
  readonly identity: MirrorWriter;
  readonly others: OtherCopies;
  readonly #options: WriterOptions;
  readonly #dir: string;
  readonly #mount: VolumeMount;
  readonly #record: SessionRecord;
  /** The way of the daemon's requests to `others`. */
  readonly #behind: WriteBehind;
  readonly #ended = new AbortController();
  #daemon: StorageDaemon | undefined;
  /** Open for flushes, which the daemon leaves to this process. */
  #image: FileHandle | undefined;
  #failure: Failure | undefined;
  #isStopping = false;

  constructor(options: WriterOptions) {
    const { context, volume, identity, files } = options;
    const [{ bytes }, ended] = [options.record, this.#ended.signal];
    this.#options = options;
    this.identity = identity;
    this.#dir = join(context.runDir, 'daemons', identity.session);
    this.#mount = new VolumeMount(this.#dir, context.log, options.tell);
    const fail = (why: string): void => this.fail({ why, isDisk: false });
    this.#record = new SessionRecord({ ...options, clock: context.clock, ended, fail });
    const own = {
      files,
      bytes,
      connect: () => this.#mustDaemon().connect(bytes),
      quiet: async <T>(work: () => Promise<T>) => this.#mount.quiet(async () => this.#behind.arrived().then(work)),
    };
    this.others = new OtherCopies({ context, volume, identity, record: this.#record, own, ended });
    this.#behind = new WriteBehind(this.others);
  }

  /** Set once nothing can be written any more. */
  get failure(): Failure | undefined {
    return this.#failure;
  }

  /** Links the fresh copies or has them marked stale, then starts the daemon. @param before the session of our old note */
  async start(before: string): Promise<void> {
    const { files, record } = this.#options;
    await files.writeNote(writerNote(record, this.identity.session));
    await Promise.all(this.#othersFresh().map(async (board) => this.others.linkFresh(board, before)));
    await this.#startDaemon();
  }

  /**
   * In place of start(), without the API. Nobody can be marked stale, so all copies must agree, and are made identical before the
   * first write. They stay whole meanwhile: they differ only in writes that were never flushed.
   */
  async resume(): Promise<void> {
    const syncs = await Promise.all(this.#othersFresh().map(async (board) => this.others.linkResumed(board)));
    await this.#startDaemon();
    for (const sync of syncs) await sync();
    this.#ended.signal.throwIfAborted();
  }

  /** In place of start(), for a mounted volume whose daemon has outlived this part. Its writes wait until all other copies are stale. */
  async carryOn(process: DaemonProcess): Promise<void> {
    this.#watch(new StorageDaemon(process, this.#daemonOptions()));
    this.#mount.noteMounted();
    await this.#record.insist((seen) => carryOn(seen, this.identity), 'the part that serves it was restarted');
    await this.#offerLeg();
  }

  /** Puts a resumed session into the record, and into the notes of the other copies. @throws Refusal, StatusError */
  async adopt(): Promise<void> {
    if (this.#record.now.writer?.session === this.identity.session) return;
    await this.amend((record) => record);
    await this.others.noteSession();
  }

  /** Changes fields of the record that no rule reads. @throws Refusal, StatusError */
  async amend(change: (record: MirrorRecord) => MirrorRecord): Promise<void> {
    const rule = this.#record.marking(this.identity.board, 'fresh');
    await this.#record.swap((seen) => rule({ ...seen, record: change(seen.record) }));
  }

  /** One at a time, of a mounted volume. */
  async snapshot(): Promise<Snapshot> {
    const { context, volume, files, record } = this.#options;
    const place = { dir: snapshotFolder(context.runDir, volume), file: files.snapshot };
    return takeSnapshot({ ...place, daemon: this.#mustDaemon(), mount: this.#mount, bytes: record.bytes });
  }

  /** @returns the folder for pods */
  async mount(): Promise<string> {
    const { files, record } = this.#options;
    // ext4 leaves a last block group out that would be too small for its own tables.
    const isSmall = (await files.fileSystemBytes()) + GROUP_BYTES_MIN < record.bytes;
    return this.#mount.mount(isSmall);
  }

  /** Fails all writes, now and later. */
  fail(failure: Failure): void {
    if (this.#ended.signal.aborted) return;
    this.#failure = failure;
    void this.#daemon?.kill();
    this.#ended.abort(new Error(failure.why));
    this.#options.onFailure();
  }

  /** Unmounts, and ends the daemon. @returns whether all fresh copies are identical */
  async close(): Promise<'clean' | 'unclean'> {
    const { context, volume } = this.#options;
    const isClean = await this.#stopInOrder().catch(() => false);
    this.#ended.abort(new Error('the volume is closed'));
    await this.#daemon?.kill();
    await this.#record.settled();
    await this.#image?.close();
    await deleteHandover(context.runDir, volume);
    await clearDaemonFolder(this.#dir);
    return isClean && this.#failure === undefined ? 'clean' : 'unclean';
  }

  async #stopInOrder(): Promise<boolean> {
    if (this.#failure !== undefined || this.#daemon === undefined) return false;
    await this.#mount.unmount();
    this.#isStopping = true;
    if (!(await this.#daemon.stop())) return false;
    await Promise.all([this.#behind.flush(), this.#options.files.sync()]);
    return true;
  }

  async #startDaemon(): Promise<void> {
    const { context, volume, files, record, identity } = this.#options;
    // A plug may have left it.
    await rm(files.snapshot, { force: true });
    await mkdir(this.#dir, { recursive: true });
    await writeFile(daemonFiles(this.#dir).disk, '');
    await saveHandover(context.runDir, volume, { identity, record, place: files.place });
    await this.#offerLeg();
    const options = { ...this.#daemonOptions(), image: files.image, launcher: context.launcher };
    this.#watch(await StorageDaemon.start({ ...options, role: 'writer' }));
    this.#ended.signal.throwIfAborted();
  }

  #daemonOptions(): { readonly dir: string; readonly onReadError: (range: Range) => void } {
    return { dir: this.#dir, onReadError: readMender(this, this.#options.tell) };
  }

  #watch(daemon: StorageDaemon): void {
    this.#daemon = daemon;
    void daemon.trouble.then((failure) => this.#isStopping || this.fail(failure));
  }

  /** Lets the daemon connect once. The leg flushes our image too: QEMU would flush one disk after the other. */
  async #offerLeg(): Promise<void> {
    const others = this.#behind;
    const image = (this.#image = await open(this.#options.files.image, 'r'));
    const flushOwn = async (): Promise<void> =>
      image.datasync().catch((error: unknown) => {
        this.fail({ why: `the disk of this board fails: ${errorText(error)}`, isDisk: true });
        throw error;
      });
    const leg: ReadableLeg = {
      read: async (offset, length) => others.read(offset, length),
      write: async (offset, data) => others.write(offset, data),
      flush: async () => void (await Promise.all([others.flush(), flushOwn()])),
    };
    const server = createServer((socket) => {
      server.close();
      socket.on('error', () => undefined);
      void serveLeg(socket, this.#options.record.bytes, leg).catch(() => socket.destroy());
    });
    const [path, { signal }] = [daemonFiles(this.#dir).leg, this.#ended];
    await rm(path, { force: true });
    await once(server.listen({ path, signal }), 'listening', { signal });
  }

  #mustDaemon(): StorageDaemon {
    if (this.#daemon === undefined) throw new Error('the volume is not open yet');
    return this.#daemon;
  }

  #othersFresh(): readonly string[] {
    return boardsWith(this.#options.record, 'fresh').filter((board) => board !== this.identity.board);
  }
}
