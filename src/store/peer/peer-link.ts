import { GrpcChannel } from '../../wire/grpc/grpc-channel.ts';
import type { ClientTls } from '../../wire/grpc/grpc-connection.ts';
import { fromGrpcError } from '../etcd-api/etcd-error.ts';
import { entriesSize } from '../../raft/entry.ts';
import type { Message } from '../../raft/message.ts';
import { cutByBytes } from '../cut-by-bytes.ts';
import { MessageStream } from './message-stream.ts';
import { PEER, toWire } from './peer-api.ts';
import type { ClusterInfo, LeaderRequest, LeaderResponse } from './peer-api.ts';
import type { Roaming } from './roaming.ts';

/** What a link needs to know. */
export interface PeerLinkOptions {
  readonly url: string;
  readonly clusterId: number;
  readonly tls?: () => ClientTls;
  readonly roaming?: Roaming | undefined;
  /** What was sent last probably did not arrive. */
  readonly onUnreachable: () => void;
  /** A connection that stood was lost: the other process is gone, or the way to it. */
  readonly onLost: () => void;
}

/** Bytes waiting for the connection; Raft sends again what is dropped beyond it. */
const QUEUED_BYTES_MAX = 32 << 20;
/** Bytes that are sent as one: the other side sees nothing before it has all of it, and may take its leader for lost. */
const FRAME_BYTES_MAX = 1 << 20;
/** Between attempts to connect to a member that is away. */
const RETRY_MS = 200;
const CONNECT_TIMEOUT_MS = 2000;

/** The way to one member. */
export interface Link {
  readonly url: string;
  /** Sends at once, or not at all: Raft makes up for what is lost. */
  send(messages: readonly Message[]): void;
  /** Connects if there is no connection: the first message of an election must not be spent on that. */
  keepOpen(): void;
  /** Sends a snapshot with its state; settles when Raft has it there. @throws GrpcError */
  sendSnapshot(message: Message, state: Iterable<Buffer>): Promise<void>;
  /** Asks this member, as the leader. @throws EtcdError, GrpcError */
  askLeader(request: Partial<LeaderRequest>, timeoutMs: number): Promise<LeaderResponse>;
  /** Asks this member who it is and whom it knows. @throws GrpcError */
  askInfo(timeoutMs: number): Promise<ClusterInfo>;
  close(): void;
}

/** A stream of messages that is opened again whenever it was lost, and calls beside it. */
export class PeerLink implements Link {
  readonly url: string;
  readonly #options: PeerLinkOptions;
  /** Calls for snapshots and questions: they take long, and must not hold up a heartbeat. */
  #channel: GrpcChannel;
  /** Where the next connection is tried: `url`, unless the member may have moved. */
  #nextUrl: string;
  #stream: MessageStream | undefined;
  #isClosed = false;
  #retryAtMs = 0;

  constructor(options: PeerLinkOptions) {
    this.url = options.url;
    this.#options = options;
    this.#nextUrl = options.url;
    this.#channel = this.#openChannel(options.url);
  }

  send(messages: readonly Message[]): void {
    const stream = this.#stream;
    if (stream?.isOpen !== true || stream.queuedBytes > QUEUED_BYTES_MAX) {
      this.keepOpen();
      return this.#options.onUnreachable();
    }
    const { clusterId } = this.#options;
    for (const run of cutByBytes(messages, ({ entries }) => entriesSize(entries), FRAME_BYTES_MAX))
      stream.send({ clusterId, messages: run.map(toWire) });
  }

  keepOpen(): void {
    if (this.#stream !== undefined || this.#isClosed || performance.now() < this.#retryAtMs) return;
    const { tls, roaming, onUnreachable, onLost } = this.#options;
    const url = this.#nextUrl;
    let hasStood = false;
    this.#stream = new MessageStream({
      url,
      ...(tls === undefined ? {} : { tls }),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      ...(roaming === undefined ? {} : { accepts: (commonName) => roaming.accepts(url, commonName) }),
      onOpen: () => {
        hasStood = true;
        if (this.#channel.url === url) return;
        this.#channel.close();
        this.#channel = this.#openChannel(url);
      },
      onEnd: () => {
        this.#stream = undefined;
        this.#retryAtMs = performance.now() + RETRY_MS;
        if (this.#isClosed) return;
        onUnreachable();
        if (hasStood) onLost();
        else this.#nextUrl = (url === this.url ? roaming?.elsewhere() : undefined) ?? this.url;
      },
    });
  }

  async sendSnapshot(message: Message, state: Iterable<Buffer>): Promise<void> {
    const call = await this.#channel.bidi(PEER.snapshot);
    const { clusterId } = this.#options;
    const answered = (async () => {
      const answer = await call[Symbol.asyncIterator]().next();
      if (answer.done === true) throw new Error('the snapshot was not taken');
    })();
    // Rejects before it is awaited when the receiver refuses early.
    answered.catch(() => undefined);
    await call.send({ clusterId, message: toWire(message) });
    for (const chunk of state) {
      await call.send({ clusterId, state: chunk });
      await new Promise((resolve) => setImmediate(resolve));
    }
    await call.send({ clusterId, isLast: true });
    call.end();
    await answered;
  }

  async askLeader(request: Partial<LeaderRequest>, timeoutMs: number): Promise<LeaderResponse> {
    return this.#channel.unary(PEER.askLeader, request, { timeoutMs }).catch((error: unknown) => {
      throw fromGrpcError(error);
    });
  }

  async askInfo(timeoutMs: number): Promise<ClusterInfo> {
    return this.#channel.unary(PEER.info, {}, { timeoutMs });
  }

  close(): void {
    this.#isClosed = true;
    this.#channel.close();
    this.#stream?.close();
  }

  #openChannel(url: string): GrpcChannel {
    const { tls } = this.#options;
    return new GrpcChannel({
      url,
      ...(tls === undefined ? {} : { tls }),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      keepaliveMs: 5000,
      keepaliveTimeoutMs: 2000,
    });
  }
}
