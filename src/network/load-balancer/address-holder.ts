import { isIpv4 } from '../../api/address.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import type { NetLinks } from '../../host/net-links.ts';
import { pause } from '../../process/pause.ts';
import { announceAddress } from '../announce-address.ts';

/** `hold`: this board answers for the address. `yield`: another one is to, and this one stays until it does. */
export type Claim = 'hold' | 'yield';

export interface AddressHolderOptions {
  readonly device: string;
  readonly links: NetLinks;
  /** Asked before each announcement. */
  readonly mayAnnounce?: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly log: Log;
}

/** The kernel takes the address from an agent that hangs or has ended; longer than a restart takes. */
const VALID_SECONDS = 30;
const RENEW_MS = 10_000;
const LOOK_MS = 1000;
const REMOVE_MS = 2000;

interface Held {
  readonly claim: Claim;
  readonly stop: AbortController;
  readonly done: Promise<void>;
}

/** Has addresses on this board's interface, each for as long as it is claimed. */
export class AddressHolder {
  readonly #options: AddressHolderOptions;
  readonly #held = new Map<string, Held>();

  constructor(options: AddressHolderOptions) {
    this.#options = options;
  }

  /** Addresses on this board now. */
  get addresses(): readonly string[] {
    return [...this.#held.keys()];
  }

  /** Takes what is claimed to be held, leaves what another takes, and drops at once what nobody claims. */
  async claim(claims: ReadonlyMap<string, Claim>, signal: AbortSignal): Promise<void> {
    for (const [address, held] of this.#held) {
      if (claims.get(address) === held.claim) continue;
      held.stop.abort();
      await held.done;
      if (claims.has(address)) continue;
      this.#held.delete(address);
      await this.#remove(address);
    }
    for (const [address, claim] of claims) {
      const before = this.#held.get(address);
      if (before?.claim === claim || (claim === 'yield' && before === undefined)) continue;
      this.#start(address, claim, signal);
    }
  }

  /** Takes over addresses that an earlier process has left on the interface, until the board that they belong to has them. */
  async adopt(addresses: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { device, links } = this.#options;
    const link = (await links.links(signal)).find(({ name }) => name === device);
    for (const { address, prefixLength } of link?.addresses ?? [])
      if (prefixLength === 32 && addresses.has(address)) this.#start(address, 'yield', signal);
  }

  /** Settles when nothing of it runs any more. The addresses stay for a while: the agent may be back in a moment. */
  async ended(): Promise<void> {
    await Promise.all(Array.from(this.#held.values(), async ({ done }) => done));
  }

  #start(address: string, claim: Claim, signal: AbortSignal): void {
    const stop = new AbortController();
    const own = AbortSignal.any([signal, stop.signal]);
    const done = (claim === 'hold' ? this.#hold(address, own) : this.#yield(address, own)).catch((error: unknown) => {
      if (!own.aborted) this.#options.log.error('cannot answer for an address', { address, error });
    });
    this.#held.set(address, { claim, stop, done });
  }

  async #hold(address: string, signal: AbortSignal): Promise<void> {
    const { device, clock, log, mayAnnounce } = this.#options;
    const links: Pick<NetLinks, 'announce'> = {
      announce: async (...args) => {
        if ((await mayAnnounce?.(signal)) !== false) await this.#options.links.announce(...args);
      },
    };
    log.info('answering for an address', { address, device });
    await this.#put(address, signal);
    const announcing = announceAddress({ address, device, links, clock, log }, signal);
    while (!signal.aborted) {
      await pause(clock, RENEW_MS, signal);
      if (!signal.aborted) await this.#put(address, signal);
    }
    await announcing;
  }

  /** Not announced, so that the network turns to whoever announces it now. */
  async #yield(address: string, signal: AbortSignal): Promise<void> {
    const { device, links, clock, log } = this.#options;
    for (let i = 0; !signal.aborted; i += 1) {
      // The kernel drops another's answer for an IPv6 address that it has itself.
      if (!isIpv4(address)) await this.#remove(address);
      else if (i % (RENEW_MS / LOOK_MS) === 0) await this.#put(address, signal);
      const mac = await links.whoHas(address, device, signal);
      if (signal.aborted) return;
      if (mac !== undefined) {
        log.info('another board answers for an address', { address, mac });
        this.#held.delete(address);
        return this.#remove(address);
      }
      if (!isIpv4(address)) await this.#put(address, signal);
      await pause(clock, LOOK_MS, signal);
    }
  }

  /** A failure, as of a cable that is out, is tried again with the next renewal. */
  async #put(address: string, signal: AbortSignal): Promise<void> {
    const { device, links, log } = this.#options;
    await links.putAddress(address, device, VALID_SECONDS, signal).catch((error: unknown) => {
      if (!signal.aborted) log.warn('cannot put an address on the interface', { address, device, error });
    });
  }

  /** Not abortable: it is what an abort asks for. */
  async #remove(address: string): Promise<void> {
    const { device, links, log } = this.#options;
    await links
      .removeAddress(address, device, AbortSignal.timeout(REMOVE_MS))
      .catch((error: unknown) => log.warn('cannot remove an address', { address, device, error }));
  }
}
