import type { Lease } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient, ObjectKey } from '../client/api-client.ts';
import { claimed, mayTake, observe, released, type Observed } from '../client/leader-record.ts';
import { leases } from '../client/resources.ts';
import { systemClock, type Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { createNetLinks, type NetLinks } from '../host/net-links.ts';
import { Hesitation } from '../process/hesitation.ts';
import { pause, pauseInStep } from '../process/pause.ts';
import { announceAddress } from './announce-address.ts';
import { ApiProbe, type ServedProbe } from './api-probe.ts';

export interface FloatingAddressOptions {
  /** Client of the API server on this board: a board that cannot write by it must not hold the address. */
  readonly client: ApiClient;
  readonly address: string;
  /** Interface that gets the address. */
  readonly device: string;
  /** Unique per process start. */
  readonly identity: string;
  /** Whether no other board could hold the address: then it stays, however slow the API is. False unless set. */
  readonly isAlone?: () => Promise<boolean>;
  /** Port of the API at the address; 6443 unless set. */
  readonly port?: number;
  readonly log: Log;
  readonly clock?: Clock;
  readonly links?: NetLinks;
  /** What finds out whether somebody serves at the address, and tells at once of a server that is gone; ApiProbe unless set. */
  readonly openProbe?: (onLost: () => void) => ServedProbe;
}

const LEASE: ObjectKey = { namespace: 'kube-system', name: 'bramble-api-address' };
const PORT = 6443;

/**
 * The Lease decides only who may take the address. Whether it must move is decided by looking at it: when nobody serves there,
 * the others take the Lease before its time. So the Lease is long, and a holder that is slow keeps the address. Two holders for
 * a moment do no harm: all API servers are equal, and the last announcement wins.
 */
const LEASE_MS = 75_000;
const RENEW_MS = 2000;
/** Without a renewal for this long, another board may have the address: the holder stops announcing it, and listens. */
const DOUBT_MS = 5000;
/** Without a renewal for this long, the holder's API server is of no use, and the address is left to the others. */
const RENEW_DEADLINE_MS = 60_000;
const RENEW_RETRY_MS = 300;
/** The kernel takes the address from a holder that hangs. Long enough for a starved board to start a program. */
const VALID_SECONDS = 40;
/** How often the address is put anew. Not at each renewal: starting a program costs a process at rest more than all else. */
const PUT_AGAIN_MS = 10_000;
/** A new holder gets this time to put the address on its interface; twice as much after each move that failed. */
const NEW_HOLDER = { firstMs: 4000, maxMs: 32_000, calmMs: 120_000 } as const;
/** Putting or removing the address. */
const LINK_MS = 15_000;

/** Between two looks, and after one that failed. */
const LOOK_MS = 500;
const LOOK_AGAIN_MS = 50;
/** A kernel takes a connection at once, however busy its server is: this is for slow radio. */
const LOOK_TIMEOUT_MS = 200;
/**
 * A look that ends this long after its limit tells of this board, too busy to hear the answer, not of the holder. Such looks
 * alone never take the address from a holder that renews: boards under load would take it from each other.
 */
const LOOK_LATE_MS = 100;
/** Late looks are enough against a holder that has not renewed for this long. */
const UNRENEWED_MS = 8000;
/** Looks in a row that must fail: one lost packet is no pulled plug. */
const LOOKS_FAILED_MIN = 3;
/**
 * For one request. A candidate's are short: while the store has no leader they hang, and the next one, sent a moment
 * after there is one, is answered at once.
 */
const REQUEST_MS = 2000;
const READ_MS = 400;
const TAKE_MS = 700;
/**
 * Rounds without the Lease that are no more than a store without a leader; with each two beyond, the candidate's requests
 * may take twice the time: on a slow board no write at all would be done in time.
 */
const ROUNDS_PATIENT = 4;
const SLOWNESS_MAX = 8;

/**
 * Has the floating API address on this board whenever this board holds the Lease for it, until aborted. From a pulled
 * plug of the holder to the address answering elsewhere: up to 1.2 s of looks, and one write, for which the store may
 * need a new leader at the same time.
 */
export async function runFloatingAddress(options: FloatingAddressOptions, signal: AbortSignal): Promise<void> {
  const claim = new AddressClaim(options);
  await claim.drop(); // of a process before us that was killed
  while (!signal.aborted) {
    if (await claim.wait(signal)) await claim.hold(signal);
  }
}

class AddressClaim {
  readonly #options: FloatingAddressOptions;
  readonly #clock: Clock;
  readonly #links: NetLinks;
  readonly #probe: ServedProbe;
  /** Aborted to look before it is time. */
  #hurry = new AbortController();
  #lease: Lease | undefined;
  #observed: Observed | undefined;
  #looksFailed = 0;
  /** When the last write that took or renewed the Lease was sent. */
  #renewedMs = 0;
  /** Never rejects. The address is not removed while it is being put. */
  #putting: Promise<unknown> = Promise.resolve();
  readonly #moves: Hesitation;
  /** Until when a new holder that has not been seen to serve yet keeps the Lease. */
  #graceUntilMs = 0;

  constructor(options: FloatingAddressOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#moves = new Hesitation(this.#clock, NEW_HOLDER);
    this.#links = options.links ?? createNetLinks();
    const onLost = (): void => this.#hurry.abort();
    const { address, port = PORT } = options;
    this.#probe = options.openProbe?.(onLost) ?? new ApiProbe({ address, port, onLost });
  }

  /** Settles true when this board has the Lease, false when aborted. */
  async wait(signal: AbortSignal): Promise<boolean> {
    this.#looksFailed = 0;
    try {
      return await this.#waitLooking(signal);
    } finally {
      this.#probe.drop();
    }
  }

  async #waitLooking(signal: AbortSignal): Promise<boolean> {
    let rounds = 0;
    while (!signal.aborted) {
      this.#hurry = new AbortController();
      // As long as the address is served, who holds the Lease does not matter: nobody is asked.
      let isKnown = false;
      rounds = this.#looksFailed === 0 ? 0 : rounds + 1;
      const slowness = Math.min(2 ** Math.floor(Math.max(0, rounds - ROUNDS_PATIENT) / 2), SLOWNESS_MAX);
      if (this.#looksFailed === 0) await this.#look();
      else [isKnown] = await Promise.all([this.#read(READ_MS * slowness, signal), this.#look()]);
      // What was seen last will do: if somebody wrote since, the write is a conflict.
      const canWrite = this.#looksFailed > 0 && (isKnown || this.#lease !== undefined);
      const takeMs = TAKE_MS * slowness;
      if (canWrite && this.#mayTake() && (await this.#write(takeMs, signal)) === 'held') return true;
      const either = AbortSignal.any([signal, this.#hurry.signal]);
      if (this.#looksFailed > 0) await pause(this.#clock, LOOK_AGAIN_MS, either);
      else await pauseInStep(this.#clock, LOOK_MS, either);
    }
    return false;
  }

  /** Has the address until the Lease is lost or aborted. */
  async hold(signal: AbortSignal): Promise<void> {
    const { address, device, log } = this.#options;
    const stop = new AbortController();
    const holding = AbortSignal.any([signal, stop.signal]);
    const takenMs = this.#clock.monotonicMs();
    try {
      await this.#links.putAddress(address, device, VALID_SECONDS, holding);
      log.info('holding the API address', { address, device, tookMs: this.#clock.monotonicMs() - takenMs });
      this.#renewedMs = takenMs;
      await Promise.race([this.#renew(holding), this.#keepPut(holding)]);
    } catch (error) {
      if (!signal.aborted) log.error('cannot hold the API address', { address, device, error });
    }
    stop.abort();
    await this.#putting;
    await this.drop();
    await this.#release();
    if (!signal.aborted) log.warn('gave the API address up', { address });
  }

  /** Takes the address off this board. Not abortable: it is what an abort asks for. */
  async drop(): Promise<void> {
    const { address, device, log } = this.#options;
    const limit = AbortSignal.timeout(LINK_MS);
    await this.#links
      .removeAddress(address, device, limit)
      .catch((error: unknown) => log.warn('cannot remove the API address', { address, device, error }));
  }

  #mayTake(): boolean {
    const { identity, log } = this.#options;
    if (this.#observed === undefined) return true; // there is no Lease
    if (mayTake(this.#observed, identity, this.#clock.monotonicMs())) return true;
    const nowMs = this.#clock.monotonicMs();
    const isUnrenewed = nowMs - this.#observed.atMs >= UNRENEWED_MS;
    if (this.#looksFailed < LOOKS_FAILED_MIN - Number(isUnrenewed) || nowMs < this.#graceUntilMs) return false;
    log.info('nobody serves at the API address: taking it', { holder: this.#observed.holder });
    return true;
  }

  async #look(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const isThere = await this.#probe.isServed(LOOK_TIMEOUT_MS);
    const isLate = this.#clock.monotonicMs() - startMs > LOOK_TIMEOUT_MS + LOOK_LATE_MS;
    if (isThere) [this.#looksFailed, this.#graceUntilMs] = [0, 0];
    else if (!isLate || this.#looksFailed < LOOKS_FAILED_MIN - 1) this.#looksFailed += 1;
  }

  /** Looks at the Lease, if there is one. False when the API gave no answer. */
  async #read(limitMs: number, signal: AbortSignal): Promise<boolean> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(limitMs))]);
    try {
      this.#saw(await this.#options.client.get(leases, LEASE.namespace, LEASE.name, { signal: limit }));
    } catch (error) {
      if (!isReason(error, 'NotFound')) return false;
      this.#lease = undefined;
      this.#observed = undefined;
    }
    return true;
  }

  /** Writes this board into the Lease as it was last seen. 'lost': somebody else wrote since. */
  async #write(limitMs: number, signal: AbortSignal): Promise<'held' | 'lost' | 'failed'> {
    const { client, identity, log } = this.#options;
    const limit = AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(limitMs))]);
    const spec = claimed(this.#lease?.spec, identity, LEASE_MS, this.#clock.nowMs());
    try {
      const lease =
        this.#lease === undefined
          ? await client.create(leases, newLease(spec), { signal: limit })
          : await client.update(leases, { ...this.#lease, spec }, { signal: limit });
      this.#saw(lease);
      return 'held';
    } catch (error) {
      if (isReason(error, 'Conflict') || isReason(error, 'AlreadyExists') || isReason(error, 'NotFound')) return 'lost';
      if (!signal.aborted) log.warn('cannot write the lease of the API address', { error });
      return 'failed';
    }
  }

  /** Renews the Lease and announces the address. Settles when another has the Lease, or it was not renewed for too long. */
  async #renew(signal: AbortSignal): Promise<void> {
    const { identity, address, device, log, isAlone } = this.#options;
    const announcement = { address, device, log, links: this.#links, clock: this.#clock };
    let announcing: AbortController | undefined;
    let pauseMs: number = RENEW_MS;
    while (!signal.aborted) {
      if (this.#silentMs() > DOUBT_MS) {
        announcing?.abort();
        announcing = undefined;
      } else if (announcing === undefined) {
        announcing = new AbortController();
        void announceAddress(announcement, AbortSignal.any([signal, announcing.signal]));
      }
      await (pauseMs === RENEW_MS ? pauseInStep : pause)(this.#clock, pauseMs, signal);
      if (signal.aborted || (this.#silentMs() > RENEW_DEADLINE_MS && (await isAlone?.()) !== true)) return;
      const startMs = this.#clock.monotonicMs();
      // The longer no write got through, the more time the next one gets.
      const limitMs = Math.min(Math.max(REQUEST_MS, this.#silentMs() / 2), SLOWNESS_MAX * REQUEST_MS);
      const result = await this.#write(limitMs, signal);
      // A write that was given up may have landed and made this one a conflict: what is there now decides.
      if (result === 'lost') await this.#read(limitMs, signal);
      if (this.#observed !== undefined && this.#observed.holder !== identity) return;
      if (result === 'held') this.#renewedMs = startMs;
      pauseMs = result === 'held' ? RENEW_MS : RENEW_RETRY_MS;
    }
  }

  /** Keeps the kernel from taking the address, whatever the API does. Settles when another board answers for it. */
  async #keepPut(signal: AbortSignal): Promise<void> {
    const { address, device, log } = this.#options;
    while (!signal.aborted) {
      await pause(this.#clock, PUT_AGAIN_MS, signal);
      const isInDoubt = !signal.aborted && this.#silentMs() > DOUBT_MS;
      const other = isInDoubt ? await this.#links.whoHas(address, device, signal).catch(() => undefined) : undefined;
      if (signal.aborted || other !== undefined) return;
      this.#putting = this.#links.putAddress(address, device, VALID_SECONDS, signal).catch((error: unknown) => {
        if (!signal.aborted) log.warn('cannot put the API address anew', { address, device, error });
      });
      await this.#putting;
    }
  }

  #silentMs(): number {
    return this.#clock.monotonicMs() - this.#renewedMs;
  }

  /** Lets others have the Lease at once. */
  async #release(): Promise<void> {
    const { client, identity, log } = this.#options;
    const lease = this.#lease;
    if (lease?.spec?.holderIdentity !== identity) return;
    const spec = released(lease.spec, this.#clock.nowMs());
    try {
      this.#saw(await client.update(leases, { ...lease, spec }, { signal: AbortSignal.timeout(REQUEST_MS) }));
    } catch (error) {
      log.warn('cannot release the lease of the API address: others wait until it runs out', { error });
    }
  }

  #saw(lease: Lease): void {
    const before = this.#observed;
    this.#lease = lease;
    this.#observed = observe(before, lease, this.#clock.monotonicMs(), LEASE_MS);
    // A new holder gets its own chance to be seen.
    const { holder } = this.#observed;
    if (holder === before?.holder || holder === '') return;
    if (before !== undefined) this.#looksFailed = 0;
    // A holder renews only after it has put the address.
    if (lease.spec?.renewTime !== lease.spec?.acquireTime) return;
    this.#moves.acted();
    this.#graceUntilMs = this.#clock.monotonicMs() + this.#moves.ms;
  }
}

function newLease(spec: Lease['spec']): Lease {
  return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { ...LEASE }, spec };
}
