import type { Pod } from '../../api/objects.ts';
import { isOnOneBoard, isSole } from '../../api/sole-pod.ts';
import { StatusError } from '../../api/status.ts';
import { rfc3339Micro } from '../../api/time.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { claimedVolumes } from '../../client/claimed-volumes.ts';
import { pods } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import type { RestartTimer } from '../../host/restart-timer.ts';
import { pause } from '../../process/pause.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { describePod, podName, podNamespace, podUid } from '../pod-identity.ts';
import type { PodEnd } from '../pod-worker.ts';
import type { NodeLease } from './node-lease.ts';

interface SolePodsOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly timer: RestartTimer;
  /** Seconds within which hardware restarts a board whose systemd hangs; 0 when nothing does, and then nothing here is done. */
  readonly watchdogSeconds: number;
  /** Settles when the pods of this board are known. */
  readonly podsKnown: (signal: AbortSignal) => Promise<unknown>;
  readonly lease: () => Pick<NodeLease, 'renewed'>;
  readonly kubelet: () => {
    podByUid(uid: string): Pod | undefined;
    evict(pod: Pod, end: PodEnd): void;
    isGone(uid: string): boolean;
  };
}

/** Age at which a timer restarts the board: from then on, nothing that it was set for runs. */
const TIMER_SECONDS = 180;
/** A newer timer takes its place in time, if the cluster is there. */
const REARM_MS = 20_000;
/** Age of the timer at which pods end without the cluster: they have the time until the restart to do so. */
const ALONE_MS = 145_000;
const GRACE_SECONDS = 20;
/** Time for the restart itself, and for a timer that is late. */
const SLACK_SECONDS = 15;
/** Shorter than what is left of the time for pods to end. */
const TRY_MS = 6_000;
const LOOK_MS = 1_000;
/** How long, after the first list of pods, those that ran before may take to be found. */
const SETTLE_MS = 10_000;

const HELD_SINCE = 'bramble/held-since';

/**
 * Sees to it that pods which must never run twice end when this board has lost the cluster, whatever hangs, so that another
 * board may start them (controller/README.md, "Never twice").
 */
export class SolePods {
  readonly #options: SolePodsOptions;
  /**
   * By uid, pods that may run here: `asked` until the cluster knows of it, `ending` when it is out of reach. Invariant: while
   * one runs, a timer is set that is older than the last renewal of the Lease.
   */
  readonly #held = new Map<string, 'asked' | 'runs' | 'ending'>();
  /** Uids of pods that can run nowhere else. */
  readonly #pinned = new Set<string>();
  /** When the newest timer that a renewal has followed was set, at the earliest; undefined while none is needed. */
  #setMs: number | undefined;
  /** Timers are set and taken away one after the other. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: SolePodsOptions) {
    this.#options = options;
  }

  /** What the Lease promises. */
  get endWithin(): number | undefined {
    const { watchdogSeconds } = this.#options;
    return watchdogSeconds > 0 ? TIMER_SECONDS + watchdogSeconds + SLACK_SECONDS : undefined;
  }

  /** Settles when the pod may be started. @throws when it may not, now */
  async hold(pod: Pod, signal: AbortSignal): Promise<void> {
    const uid = podUid(pod);
    if (this.endWithin === undefined || !isSole(pod) || this.#pinned.has(uid)) return;
    if (this.#held.get(uid) !== 'runs') {
      const { client, clock } = this.#options;
      this.#held.set(uid, this.#held.get(uid) ?? 'asked'); // from here on no timer is taken away
      if ((await claimedVolumes(client, pod, signal)).some(isOnOneBoard)) {
        this.#pinned.add(uid);
        this.#held.delete(uid);
        return;
      }
      await this.#renewTimer(signal);
      // This makes a new version of the pod, so that a controller that took it for dead by an older one cannot delete it.
      const body = { metadata: { uid, annotations: { [HELD_SINCE]: rfc3339Micro(clock.nowMs()) } } };
      const key = { namespace: podNamespace(pod), name: podName(pod) };
      await client.patch(pods, key, { type: 'merge', body }, { subresource: 'status', signal });
      if (this.#held.get(uid) === 'asked') this.#held.set(uid, 'runs');
    }
    if (this.#held.get(uid) !== 'runs' || this.#ageMs() >= ALONE_MS) throw lost();
  }

  /** Watches over the pods that are held until aborted; they and their timer go on. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, kubelet, timer, podsKnown } = this.#options;
    if (this.endWithin === undefined) return untilAborted(signal);
    if ((await timer.armed()).length > 0) this.#setMs = clock.monotonicMs();
    let isSettled = false;
    const settled = podsKnown(signal)
      .then(async () => clock.sleepMs(SETTLE_MS, signal))
      .then(
        () => (isSettled = true),
        () => undefined,
      );
    while (!signal.aborted) {
      await pause(clock, LOOK_MS, signal);
      if (signal.aborted) break;
      for (const uids of [this.#held, this.#pinned])
        for (const uid of uids.keys()) if (kubelet().isGone(uid)) uids.delete(uid);
      try {
        if (this.#held.size > 0) await this.#watch(signal);
        else if (isSettled && this.#setMs !== undefined) await this.#disarm();
      } catch (error) {
        if (!signal.aborted) log.warn('the timer that restarts the board cannot be renewed', { error });
      }
    }
    await settled;
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { log, kubelet } = this.#options;
    if (this.#setMs === undefined) return; // hold() is waiting for the first timer, and the pod with it
    if (this.#ageMs() < ALONE_MS) return this.#renewTimer(signal);
    for (const [uid, state] of this.#held) {
      const pod = kubelet().podByUid(uid);
      if (state === 'ending' || pod === undefined) continue;
      log.warn('the cluster is out of reach: a pod ends that may start elsewhere', { pod: describePod(pod) });
      this.#held.set(uid, 'ending');
      kubelet().evict(pod, ALONE);
    }
  }

  #ageMs(): number {
    return this.#options.clock.monotonicMs() - (this.#setMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Sets a new timer when the last is old, and takes older ones away once the cluster has heard from us. @throws when it has not */
  async #renewTimer(signal: AbortSignal): Promise<void> {
    const { clock, timer, lease } = this.#options;
    return this.#inTurn(async () => {
      if (this.#ageMs() < REARM_MS) return;
      const setMs = clock.monotonicMs();
      const name = await timer.arm(TIMER_SECONDS);
      const limit = new AbortController();
      const either = AbortSignal.any([signal, limit.signal]);
      const late = clock.sleepMs(TRY_MS, either).then(
        () => limit.abort(lost()),
        () => undefined,
      );
      try {
        await lease().renewed(either);
      } catch (error) {
        await timer.disarm([name]);
        throw error;
      } finally {
        limit.abort();
        await late;
      }
      this.#setMs = setMs;
      await timer.disarm((await timer.armed()).filter((one) => one !== name));
    });
  }

  async #disarm(): Promise<void> {
    const { timer } = this.#options;
    return this.#inTurn(async () => {
      if (this.#held.size > 0) return;
      this.#setMs = undefined; // before anything is waited for: who asks now gets a timer of its own
      await timer.disarm(await timer.armed());
    });
  }

  async #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }
}

function lost(): StatusError {
  return new StatusError('ServiceUnavailable', ALONE.message);
}

const ALONE = {
  reason: 'NodeLost',
  message: 'The board has lost the cluster, which may start the pod elsewhere.',
  graceSeconds: GRACE_SECONDS,
  isDisruption: true,
} as const satisfies PodEnd;
