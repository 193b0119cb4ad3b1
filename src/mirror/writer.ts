import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { boardsWith, type CopyState, type MirrorRecord, type MirrorWriter } from '../api/mirror-record.ts';
import { mark, type SeenRecord, type Verdict, writerNote } from '../api/mirror-rules.ts';
import { pause } from '../process/pause.ts';
import { Turns } from '../process/turns.ts';
import type { CompareOptions } from './compare.ts';
import { readMender } from './comparisons.ts';
import type { CopyFiles } from './copy-files.ts';
import type { MirrorContext, Tell } from './mirror-context.ts';
import { type ReadableLeg, serveLeg } from './nbd-leg.ts';
import { PeerCopy } from './peer-copy.ts';
import { PeerLink } from './peer-link.ts';
import { type RecordStore, Refusal } from './record-store.ts';
import { resync } from './resync.ts';
import { type Snapshot, takeSnapshot } from './snapshot.ts';
import { daemonFiles, StorageDaemon } from './storage-daemon.ts';
import { clearDaemonFolder, VolumeMount } from './volume-mount.ts';

/** What a writer works with. */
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

/** Writes wait so long for the API's word on a lost peer. Then they fail, since a process that waits for them cannot be killed. */
const STALL_MS = 60_000;
const RETRY_MS = 500;
const GROUP_BYTES_MIN = 8 * 2 ** 20;

/** A volume that is open on this board: one session, one storage daemon, one mount. */
export class Writer {
  readonly identity: MirrorWriter;
  readonly #options: WriterOptions;
  readonly #dir: string;
  readonly #mount: VolumeMount;
  /** Has every copy that the record may call fresh, from start() on. */
  readonly #peers = new Map<string, PeerCopy>();
  /** With the board of each. */
  readonly #links = new Map<PeerLink, string>();
  readonly #swaps = new Turns();
  readonly #ended = new AbortController();
  #record: MirrorRecord;
  #daemon: StorageDaemon | undefined;
  #failure: Failure | undefined;
  #isStopping = false;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.identity = options.identity;
    this.#record = options.record;
    this.#dir = join(options.context.runDir, 'daemons', options.identity.session);
    this.#mount = new VolumeMount(this.#dir, options.context.log);
  }

  /** Set once nothing can be written any more. */
  get failure(): Failure | undefined {
    return this.#failure;
  }

  /** Links the fresh copies or has them marked stale, then starts the daemon. @param before the session of our old note */
  async start(before: string): Promise<void> {
    const { files, record } = this.#options;
    await files.writeNote(writerNote(record, this.identity.session));
    await Promise.all(this.#othersFresh().map(async (board) => this.#linkFresh(board, before)));
    await this.#startDaemon();
  }

  /**
   * In place of start(), without the API. Nobody can be marked stale, so all copies must agree, and are made identical before the
   * first write. They stay whole meanwhile: they differ only in writes that were never flushed.
   */
  async resume(): Promise<void> {
    const { resumes = 0 } = this.identity;
    const link = async (board: string): Promise<readonly [string, PeerLink]> => [
      board,
      await this.#link(board, { resumes }).catch((error: unknown) => {
        throw new Error(`${board}: ${errorText(error)}`, { cause: error });
      }),
    ];
    const links = await Promise.all(this.#othersFresh().map(link));
    await this.#startDaemon();
    for (const [board, linked] of links) {
      const peer = this.#peer(board);
      await resync({ ...this.#pair(linked), peer });
      peer.base = linked.session;
    }
    this.#ended.signal.throwIfAborted();
  }

  /** Puts a resumed session into the record, and into the notes of the other copies. @throws Refusal, StatusError */
  async adopt(): Promise<void> {
    if (this.#record.writer?.session === this.identity.session) return;
    await this.amend((record) => record);
    for (const [board, { link }] of this.pairs()) await this.#noteFresh(this.#peer(board), link);
  }

  /** Changes fields of the record that no rule reads. @throws Refusal, StatusError */
  async amend(change: (record: MirrorRecord) => MirrorRecord): Promise<void> {
    await this.#swap((seen) => this.#marking(this.identity.board, 'fresh')({ ...seen, record: change(seen.record) }));
  }

  /** Our copy with each one that writes wait for, by its board. */
  pairs(): ReadonlyMap<string, CompareOptions> {
    const linked = [...this.#links].filter(([link, board]) => this.#peers.get(board)?.isLinkedBy(link) === true);
    return new Map(linked.map(([link, board]) => [board, this.#pair(link)]));
  }

  /** One at a time, of a mounted volume. */
  async snapshot(): Promise<Snapshot> {
    const { context, volume, files, record } = this.#options;
    const place = { dir: join(context.runDir, 'daemons', `snapshot-${volume}`), file: files.snapshot };
    return takeSnapshot({ ...place, daemon: this.#mustDaemon(), mount: this.#mount, bytes: record.bytes });
  }

  async #startDaemon(): Promise<void> {
    const { files, record } = this.#options;
    // A plug may have left it.
    await rm(files.snapshot, { force: true });
    const { leg, disk } = daemonFiles(this.#dir);
    await mkdir(this.#dir, { recursive: true });
    await writeFile(disk, '');
    const server = createServer((socket) => {
      server.close();
      void serveLeg(
        socket.on('error', () => undefined),
        record.bytes,
        this.#leg,
      ).catch(() => socket.destroy());
    });
    await once(server.listen(leg), 'listening');
    const options = { dir: this.#dir, image: files.image, onReadError: readMender(this, this.#options.tell) };
    this.#daemon = await StorageDaemon.start({ ...options, role: 'writer' }).finally(() => server.close());
    void this.#daemon.trouble.then((failure) => this.#isStopping || this.fail(failure));
    this.#ended.signal.throwIfAborted();
  }

  /** @returns the folder for pods */
  async mount(): Promise<string> {
    const { files, record, tell } = this.#options;
    const onFailure = ({ message }: Error): void => tell('Warning', 'FileSystemResizeFailed', message);
    // ext4 leaves a last block group out that would be too small for its own tables.
    const isSmall = (await files.fileSystemBytes()) + GROUP_BYTES_MIN < record.bytes;
    return this.#mount.mount(isSmall ? { onFailure } : undefined);
  }

  /** Whether writes wait for the copy on this board. */
  requires(board: string): boolean {
    return this.#peers.get(board)?.isRequired === true;
  }

  /** Fills or repairs another board's copy, and has it count as fresh. One at a time for each. @returns bytes sent */
  async repair(board: string): Promise<number> {
    const peer = this.#peer(board);
    if (peer.isRequired || this.#daemon === undefined) throw new Error(`the copy on ${board} is in use`);
    await this.#swap(this.#marking(board, 'partial'));
    const link = await this.#link(board);
    try {
      const sent = await resync({ ...this.#pair(link), peer });
      await this.#noteFresh(peer, link);
      await this.#swap((seen) => (peer.isLinkedBy(link) ? this.#marking(board, 'fresh')(seen) : 'it was lost again'));
      return sent;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  /** Fails all writes, now and later. */
  fail(failure: Failure): void {
    if (this.#ended.signal.aborted) return;
    this.#failure = failure;
    this.#ended.abort(new Error(failure.why));
    void this.#daemon?.kill();
    for (const link of this.#links.keys()) link.close();
    this.#options.onFailure();
  }

  /** Unmounts, and ends the daemon. @returns whether all fresh copies are identical */
  async close(): Promise<'clean' | 'unclean'> {
    const isClean = await this.#stopInOrder().catch(() => false);
    this.#ended.abort(new Error('the volume is closed'));
    await this.#daemon?.kill();
    for (const link of this.#links.keys()) link.close();
    // A swap under way may still write our note.
    await this.#swaps.run('', async () => clearDaemonFolder(this.#dir));
    return isClean && this.#failure === undefined ? 'clean' : 'unclean';
  }

  async #stopInOrder(): Promise<boolean> {
    if (this.#failure !== undefined || this.#daemon === undefined) return false;
    await this.#mount.unmount();
    this.#isStopping = true;
    if (!(await this.#daemon.stop())) return false;
    await Promise.all([this.#leg.flush(), this.#options.files.sync()]);
    return true;
  }

  readonly #leg: ReadableLeg = {
    read: async (offset, length) => {
      const [pair] = this.pairs().values();
      if (pair === undefined) throw new Error('no other copy is fresh');
      return pair.link.read(offset, length);
    },
    write: async (offset, data) =>
      void (await Promise.all(this.#peers.values().map((peer) => peer.write(offset, data)))),
    flush: async () => void (await Promise.all(this.#peers.values().map((peer) => peer.flush()))),
  };

  #pair(link: PeerLink): CompareOptions {
    const { files, record } = this.#options;
    const [{ bytes }, daemon] = [record, this.#mustDaemon()];
    return { link, files, bytes, connect: () => daemon.connect(bytes), quiet: async (work) => this.#mount.quiet(work) };
  }

  #mustDaemon(): StorageDaemon {
    if (this.#daemon === undefined) throw new Error('the volume is not open yet');
    return this.#daemon;
  }

  #othersFresh(): readonly string[] {
    return boardsWith(this.#options.record, 'fresh').filter((board) => board !== this.identity.board);
  }

  #peer(board: string): PeerCopy {
    const peer =
      this.#peers.get(board) ?? new PeerCopy(this.#options.record.bytes, (why) => this.#markStale(board, why));
    this.#peers.set(board, peer);
    return peer;
  }

  async #link(board: string, more: { readonly resumes?: number } = {}): Promise<PeerLink> {
    const { context, volume, record } = this.#options;
    const request = { volume, session: this.identity.session, bytes: record.bytes, ...more };
    const link = await PeerLink.open(context, board, request);
    this.#links.set(link, board);
    void link.ended.then(() => this.#links.delete(link));
    if (this.#ended.signal.aborted) link.close();
    return link;
  }

  async #linkFresh(board: string, before: string): Promise<void> {
    const peer = this.#peer(board);
    peer.base = before;
    const link = await this.#link(board).catch(async (error: Error) => this.#markStale(board, error));
    if (link === undefined) return;
    peer.require(link);
    if (link.session === before) await this.#noteFresh(peer, link).catch(async (error: Error) => peer.drop(error));
    else await peer.drop(new Error('its copy is not the one that was closed'));
  }

  async #noteFresh(peer: PeerCopy, link: PeerLink): Promise<void> {
    // The epoch is that of a moment at which writes wait for the copy.
    if (!peer.isLinkedBy(link)) throw new Error('it was lost again');
    await link.noteFresh(this.#record.epoch);
    peer.base = this.identity.session;
  }

  /** Settles only when the record and our note say that the copy is stale. Otherwise the writer fails. */
  async #markStale(board: string, why: Error): Promise<void> {
    const { clock, log } = this.#options.context;
    const { signal } = this.#ended;
    signal.throwIfAborted();
    log.warn('a copy is lost', { volume: this.#options.volume, board, why: why.message });
    for (const endMs = clock.monotonicMs() + STALL_MS; ; await pause(clock, RETRY_MS, signal)) {
      signal.throwIfAborted();
      try {
        return await this.#swap(this.#marking(board, 'stale'));
      } catch (error) {
        if (error instanceof Refusal) this.fail({ why: error.message, isDisk: false });
        if (clock.monotonicMs() >= endMs)
          this.fail({ why: `${board} is lost, and the cluster cannot be told: ${errorText(error)}`, isDisk: false });
      }
    }
  }

  #marking(board: string, state: CopyState): (seen: SeenRecord) => Verdict {
    return (seen) => mark(seen, this.identity, board, state);
  }

  async #swap(rule: (seen: SeenRecord) => Verdict): Promise<void> {
    const { store, files } = this.#options;
    await this.#swaps.run('', async () => {
      this.#ended.signal.throwIfAborted();
      this.#record = await store.swap(rule);
      await files.writeNote(writerNote(this.#record, this.identity.session));
    });
  }
}
