import { errorText } from '../api/error-text.ts';
import type { MirrorWriter } from '../api/mirror-record.ts';
import type { CompareOptions } from './compare.ts';
import type { MirrorContext } from './mirror-context.ts';
import type { ReadableLeg } from './nbd-leg.ts';
import { PeerCopy } from './peer-copy.ts';
import { PeerLink } from './peer-link.ts';
import { resync } from './resync.ts';
import type { SessionRecord } from './session-record.ts';

interface OtherCopiesOptions {
  readonly context: MirrorContext;
  readonly volume: string;
  readonly identity: MirrorWriter;
  readonly record: SessionRecord;
  /** The writer's own copy. */
  readonly own: Omit<CompareOptions, 'link'>;
  /** Aborted when the writer has failed or is closed; that closes all links. */
  readonly ended: AbortSignal;
}

/** A writer's copies on other boards: it links them, sends them each write, and repairs them. */
export class OtherCopies implements ReadableLeg {
  readonly #options: OtherCopiesOptions;
  /** Has every copy that the record may call fresh, before the first write. */
  readonly #peers = new Map<string, PeerCopy>();
  /** With the board of each. */
  readonly #links = new Map<PeerLink, string>();

  constructor(options: OtherCopiesOptions) {
    this.#options = options;
    options.ended.addEventListener('abort', () => this.#links.keys().forEach((link) => link.close()));
  }

  /** Links a fresh copy, or has it marked stale. @param before the session that it must have been closed in */
  async linkFresh(board: string, before: string): Promise<void> {
    const peer = this.#peer(board);
    peer.base = before;
    const link = await this.#link(board).catch(async (error: Error) => this.#markStale(board, error));
    if (link === undefined) return;
    peer.require(link);
    if (link.session === before) await this.#noteFresh(peer, link).catch(async (error: Error) => peer.drop(error));
    else await peer.drop(new Error('its copy is not the one that was closed'));
  }

  /** Links a copy without the API. @returns the function that makes it identical to ours, and required */
  async linkResumed(board: string): Promise<() => Promise<void>> {
    const { identity, own } = this.#options;
    const link = await this.#link(board, { resumes: identity.resumes ?? 0 }).catch((error: unknown) => {
      throw new Error(`${board}: ${errorText(error)}`, { cause: error });
    });
    return async () => {
      const peer = this.#peer(board);
      await resync({ ...own, link, peer });
      peer.base = link.session;
    };
  }

  /** Puts the session into the notes of the copies that writes wait for. */
  async noteSession(): Promise<void> {
    for (const [board, { link }] of this.pairs()) await this.#noteFresh(this.#peer(board), link);
  }

  /** Our copy with each one that writes wait for, by its board. */
  pairs(): ReadonlyMap<string, CompareOptions> {
    const linked = [...this.#links].filter(([link, board]) => this.#peers.get(board)?.isLinkedBy(link) === true);
    return new Map(linked.map(([link, board]) => [board, { ...this.#options.own, link }]));
  }

  /** Whether writes wait for the copy on this board. */
  requires(board: string): boolean {
    return this.#peers.get(board)?.isRequired === true;
  }

  /** Fills or repairs a copy, and has it count as fresh. One at a time for each. @returns bytes sent */
  async repair(board: string): Promise<number> {
    const [{ record, own }, peer] = [this.#options, this.#peer(board)];
    if (peer.isRequired) throw new Error(`the copy on ${board} is in use`);
    await record.swap(record.marking(board, 'partial'));
    const link = await this.#link(board);
    try {
      const sent = await resync({ ...own, link, peer });
      await this.#noteFresh(peer, link);
      await record.swap((seen) => (peer.isLinkedBy(link) ? record.marking(board, 'fresh')(seen) : 'it was lost again'));
      return sent;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  async read(offset: number, length: number): Promise<Buffer> {
    const [pair] = this.pairs().values();
    if (pair === undefined) throw new Error('no other copy is fresh');
    return pair.link.read(offset, length);
  }

  write(offset: number, data: Buffer): Promise<void> {
    return this.#onAll((peer) => peer.write(offset, data));
  }

  flush(): Promise<void> {
    return this.#onAll((peer) => peer.flush());
  }

  /** Most volumes have one other copy, and each promise here adds to the time of every fsync. */
  #onAll(work: (peer: PeerCopy) => Promise<void>): Promise<void> {
    const begun: Promise<void>[] = [];
    for (const peer of this.#peers.values()) begun.push(work(peer));
    return begun.length === 1 && begun[0] !== undefined ? begun[0] : Promise.all(begun).then(() => undefined);
  }

  #peer(board: string): PeerCopy {
    const peer = this.#peers.get(board) ?? new PeerCopy(this.#options.own.bytes, (why) => this.#markStale(board, why));
    this.#peers.set(board, peer);
    return peer;
  }

  async #link(board: string, more: { readonly resumes?: number } = {}): Promise<PeerLink> {
    const { context, volume, identity, own, ended } = this.#options;
    const link = await PeerLink.open(context, board, { volume, session: identity.session, bytes: own.bytes, ...more });
    this.#links.set(link, board);
    void link.ended.then(() => this.#links.delete(link));
    if (ended.aborted) link.close();
    return link;
  }

  async #noteFresh(peer: PeerCopy, link: PeerLink): Promise<void> {
    // The epoch is that of a moment at which writes wait for the copy.
    if (!peer.isLinkedBy(link)) throw new Error('it was lost again');
    await link.noteFresh(this.#options.record.now.epoch);
    peer.base = this.#options.identity.session;
  }

  /** Settles only when the record and our note say that the copy is stale. Otherwise the writer fails. */
  async #markStale(board: string, why: Error): Promise<void> {
    const { context, volume, record, ended } = this.#options;
    ended.throwIfAborted();
    context.log.warn('a copy is lost', { volume, board, why: why.message });
    await record.insist(record.marking(board, 'stale'), `${board} is lost`);
  }
}
