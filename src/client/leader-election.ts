import type { Lease } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause, untilStepMs } from '../process/pause.ts';
import type { ApiClient, ObjectKey } from './api-client.ts';
import { claimed, mayTake, observe, released, type Observed } from './leader-record.ts';
import { LeadGate } from './leading-client.ts';
import { leases } from './resources.ts';

/** How a candidate competes for a lease. */
export interface LeaderElectionOptions {
  readonly client: ApiClient;
  /** The Lease that the candidates share, as `{ namespace: 'kube-system', name: 'kube-scheduler' }`. */
  readonly lease: ObjectKey;
  /** Unique per process start: a restarted process must not take its predecessor's lease for its own. */
  readonly identity: string;
  /**
   * How identities of earlier starts of this process begin, which end before it starts. If one of them holds the lease at
   * the first look, its time is not waited for: a board that comes back from a pulled plug goes on at once.
   */
  readonly predecessors?: string;
  readonly clock: Clock;
  readonly log: Log;
  /** Others take over after not having seen a renewal for this long; LEASE_DURATION_MS unless set. */
  readonly leaseDurationMs?: number;
  /** The leader stops itself after not having renewed for this long; must be less than leaseDurationMs. */
  readonly renewDeadlineMs?: number;
  /** Between tries. */
  readonly retryPeriodMs?: number;
  /**
   * Whether `lead` makes all its writes through the gate that it is given. Such a leader is not ended for being late: its
   * writes wait until the lease is renewed, and it keeps its caches.
   */
  readonly isGated?: boolean;
  /** Whether the holder of that identity is known to live. Such a holder gets PATIENCE_MS to renew. Never throws. */
  readonly lives?: (identity: string) => Promise<boolean>;
  readonly random?: () => number;
  /** Told of each new holder, `''` when there is none. */
  readonly onHolder?: (identity: string) => void;
  /** Told when this candidate begins to lead, and when it has ended. */
  readonly onLeading?: (isLeading: boolean) => void;
}

/**
 * Upstream has 15 s, 10 s and 2 s. Ours are shorter so that the controllers move within 10 s of a pulled plug. That is as
 * safe on slow boards, since safety rests only on the deadline (counted from before the renewal was sent) being shorter than
 * the duration (counted from after it was seen): a slow card makes a leader resign, never two leaders. What bounds them
 * from below: two tries of 2 s must fit the deadline, and a change of the store's leader takes about 1.5 s. The period
 * stays at upstream's 2 s.
 */
const LEASE_DURATION_MS = 8000;
const RENEW_DEADLINE_MS = 5000;
const RETRY_PERIOD_MS = 2000;
/** After a renewal that failed. */
const RENEW_RETRY_MS = 300;
/**
 * Least time for one request; it gets half of what is left until the deadline, if that is more. While the store has no leader
 * requests hang, and one that is sent a moment after there is a new one is answered at once: so no try may take all.
 */
const TRY_MIN_MS = 1000;
/**
 * A leader that lost its lease for being late, with nobody else to take it, asks for twice the time, up to this many times
 * as much: on a board that is starved for a while each loss costs it all caches anew, which makes it later still.
 */
const SLOWNESS_MAX = 8;
/** How many tries in a row must take less than a quarter of the usual deadline before the usual times hold again. */
const QUICK_MIN = 5;
/** Least time that a holder gets who is late but lives. */
const PATIENCE_MS = 45_000;
/** Most time that a gated leader waits for a renewal before it ends. */
const GATED_MS = 120_000;
/** Upstream's JitterFactor. */
const JITTER = 1.2;

/**
 * Competes for the lease until aborted, and runs `lead` while holding it; `lead`'s signal is aborted when the lease is
 * lost, and the next try starts only when `lead` has settled. Releases the lease on the way out.
 *
 * As everywhere, a write that is on its way when the lease is lost may still land: `lead` relies on resourceVersions.
 *
 * @throws what `lead` throws, or an Error when it returns unasked
 */
export async function runLeaderElection(
  options: LeaderElectionOptions,
  lead: (signal: AbortSignal, gate: LeadGate) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const candidate = new Candidate(options);
  while (!signal.aborted) {
    if (!(await candidate.acquire(signal))) return;
    options.log.info('became leader', { lease: options.lease.name, identity: options.identity });
    const stop = new AbortController();
    const leading = AbortSignal.any([signal, stop.signal]);
    options.onLeading?.(true);
    // Settled from the start: what it throws while a renewal is under way must not end the process.
    const gate = new LeadGate();
    const led = Promise.allSettled([lead(leading, gate).finally(() => stop.abort())]);
    await candidate.renewUntilLost(gate, leading);
    const asked = signal.aborted || !leading.aborted;
    stop.abort();
    gate.end();
    const [result] = await led;
    options.onLeading?.(false);
    await candidate.release();
    if (result.status === 'rejected' && !isAbort(result.reason, leading)) throw result.reason;
    if (!asked) throw new Error(`leading ${options.lease.name} ended unasked`);
    if (!signal.aborted) options.log.warn('lost the lead', { lease: options.lease.name });
  }
}

function isAbort(error: unknown, signal: AbortSignal): boolean {
  return error === signal.reason || (error instanceof Error && error.name === 'AbortError');
}

class Candidate {
  readonly #options: LeaderElectionOptions;
  readonly #durationMs: number;
  readonly #deadlineMs: number;
  /** Until when the lease is ours for certain. */
  #untilMs = 0;
  #lease: Lease | undefined;
  #observed: Observed | undefined;
  #hasLooked = false;
  /** Who held the lease at the first look, if that was an earlier start of this process. */
  #predecessor: string | undefined;
  /** How many times longer than usual all is meant to last. */
  #slowness = 1;
  #quickTries = 0;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
    this.#durationMs = options.leaseDurationMs ?? LEASE_DURATION_MS;
    this.#deadlineMs = options.renewDeadlineMs ?? RENEW_DEADLINE_MS;
    if (this.#deadlineMs >= this.#durationMs) throw new Error('renewDeadlineMs must be less than leaseDurationMs');
  }

  /** Settles true when the lease is held, false when aborted. */
  async acquire(signal: AbortSignal): Promise<boolean> {
    const { clock, random = Math.random, retryPeriodMs = RETRY_PERIOD_MS } = this.#options;
    while (!signal.aborted) {
      if (await this.#tryWithin((this.#deadlineMs * this.#slowness) / 2, signal)) return true;
      const holder = this.#observed?.holder ?? '';
      if (holder !== '' && holder !== this.#options.identity) this.#slowness = 1; // the other had better do it
      await pause(clock, retryPeriodMs * (1 + JITTER * random()), signal);
    }
    return false;
  }

  /** Renews every retry period; settles when that failed for too long, when another took the lease, or when aborted. */
  async renewUntilLost(gate: LeadGate, signal: AbortSignal): Promise<void> {
    const { clock, identity, isGated = false, log, lease, retryPeriodMs = RETRY_PERIOD_MS } = this.#options;
    const transitions = this.#lease?.spec?.leaseTransitions;
    let renewed = true;
    while (!signal.aborted) {
      // In step with this process's other Leases: their renewals then share one round of Raft.
      const pauseMs = renewed ? untilStepMs(clock, retryPeriodMs) : RENEW_RETRY_MS;
      const untilPauseMs = gate.isOpen ? Math.max(0, this.#untilMs - clock.monotonicMs()) : pauseMs;
      await pause(clock, Math.min(pauseMs, untilPauseMs), signal);
      const leftMs = this.#untilMs - clock.monotonicMs();
      if (signal.aborted) return;
      if (leftMs <= 0 && gate.isOpen) {
        this.#slowness = Math.min(2 * this.#slowness, SLOWNESS_MAX);
        this.#quickTries = 0;
        if (!isGated) return;
        gate.close();
        log.info('the lease is not renewed in time: writes wait', { lease: lease.name });
      }
      if (-leftMs >= GATED_MS) return;
      const lateMs = (this.#deadlineMs * this.#slowness) / 2;
      renewed = await this.#tryWithin(leftMs > 0 ? Math.min(leftMs, Math.max(leftMs / 2, TRY_MIN_MS)) : lateMs, signal);
      if (!renewed && this.#observed !== undefined && this.#observed.holder !== identity) return;
      // Another has led in between: the caches may not show its writes yet.
      if (renewed && this.#lease?.spec?.leaseTransitions !== transitions) return;
      if (renewed) gate.open();
    }
  }

  /** Gives a held lease back, so that the next leader need not wait for it to run out. */
  async release(): Promise<void> {
    const { client, identity, clock, log } = this.#options;
    const lease = this.#lease;
    if (lease?.spec?.holderIdentity !== identity) return;
    const spec = released(lease.spec, clock.nowMs());
    try {
      const signal = AbortSignal.timeout(this.#deadlineMs);
      this.#lease = await client.update(leases, { ...lease, spec }, { signal });
    } catch (error) {
      this.#lease = undefined;
      log.warn('could not release the lease', { lease: this.#options.lease.name, error });
    }
  }

  /** One try that is given up after `ms`, so that an answer that comes late cannot start a leader who is late already. */
  async #tryWithin(ms: number, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    const validMs = this.#deadlineMs * this.#slowness;
    const deadline = new AbortController();
    const either = AbortSignal.any([signal, deadline.signal]);
    const timer = clock.sleepMs(ms, either).then(
      () => deadline.abort(),
      () => undefined,
    );
    const taken = await this.#tryOnce(either);
    const isLate = deadline.signal.aborted;
    deadline.abort();
    await timer;
    if (!taken || isLate) return false;
    // Counted from before the request was sent: the others saw the renewal later than that.
    this.#untilMs = startMs + validMs;
    this.#quickTries = clock.monotonicMs() - startMs < this.#deadlineMs / 4 ? this.#quickTries + 1 : 0;
    if (this.#quickTries >= QUICK_MIN) this.#slowness = 1;
    return true;
  }

  /** Whether the lease is ours now. */
  async #tryOnce(signal: AbortSignal): Promise<boolean> {
    const { log, lease: key } = this.#options;
    try {
      // The holder writes straight over what it wrote last, one request per renewal.
      if (this.#isHolder() && (await this.#writeUnlessChanged(signal))) return true;
      this.#saw(await this.#read(signal));
      if (!this.#hasLooked) this.#predecessor = this.#findPredecessor();
      this.#hasLooked = true;
      if (!(await this.#mayTake())) return false;
      return await this.#writeUnlessChanged(signal);
    } catch (error) {
      this.#lease = undefined;
      if (!signal.aborted) log.warn('could not get or renew the lease', { lease: key.name, error });
      return false;
    }
  }

  async #mayTake(): Promise<boolean> {
    const { identity, clock, lives } = this.#options;
    const observed = this.#observed;
    if (observed === undefined) return true;
    const nowMs = clock.monotonicMs();
    if (!mayTake(observed, identity, nowMs, this.#predecessor)) return false;
    const isLate = !['', identity, this.#predecessor].includes(observed.holder);
    return !(isLate && nowMs - observed.atMs < PATIENCE_MS && (await lives?.(observed.holder)) === true);
  }

  #findPredecessor(): string | undefined {
    const { predecessors } = this.#options;
    const holder = this.#observed?.holder;
    return predecessors !== undefined && holder?.startsWith(predecessors) === true ? holder : undefined;
  }

  #isHolder(): boolean {
    const { identity } = this.#options;
    return this.#observed?.holder === identity && this.#lease?.spec?.holderIdentity === identity;
  }

  /** False when the Lease is not as it was last seen: another's write, or an own one whose answer was lost. */
  async #writeUnlessChanged(signal: AbortSignal): Promise<boolean> {
    try {
      this.#saw(await this.#write(signal));
      return true;
    } catch (error) {
      if (!isReason(error, 'Conflict') && !isReason(error, 'AlreadyExists')) throw error;
      this.#lease = undefined;
      this.#observed = undefined;
      return false;
    }
  }

  async #read(signal: AbortSignal): Promise<Lease | undefined> {
    const { client, lease, identity } = this.#options;
    const holder = this.#observed?.holder;
    // While another renews, what the API server saw last will do: seen late, a renewal counts from later, and who writes
    // over what is gone gets a conflict.
    const isWaiting = holder !== undefined && holder !== '' && holder !== identity;
    try {
      const options = { signal, ...(isWaiting ? { resourceVersion: '0' as const } : {}) };
      return await client.get(leases, lease.namespace, lease.name, options);
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    }
  }

  async #write(signal: AbortSignal): Promise<Lease> {
    const { client, identity, clock, lease: key } = this.#options;
    const spec = claimed(this.#lease?.spec, identity, this.#durationMs * this.#slowness, clock.nowMs());
    if (this.#lease !== undefined) return client.update(leases, { ...this.#lease, spec }, { signal });
    const metadata = { namespace: key.namespace, name: key.name };
    return client.create(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec }, { signal });
  }

  #saw(lease: Lease | undefined): void {
    const before = this.#observed;
    this.#lease = lease;
    this.#observed =
      lease === undefined ? undefined : observe(before, lease, this.#options.clock.monotonicMs(), this.#durationMs);
    if (before?.holder !== this.#observed?.holder) this.#options.onHolder?.(this.#observed?.holder ?? '');
  }
}
