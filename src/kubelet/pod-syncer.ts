import { mkdir } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { errorText } from '../api/error-text.ts';
import type { Pod, PodStatus } from '../api/objects.ts';
import { isTerminalPhase } from '../api/pod-facts.ts';
import { AttachLimitError, type MountedVolume } from './volumes/volume-plugin.ts';
import type { StartFailure } from './status/container-statuses.ts';
import { podDir } from './kubelet-paths.ts';
import { killPod } from './kill-pod.ts';
import type { KubeletDeps } from './kubelet-deps.ts';
import type { Refusal } from './pod-admission.ts';
import { describePod, isHostNetwork, isNew, podName, podNamespace, podUid } from './pod-identity.ts';
import { podStatus, terminatedStatus } from './status/pod-status.ts';
import type { StatusFacts } from './status/pod-status.ts';
import { readRuntimePod } from './runtime/read-runtime-pod.ts';
import type { PodIdentity } from './runtime/read-runtime-pod.ts';
import { allocate } from './resize-allocation.ts';
import type { ResizeRefusal } from './resize-allocation.ts';
import { refusedResize, resizeProgress } from './resize-events.ts';
import { planResizes } from './resize-actions.ts';
import { emptyRuntimePod, hasRunning } from './runtime/runtime-pod.ts';
import type { RuntimePod } from './runtime/runtime-pod.ts';
import { StartError } from './container/start-error.ts';
import { syncRuntime } from './sync-runtime.ts';
import type { SyncResult } from './sync-runtime.ts';

/** Where the statuses of pods go, and what was last said. */
export interface StatusSink {
  get(uid: string): PodStatus | undefined;
  set(pod: Pod, status: PodStatus): void;
}

/** Why the kubelet itself ends a pod: the reason and message of its Failed phase. */
export interface Verdict extends Pick<PodStatus, 'reason' | 'message'> {
  /** For the board's sake, not for anything that the pod did. */
  readonly isDisruption?: boolean;
}

/** How a pod is to end. */
export interface Ending {
  readonly verdict?: Verdict;
  /** Grace period in place of the pod's own. */
  readonly graceSeconds?: number;
  /** Settles when something has happened to the pod. @returns the pod as its source has it then */
  changed(signal: AbortSignal): Promise<Pod>;
}

/** How a sync went: whether the pod has ended, and when to look again at the latest. */
export interface SyncOutcome {
  readonly isTerminal: boolean;
  readonly verdict?: Verdict;
  readonly retryMs?: number;
}

/**
 * The three acts of a pod's life: sync while it should run, terminating until nothing of it runs, terminated until
 * nothing of it is left (upstream SyncPod, SyncTerminatingPod, SyncTerminatedPod). Each may be called again.
 */
export class PodSyncer {
  readonly #deps: KubeletDeps;
  readonly #statuses: StatusSink;
  readonly #failures = new Map<string, Map<string, StartFailure>>();
  readonly #pendingResizes = new Map<string, ResizeRefusal>();

  constructor(deps: KubeletDeps, statuses: StatusSink) {
    this.#deps = deps;
    this.#statuses = statuses;
  }

  /** Brings the runtime to the pod's spec and says how it stands. @throws what is to be tried again */
  async sync(pod: Pod, signal: AbortSignal): Promise<SyncOutcome> {
    const kind = isNew(pod) ? 'create' : 'sync';
    return this.#deps.workMetrics.time('kubelet_pod_worker', kind, async () => this.#sync(pod, signal));
  }

  async #sync(given: Pod, signal: AbortSignal): Promise<SyncOutcome> {
    const deps = this.#deps;
    const refusal = isNew(given) ? await deps.refuseByLabels(given, signal) : undefined;
    if (refusal !== undefined) return { isTerminal: true, verdict: this.refuse(given, refusal) };
    const refuse = async (wanted: Pod): Promise<ResizeRefusal | undefined> => deps.refuseResize(wanted, signal);
    const { pod, pending } = await allocate(given, this.#before(given), refuse);
    if (pending !== undefined && !isDeepStrictEqual(pending, this.#pendingResizes.get(podUid(pod))))
      deps.events.emit(given, refusedResize(given, pending));
    if (pending === undefined) this.#pendingResizes.delete(podUid(pod));
    else this.#pendingResizes.set(podUid(pod), pending);
    const runtimePod = await this.#read(pod, signal);
    const status = this.#report(pod, runtimePod, false);
    if (isTerminalPhase(status.phase)) return { isTerminal: true };
    const deadlineMs = deadlineIn(pod, status, deps.clock.nowMs());
    if (deadlineMs !== undefined && deadlineMs <= 0) {
      deps.events.emit(pod, { type: 'Normal', ...DEADLINE_EXCEEDED });
      return { isTerminal: true, verdict: DEADLINE_EXCEEDED };
    }
    const networkError = deps.networkError();
    if (networkError !== undefined && !isHostNetwork(pod)) {
      const message = `network is not ready: ${networkError}`;
      deps.events.emit(pod, { type: 'Warning', reason: 'NetworkNotReady', message });
      throw new Error(message);
    }
    await deps.hold(pod, signal);
    await deps.workMetrics.time('kubelet_cgroup_manager', 'create', async () => deps.cgroups.ensure(pod));
    await mkdir(podDir(deps.paths, podUid(pod)), { recursive: true, mode: 0o750 });
    const volumes = await this.#setupVolumes(pod, signal);
    if (volumes instanceof AttachLimitError) {
      const verdict = this.refuse(pod, { reason: 'VolumeAttachmentLimitExceeded', message: volumes.message });
      return { isTerminal: true, verdict };
    }
    await this.#prepareDevices(pod, signal);
    deps.probes.addPod(pod);
    const result = await syncRuntime(deps, pod, runtimePod, volumes, signal);
    this.#remember(podUid(pod), result);
    const after = this.#report(pod, await this.#read(pod, signal), false);
    if (isTerminalPhase(after.phase)) return { isTerminal: true };
    const retryMs = Math.min(result.retryMs ?? Number.POSITIVE_INFINITY, deadlineMs ?? Number.POSITIVE_INFINITY);
    const isHeldBack = result.error instanceof StartError && result.error.reason === 'ImagePullBackOff';
    if (result.error !== undefined && !isHeldBack) throw result.error;
    return { isTerminal: false, ...(Number.isFinite(retryMs) ? { retryMs } : {}) };
  }

  /** Stops all containers within their grace. @throws when something still runs */
  async syncTerminating(pod: Pod, end: Ending, signal: AbortSignal): Promise<void> {
    const deps = this.#deps;
    const runtimePod = await this.#read(pod, signal);
    this.#report(pod, runtimePod, false, end.verdict);
    deps.probes.stopLivenessAndStartup(podUid(pod));
    const killed = new AbortController();
    const telling = this.#goOnTelling(end, AbortSignal.any([signal, killed.signal]));
    try {
      await killPod(deps, pod, runtimePod, end.graceSeconds, signal);
    } catch (error) {
      signal.throwIfAborted();
      const message = `error killing pod: ${errorText(error)}`;
      deps.events.emit(pod, { type: 'Warning', reason: 'FailedKillPod', message });
      throw error;
    } finally {
      killed.abort();
      await telling;
    }
    deps.probes.removePod(podUid(pod));
    const stopped = await this.#read(pod, signal);
    if (hasRunning(stopped)) throw new Error(`containers of ${describePod(pod)} run after they were stopped`);
    await deps.letGo(podUid(pod));
    // The sandbox's address is gone; the status keeps the one that the pod had.
    this.#report(pod, { ...stopped, ips: this.#ipsBefore(pod, runtimePod) }, true, end.verdict);
  }

  /** Keeps the status true while the pod ends: a container that ends first, or is not ready any more, is to be seen. */
  async #goOnTelling(end: Ending, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const pod = await end.changed(signal);
        const runtimePod = await this.#read(pod, signal);
        signal.throwIfAborted();
        this.#report(pod, { ...runtimePod, ips: this.#ipsBefore(pod, runtimePod) }, false, end.verdict);
      } catch (error) {
        if (!signal.aborted) this.#deps.log.debug('the status of a pod that ends cannot be told', { error });
      }
    }
  }

  /** Gives back volumes and cgroup, of a deleted pod also sandboxes and containers. @throws to be called again */
  async syncTerminated(pod: Pod, signal: AbortSignal): Promise<void> {
    const deps = this.#deps;
    const runtimePod = await this.#read(pod, signal);
    const ips = this.#ipsBefore(pod, runtimePod);
    const status = this.#make(pod, { ...runtimePod, ips }, true, undefined);
    this.#statuses.set(pod, terminatedStatus(status));
    await deps.claimedDevices.release(podUid(pod), signal);
    await deps.volumes.teardownPod(podUid(pod), signal);
    await deps.cgroups.remove(pod);
    if (pod.metadata?.deletionTimestamp !== undefined) await removeFromRuntime(deps, runtimePod, signal);
    this.#failures.delete(podUid(pod));
    this.#pendingResizes.delete(podUid(pod));
  }

  /** Ends what only the runtime still knows of: its pod was deleted while no kubelet ran. */
  async endOrphan(identity: PodIdentity, signal: AbortSignal): Promise<void> {
    const runtimePod = await readRuntimePod(this.#deps.runtime, identity, signal);
    await killPod(this.#deps, undefined, runtimePod, ORPHAN_GRACE_SECONDS, signal);
    await this.#deps.claimedDevices.release(identity.uid, signal);
    await this.#deps.volumes.teardownPod(identity.uid, signal);
    await removeFromRuntime(this.#deps, runtimePod, signal);
  }

  /** The pod must not run here: it fails, and nothing of it starts. @returns why, as its status says it */
  refuse(pod: Pod, verdict: Refusal): Verdict {
    const empty = emptyRuntimePod(podUid(pod), podNamespace(pod), podName(pod));
    this.#deps.events.emit(pod, { type: 'Warning', ...verdict });
    const told = { ...verdict, message: `Pod was rejected: ${verdict.message}` };
    this.#statuses.set(pod, withoutContainers(this.#make(pod, empty, false, told)));
    return told;
  }

  async #read(pod: Pod, signal: AbortSignal): Promise<RuntimePod> {
    const identity = { uid: podUid(pod), namespace: podNamespace(pod), name: podName(pod) };
    return readRuntimePod(this.#deps.runtime, identity, signal);
  }

  #before(pod: Pod): PodStatus {
    return this.#statuses.get(podUid(pod)) ?? pod.status ?? {};
  }

  #ipsBefore(pod: Pod, runtimePod: RuntimePod): readonly string[] {
    if (runtimePod.ips.length > 0) return runtimePod.ips;
    return (this.#before(pod).podIPs ?? []).map(({ ip }) => ip ?? '');
  }

  /** @param isTerminal nothing of the pod runs or will. @returns the status as it is, even where it may not be told yet */
  #report(pod: Pod, runtimePod: RuntimePod, isTerminal: boolean, verdict?: Verdict): PodStatus {
    const status = this.#make(pod, runtimePod, isTerminal, verdict);
    const progress = isTerminal ? undefined : resizeProgress(pod, this.#before(pod), status);
    if (progress !== undefined) this.#deps.events.emit(pod, progress);
    this.#deps.workMetrics.compare(this.#before(pod), status);
    this.#statuses.set(pod, isTerminal ? status : withoutEnd(status, this.#before(pod)));
    return status;
  }

  #make(pod: Pod, runtimePod: RuntimePod, isTerminal: boolean, verdict: Verdict | undefined): PodStatus {
    const failures = this.#failures.get(podUid(pod));
    const pendingResize = this.#pendingResizes.get(podUid(pod));
    const facts: StatusFacts = {
      pod,
      runtimePod,
      before: this.#before(pod),
      failureOf: (name) => failures?.get(name),
      probes: (kind, id) => this.#deps.probeResults.get(kind, id),
      isTerminal,
      hostIps: this.#deps.hostIps,
      nowMs: this.#deps.clock.nowMs(),
      runtimeName: this.#deps.runtimeName,
      isResizing: !isTerminal && planResizes(pod, runtimePod, this.#deps.limits).length > 0,
      ...(pendingResize === undefined || isTerminal ? {} : { pendingResize }),
      ...(verdict === undefined ? {} : { verdict }),
    };
    const status = podStatus(facts);
    return wasRefused(facts) ? withoutContainers(status) : status;
  }

  #remember(uid: string, { failures, started }: SyncResult): void {
    const all = this.#failures.get(uid) ?? new Map<string, StartFailure>();
    for (const name of started) all.delete(name);
    for (const [name, failure] of failures) all.set(name, failure);
    this.#failures.set(uid, all);
  }

  async #setupVolumes(pod: Pod, signal: AbortSignal): Promise<ReadonlyMap<string, MountedVolume> | AttachLimitError> {
    try {
      const { workMetrics, volumes } = this.#deps;
      return await workMetrics.time('storage_operation', 'volume_mount', async () => volumes.setupPod(pod, signal));
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof AttachLimitError) return error;
      this.#deps.events.emit(pod, { type: 'Warning', reason: 'FailedMount', message: errorText(error) });
      throw error;
    }
  }

  async #prepareDevices(pod: Pod, signal: AbortSignal): Promise<void> {
    try {
      await this.#deps.claimedDevices.prepare(pod, signal);
    } catch (error) {
      signal.throwIfAborted();
      const message = `Failed to prepare dynamic resources: ${errorText(error)}`;
      this.#deps.events.emit(pod, { type: 'Warning', reason: 'FailedPrepareDynamicResources', message });
      throw error;
    }
  }
}

/** Nobody waits for a pod whose object is gone. */
const ORPHAN_GRACE_SECONDS = 1;

const DEADLINE_EXCEEDED = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/**
 * The status without an end that has not come yet. While a container may run, the phase stays what it was: a controller
 * would replace a pod that still holds what its replacement needs (upstream mergePodStatus). Conditions tell of the end.
 */
function withoutEnd(status: PodStatus, before: PodStatus): PodStatus {
  if (!isTerminalPhase(status.phase) || isTerminalPhase(before.phase)) return status;
  const { phase: _, reason: __, message: ___, ...rest } = status;
  const { phase = 'Pending', reason, message } = before;
  return {
    ...rest,
    phase,
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
  };
}

/** Whether the pod failed before anything of it was started. */
function wasRefused({ before, runtimePod }: StatusFacts): boolean {
  return isTerminalPhase(before.phase) && before.containerStatuses === undefined && runtimePod.containers.length === 0;
}

/** kubectl shows what a container waits for in the place of the pod's reason: a refused pod has none (upstream rejectPod). */
function withoutContainers(status: PodStatus): PodStatus {
  const { containerStatuses: _, initContainerStatuses: __, ephemeralContainerStatuses: ___, ...rest } = status;
  return rest;
}

/** Milliseconds until activeDeadlineSeconds is over; undefined without one. */
function deadlineIn(pod: Pod, before: PodStatus, nowMs: number): number | undefined {
  const seconds = pod.spec?.activeDeadlineSeconds;
  if (seconds === undefined || before.startTime === undefined) return undefined;
  return Date.parse(before.startTime) + seconds * 1000 - nowMs;
}

async function removeFromRuntime(
  deps: Pick<KubeletDeps, 'runtime' | 'probeResults'>,
  runtimePod: RuntimePod,
  signal: AbortSignal,
): Promise<void> {
  for (const { id } of runtimePod.containers) {
    await deps.runtime.removeContainer(id, signal);
    deps.probeResults.remove(id);
  }
  for (const { id } of runtimePod.sandboxes) {
    await deps.runtime.stopSandbox(id, signal);
    await deps.runtime.removeSandbox(id, signal);
  }
}
