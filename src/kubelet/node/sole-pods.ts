import type { Pod } from '../../api/objects.ts';
import {
  GIVEN_UP,
  isFencedByMirrors,
  isOnOneBoard,
  isSole,
  SOLE_PODS_END_WITHIN,
  UNLESS_VOUCHED,
  WITNESSES,
  type Witnesses,
} from '../../api/sole-pod.ts';
import { isReason, StatusError } from '../../api/status.ts';
import { rfc3339Micro } from '../../api/time.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { claimedVolumes } from '../../client/claimed-volumes.ts';
import { pods } from '../../client/resources.ts';
import type { RestartTimer } from '../../host/restart-timer.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pauseInStep } from '../../process/pause.ts';
import { Turns } from '../../process/turns.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { describePod, podName, podNamespace, podUid } from '../pod-identity.ts';
import type { PodEnd } from '../pod-worker.ts';
import { FenceTimer, TIMER_SECONDS } from './fence-timer.ts';
import { gatherVouches } from './gather-vouches.ts';
import type { NodeLease } from './node-lease.ts';
import type { SolePodRecords } from './sole-pod-records.ts';

interface SolePodsOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly timer: RestartTimer;
  readonly records: SolePodRecords;
  /** Absent: only the API keeps sole pods running. */
  readonly witnesses?: Witnesses | undefined;
  /** Seconds within which hardware restarts a board whose systemd hangs; 0 when nothing does, and then nothing here is done. */
  readonly watchdogSeconds: number;
  /** Settles when the API has listed the pods of this board. */
  readonly podsKnown: (signal: AbortSignal) => Promise<unknown>;
  readonly lease: () => Pick<NodeLease, 'renewed'>;
  readonly kubelet: () => {
    podByUid(uid: string): Pod | undefined;
    evict(pod: Pod, end: PodEnd): void;
    isGone(uid: string): boolean;
  };
}

/** A newer timer takes the place of one of this age. */
const REARM_MS = 12_000;
/** Age of the timer at which pods end without the cluster: they have the time until the restart to do so. */
const ALONE_MS = 50_000;
/** Pods get 5 of the 15 s until the restart. A slow board needs the rest to stop the sandbox and the timer. */
const GRACE_SECONDS = 5;
/** Timers that an earlier process has left may be those of release 0.2. */
const INHERITED_TIMER_SECONDS = 180;
/** Time for the restart itself, and for a timer that is late. */
const SLACK_SECONDS = 5;
const TRY_MS = 6_000;
const LOOK_MS = 1_000;
/** How long, after the first list of pods, those that ran before may take to be found. */
const SETTLE_MS = 10_000;
const CONFLICTS_MAX = 4;

const HELD_SINCE = 'bramble/held-since';

/**
 * Sees to it that pods which must never run twice end when another board may start them, whatever hangs, and run on while none
 * can (controller/README.md, "Never twice").
 */
export class SolePods {
  readonly #options: SolePodsOptions;
  readonly #fence: FenceTimer;
  /** Uids of pods whose containers may be running. Invariant: while there is one, a timer is set. */
  readonly #mayRun = new Set<string>();
  /** Those of them that this process lets start, and those that it is ending. */
  readonly #states = new Map<string, 'runs' | 'ending'>();
  /** Uids of pods that can run nowhere else. */
  readonly #pinned = new Set<string>();
  /** Witnesses by uid. Invariant: a pod's annotation in the API names the same. */
  readonly #witnessed = new Map<string, readonly string[]>();
  /** Timers and records change one after the other. */
  readonly #turns = new Turns();
  #loaded: Promise<void> | undefined;
  /** Whether a timer of an earlier process may be in force. */
  #isInherited = true;
  /** Whether containers of an earlier process may run that this one has not found yet. */
  #isUnsettled = false;
  /** Whether a renewal of the Lease, rather than vouches, has followed the timer in force. */
  #isLeased = false;

  constructor(options: SolePodsOptions) {
    this.#options = options;
    this.#fence = new FenceTimer(options.timer, options.clock);
  }

  /** What the board's Lease promises, and which pods of other boards it has given up. */
  leaseAnnotations(): Readonly<Record<string, string | undefined>> {
    const { watchdogSeconds, witnesses } = this.#options;
    const seconds = (this.#isInherited ? INHERITED_TIMER_SECONDS : TIMER_SECONDS) + watchdogSeconds + SLACK_SECONDS;
    const promise = `${seconds}${witnesses === undefined ? '' : UNLESS_VOUCHED}`;
    return {
      [SOLE_PODS_END_WITHIN]: watchdogSeconds > 0 ? promise : undefined,
      [GIVEN_UP]: witnesses?.givenUp().join(),
    };
  }

  /** Settles when the pod may be started. @throws when it may not, now */
  async hold(pod: Pod, signal: AbortSignal): Promise<void> {
    const { client, witnesses, watchdogSeconds, log } = this.#options;
    const uid = podUid(pod);
    if (watchdogSeconds <= 0 || !isSole(pod) || this.#pinned.has(uid)) return;
    await this.#load();
    const isAway = witnesses?.isApiAway() === true;
    if (!this.#states.has(uid)) {
      if (this.#isUnsettled) this.#mayRun.add(uid);
      const volumes = this.#witnessed.has(uid) ? [] : await claimedVolumes(client, pod, signal);
      if (volumes.some(isOnOneBoard) || isFencedByMirrors(pod, volumes)) {
        this.#pinned.add(uid);
        this.#mayRun.delete(uid);
        return;
      }
      await this.#inTurn(async () => this.#admit(pod, isAway, signal));
    } else if (!isAway && this.#hasOtherWitnesses(uid))
      await this.#inTurn(async () => this.#register(pod, signal)).catch((error: unknown) =>
        log.warn('cannot name the witnesses of a pod', { pod: describePod(pod), error }),
      );
    if (this.#states.get(uid) !== 'runs' || this.#fence.ageMs >= ALONE_MS) throw lost();
  }

  /** Nothing of the pod runs or will. To be awaited before the API hears of that: no later boot may start the pod. */
  async letGo(uid: string): Promise<void> {
    if (this.#options.watchdogSeconds <= 0) return;
    await this.#load();
    if (this.#mayRun.has(uid) || this.#witnessed.has(uid)) await this.#inTurn(async () => this.#forget(uid));
  }

  /** Watches over the pods that are held until aborted; they and their timer go on. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, podsKnown, watchdogSeconds } = this.#options;
    if (watchdogSeconds <= 0) return untilAborted(signal);
    await this.#load();
    let isSettled = false;
    const settled = podsKnown(signal)
      .then(async () => clock.sleepMs(SETTLE_MS, signal))
      .then(
        () => (isSettled = true),
        () => undefined,
      );
    while (!signal.aborted) {
      await pauseInStep(clock, LOOK_MS, signal);
      if (signal.aborted) break;
      this.#endWhenAlone();
      await this.#inTurn(async () => this.#look(isSettled, signal)).catch((error: unknown) => {
        if (!signal.aborted) log.warn('the timer that restarts the board cannot be renewed', { error });
      });
    }
    await settled;
  }

  async #load(): Promise<void> {
    this.#loaded ??= (async () => {
      for (const [uid, names] of await this.#options.records.read()) this.#witnessed.set(uid, names);
      // Timers end with a boot, as containers do: without one, no sole pod runs.
      this.#isUnsettled = this.#isInherited = await this.#fence.inherit(REARM_MS);
      if (this.#isUnsettled) for (const uid of this.#witnessed.keys()) this.#mayRun.add(uid);
    })();
    return this.#loaded;
  }

  async #admit(pod: Pod, isAway: boolean, signal: AbortSignal): Promise<void> {
    const uid = podUid(pod);
    const isStart = !this.#mayRun.has(uid);
    if (isAway) await this.#renewByVouches([...this.#mayRun, uid], isStart, signal);
    else await this.#register(pod, signal);
    this.#mayRun.add(uid);
    if (!this.#states.has(uid)) this.#states.set(uid, 'runs');
  }

  /** Gets the API's leave to run the pod, and names its witnesses there and then on the disk. */
  async #register(pod: Pod, signal: AbortSignal): Promise<void> {
    const { records, witnesses, log } = this.#options;
    const uid = podUid(pod);
    if (!this.#isLeased || this.#fence.ageMs >= REARM_MS) await this.#renewByLease(signal);
    const names = witnesses?.names();
    const isNew = names?.join() !== this.#witnessed.get(uid)?.join();
    if (isNew) await this.#unwitness(uid);
    // Not for long: this turn holds up the renewal of the timer.
    await this.#annotate(pod, names, AbortSignal.any([signal, AbortSignal.timeout(2 * TRY_MS)]));
    if (!isNew || names === undefined) return;
    // Noted first: a write that fails may have left the file, and it must be removed with the pod.
    this.#witnessed.set(uid, names);
    await records
      .put(uid, names)
      .catch((error: unknown) => log.warn('a pod will not start without the API', { pod: describePod(pod), error }));
  }

  /** Makes a new version of the pod, so that a controller that took it for dead by an older one cannot delete it. */
  async #annotate(pod: Pod, names: readonly string[] | undefined, signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#options;
    const key = { namespace: podNamespace(pod), name: podName(pod) };
    const annotations = { [HELD_SINCE]: rfc3339Micro(clock.nowMs()), [WITNESSES]: names?.join() ?? null };
    for (let tries = 1; ; tries += 1) {
      // With a version, a patch that was given up cannot land after a later one and bring other witnesses back.
      const { resourceVersion, deletionTimestamp } =
        (await client.get(pods, key.namespace, key.name, { signal })).metadata ?? {};
      if (deletionTimestamp !== undefined) throw new StatusError('Conflict', 'the pod is being deleted');
      const body = { metadata: { uid: podUid(pod), resourceVersion, annotations } };
      try {
        await client.patch(pods, key, { type: 'merge', body }, { subresource: 'status', signal });
        return;
      } catch (error) {
        if (!isReason(error, 'Conflict') || tries >= CONFLICTS_MAX) throw error;
      }
    }
  }

  /** Whether boards have come or gone since the pod's witnesses were named. */
  #hasOtherWitnesses(uid: string): boolean {
    return this.#options.witnesses?.names().join() !== this.#witnessed.get(uid)?.join();
  }

  async #look(isSettled: boolean, signal: AbortSignal): Promise<void> {
    const { kubelet, witnesses } = this.#options;
    for (const uid of this.#pinned) if (kubelet().isGone(uid)) this.#pinned.delete(uid);
    if (isSettled) {
      this.#isUnsettled = false;
      for (const uid of new Set([...this.#mayRun, ...this.#witnessed.keys()]))
        if (kubelet().isGone(uid)) await this.#forget(uid);
    }
    if (this.#mayRun.size === 0) {
      if (this.#isUnsettled || !this.#fence.isSet) return;
      await this.#fence.disarm();
      this.#isInherited = false;
    } else if (this.#fence.ageMs >= REARM_MS && this.#fence.ageMs < ALONE_MS) {
      const byLease = async (): Promise<void> => this.#renewByLease(signal);
      const byVouches = async (): Promise<void> => this.#renewByVouches([...this.#mayRun], false, signal);
      await (witnesses?.isApiAway() === true ? byVouches().catch(byLease) : byLease().catch(byVouches));
    }
  }

  #endWhenAlone(): void {
    const { log, kubelet } = this.#options;
    if (this.#fence.ageMs < ALONE_MS) return;
    for (const uid of this.#mayRun) {
      const pod = kubelet().podByUid(uid);
      if (this.#states.get(uid) === 'ending' || pod === undefined) continue;
      log.warn('the cluster is out of reach: a pod ends that may start elsewhere', { pod: describePod(pod) });
      this.#states.set(uid, 'ending');
      kubelet().evict(pod, ALONE);
    }
  }

  async #renewByLease(signal: AbortSignal): Promise<void> {
    await this.#fence.renew(async (limit) => this.#options.lease().renewed(limit), this.#tryMs(), signal);
    this.#isLeased = true;
    this.#isInherited = false;
  }

  async #renewByVouches(uids: readonly string[], isStart: boolean, signal: AbortSignal): Promise<void> {
    const { witnesses, clock } = this.#options;
    if (witnesses === undefined || !uids.every((uid) => this.#witnessed.has(uid))) throw lost();
    const round = {
      witnesses,
      clock,
      isStart,
      pods: new Map([...this.#witnessed].filter(([uid]) => uids.includes(uid))),
    };
    const limitMs = this.#tryMs();
    this.#isLeased = false;
    await this.#fence.renew(async (limit) => gatherVouches(round, limit), limitMs, signal);
    this.#isInherited = false;
  }

  /** Time for one try. @throws when pods that may run are past their time: no later word saves them */
  #tryMs(): number {
    const leftMs = this.#mayRun.size > 0 ? ALONE_MS - this.#fence.ageMs : TRY_MS;
    if (leftMs <= 0) throw lost();
    return Math.min(TRY_MS, leftMs);
  }

  async #forget(uid: string): Promise<void> {
    await this.#unwitness(uid);
    this.#mayRun.delete(uid);
    this.#states.delete(uid);
  }

  async #unwitness(uid: string): Promise<void> {
    if (this.#witnessed.has(uid)) await this.#options.records.remove(uid);
    this.#witnessed.delete(uid);
  }

  async #inTurn(work: () => Promise<void>): Promise<void> {
    return this.#turns.run('', work);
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
