import { pause } from '../../../src/host/environment.ts';
import { GrpcError } from '../../../src/wire/grpc/grpc-error.ts';
import type { Message } from '../../../src/raft/message.ts';
import { fromWire, peerMessages, toWire } from '../../../src/store/peer/peer-api.ts';
import type { Link } from '../../../src/store/peer/peer-link.ts';
import { receiveMessages } from '../../../src/store/peer/peer-service.ts';
import type { LinkTarget } from '../../../src/store/peer/peers.ts';
import type { Member } from '../../../src/store/member.ts';
import type { Life, Timeline } from './timeline.ts';

/** How bad the network is. */
export interface NetworkManners {
  readonly lossOneIn: number;
  readonly repeatOneIn: number;
  /** A message takes up to so long; those sent later may come first. */
  readonly delayMsMax: number;
}

/** No faults but distance. */
export const HEALTHY_NETWORK: NetworkManners = { lossOneIn: Infinity, repeatOneIn: Infinity, delayMsMax: 2 };

/** One end: a process at an address, while it runs. */
export interface Station {
  readonly url: string;
  readonly life: Life | undefined;
  readonly member: Member | undefined;
}

/** How long a call waits for an answer that does not come. */
const CALL_TIMEOUT_MS = 3000;

/** The ways between members: messages are lost, late, out of order, twice, cut off in one direction or both. */
export class SimNetwork {
  manners: NetworkManners;
  readonly #timeline: Timeline;
  readonly #stations: ReadonlyMap<string, Station>;
  readonly #onSend: (message: Message) => void;
  /** `from to`. */
  #cut: ReadonlySet<string> = new Set();
  readonly #links = new Set<{
    readonly from: string;
    readonly life: Life;
    readonly target: LinkTarget;
    isClosed: boolean;
  }>();

  constructor(timeline: Timeline, stations: ReadonlyMap<string, Station>, onSend: (message: Message) => void) {
    this.#timeline = timeline;
    this.#stations = stations;
    this.#onSend = onSend;
    this.manners = HEALTHY_NETWORK;
  }

  /** Cuts these ways, each `from to`, and no others. */
  cut(ways: Iterable<string>): void {
    this.#cut = new Set(ways);
  }

  /** A process has ended and the kernel closes its connections: the others see it, soon. */
  connectionsClose(url: string): void {
    for (const { target, life, isClosed } of this.#links) {
      if (target.url !== url || isClosed || life.isOver) continue;
      this.#timeline.after(this.#delayMs(), () => target.onLost(), life);
    }
  }

  /** The way from one life of a process to a member. */
  openLink(from: string, life: Life, target: LinkTarget): Link {
    const { url, clusterId } = target;
    const link = { from, life, target, isClosed: false };
    this.#links.add(link);
    life.onEnd(() => this.#links.delete(link));
    return {
      url,
      keepOpen: () => undefined,
      send: (messages) => {
        for (const message of messages) this.#onSend(message);
        const bytes = peerMessages.encode({ clusterId, messages: messages.map(toWire) });
        if (this.#isLost(from, url)) {
          if (this.#timeline.random.oneIn(2)) this.#timeline.after(1, () => target.onUnreachable(), life);
          return;
        }
        const copies = this.#timeline.random.oneIn(this.manners.repeatOneIn) ? 2 : 1;
        for (let copy = 0; copy < copies; copy += 1)
          this.#arrive(from, url, (member) => void receiveMessages(member, peerMessages.decode(bytes)));
      },
      sendSnapshot: async (message, state) => {
        this.#onSend(message);
        const chunks: Buffer[] = [];
        const environment = this.#timeline.environmentOf(life);
        for (const chunk of state) {
          chunks.push(Buffer.from(chunk));
          await pause(environment, 1);
        }
        const [wire] = peerMessages.decode(peerMessages.encode({ clusterId, messages: [toWire(message)] })).messages;
        const sent = wire === undefined ? undefined : fromWire(wire);
        if (sent !== undefined)
          await this.#call(link, CALL_TIMEOUT_MS, (member) => member.receiveSnapshot(sent, chunks));
      },
      askLeader: (request, timeoutMs) => {
        const full = { renewLease: undefined, leaseRemaining: undefined, changeMembers: undefined, ...request };
        return this.#call(link, timeoutMs, async (member) => ({
          time: 0,
          memberId: 0n,
          ...(await member.answerAsLeader(full)),
        }));
      },
      askInfo: (timeoutMs) => this.#call(link, timeoutMs, async (member) => member.info),
      close: () => {
        link.isClosed = true;
        this.#links.delete(link);
      },
    };
  }

  #call<T>(
    { from, life, target: { url } }: { readonly from: string; readonly life: Life; readonly target: LinkTarget },
    timeoutMs: number,
    ask: (member: Member) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const timeout = new GrpcError('DEADLINE_EXCEEDED', 'context deadline exceeded');
      this.#timeline.after(timeoutMs, () => reject(timeout), life);
      if (this.#isLost(from, url)) return;
      const answer = (run: () => void): void => {
        if (!this.#isLost(url, from)) this.#timeline.after(this.#delayMs(), run, life);
      };
      this.#arrive(from, url, (member) => {
        ask(member).then(
          (value) => answer(() => resolve(value)),
          (error: Error) => answer(() => reject(error)),
        );
      });
    });
  }

  #arrive(from: string, url: string, run: (member: Member) => void): void {
    const knock = (): void => {
      const station = this.#stations.get(url);
      if (station?.life === undefined || station.member === undefined || this.#cut.has(`${from} ${url}`)) return;
      const { life, member } = station;
      if (life.frozenUntilMs > this.#timeline.nowMs)
        this.#timeline.after(life.frozenUntilMs - this.#timeline.nowMs, knock);
      else run(member);
    };
    this.#timeline.after(this.#delayMs(), knock);
  }

  #isLost(from: string, to: string): boolean {
    return this.#cut.has(`${from} ${to}`) || this.#timeline.random.oneIn(this.manners.lossOneIn);
  }

  #delayMs(): number {
    return this.#timeline.random.below(10 * this.manners.delayMsMax + 1) / 10;
  }
}
