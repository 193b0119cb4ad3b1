import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { askedNames, encodeNames, encodeOneShotAnswer } from '../dns/packet.ts';

export interface MulticastNamesOptions {
  /** This board's address on the home's network. */
  readonly address: string;
  readonly clock: Clock;
  readonly log: Log;
}

const GROUP = '224.0.0.251';
const PORT = 5353;
/** RFC 6762 section 10: of names of hosts. */
const TTL_SECONDS = 120;
const AGAIN_MS = 1000;
/** Section 6: within a second, one answer is for all who ask. */
const REST_MS = 1000;

/** Tells the home where names under `.local` are, by multicast DNS (RFC 6762), beside other programs that do so. */
export class MulticastNames {
  readonly #options: MulticastNamesOptions;
  #names: ReadonlyMap<string, string> = new Map();
  #socket: Socket | undefined;
  /** When each name was told last. */
  readonly #told = new Map<string, number>();

  constructor(options: MulticastNamesOptions) {
    this.#options = options;
  }

  /** Addresses by name from now on. What is new is told unasked, twice since messages get lost; what is gone, too. */
  async set(names: ReadonlyMap<string, string>, signal: AbortSignal): Promise<void> {
    const before = this.#names;
    this.#names = names;
    this.#told.clear();
    const gone = [...before].filter(([name]) => !names.has(name));
    const fresh = [...names].filter(([name, address]) => before.get(name) !== address);
    if (gone.length > 0) this.#send(encodeNames(gone, 0));
    if (fresh.length === 0) return;
    this.#send(encodeNames(fresh, TTL_SECONDS));
    await pause(this.#options.clock, AGAIN_MS, signal);
    const still = fresh.filter(([name, address]) => this.#names.get(name) === address);
    if (still.length > 0) this.#send(encodeNames(still, TTL_SECONDS));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { address, clock, log } = this.#options;
    const socket = createSocket({ type: 'udp4', reuseAddr: true });
    socket.on('error', (error) => log.warn('names of Services are not told to the home', { error }));
    socket.on('message', (message, sender) => {
      const asked = new Set(askedNames(message));
      if (sender.port !== PORT) return this.#answerOneShot(message, asked, sender);
      const nowMs = clock.monotonicMs();
      const isDue = (name: string): boolean => nowMs - (this.#told.get(name) ?? -REST_MS) >= REST_MS;
      const known = [...this.#names].filter(([name]) => asked.has(name) && isDue(name));
      for (const [name] of known) this.#told.set(name, nowMs);
      if (known.length > 0) this.#send(encodeNames(known, TTL_SECONDS));
    });
    socket.bind(PORT, () => {
      try {
        socket.addMembership(GROUP, address);
        socket.setMulticastInterface(address);
        this.#socket = socket;
        if (this.#names.size > 0) this.#send(encodeNames([...this.#names], TTL_SECONDS));
      } catch (error) {
        log.warn('names of Services are not told to the home', { error });
      }
    });
    await untilAborted(signal);
    this.#socket = undefined;
    socket.close();
  }

  #answerOneShot(query: Buffer, asked: ReadonlySet<string>, { address, port }: RemoteInfo): void {
    if (port === 0 || ![...asked].some((name) => this.#names.has(name))) return;
    try {
      this.#socket?.send(encodeOneShotAnswer(query, this.#names), port, address, () => undefined);
    } catch {
      // A question that can be read but not written again gets no answer.
    }
  }

  #send(message: Buffer): void {
    this.#socket?.send(message, PORT, GROUP, () => undefined); // lost like any other message
  }
}
