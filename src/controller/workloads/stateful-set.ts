import { isDeepStrictEqual } from 'node:util';
import { errorText } from '../../api/error-text.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod, StatefulSet } from '../../api/objects.ts';
import { claimForVolumeAhead } from '../../api/remembered-claim.ts';
import { selectorOf } from '../../api/selector.ts';
import { isReason } from '../../api/status.ts';
import type { Informer } from '../../client/informer.ts';
import { persistentVolumeClaims, persistentVolumes, pods, statefulSets } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController } from '../controller.ts';
import { isNamespaceTerminating } from '../../api/namespace-terminating.ts';
import { slowStart } from './create-pods.ts';
import { OwnedPods } from './owned-pods.ts';
import { RevisionHistory } from './revision-history.ts';
import { REVISION_LABEL } from './revision-rules.ts';
import {
  type MissingPod,
  ordinalOf,
  planStatefulSet,
  type StatefulSetPlan,
  type StatefulSetState,
  statefulSetStatus,
} from './stateful-set-plan.ts';
import {
  claimOwners,
  claimsOf,
  hasForeignController,
  identityLabels,
  isClaimStale,
  statefulPod,
} from './stateful-set-rules.ts';

/** Keeps the pods of each StatefulSet, each with its name and its claims. */
export const createStatefulSetController: CreateController = (context) => {
  const recorder = context.recorder('statefulset-controller');
  const owned = new OwnedPods<StatefulSet>(context, recorder, {
    resource: statefulSets,
    selectorOf: (set) => selectorOf(set.spec?.selector),
    isAdoptable: (pod, set) => ordinalOf(set, pod) !== undefined,
    tell: ({ verb, name, failure }, set) =>
      `${verb} Pod ${name} in StatefulSet ${set.metadata?.name} ${failure === undefined ? 'successful' : `failed error: ${failure}`}`,
  });
  const sync = new StatefulSetSync(context, owned);
  const controller = queuedController({
    name: 'statefulset',
    context,
    workers: 5,
    needs: [owned.objects, owned.pods, sync.claims, sync.history.informer],
    connect: (queue) => owned.connect(queue),
    reconcile: async (key, signal, queue) => {
      const set = owned.next(key, queue);
      if (set !== undefined) await sync.run(set, signal, queue);
    },
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};

class StatefulSetSync {
  readonly claims: Informer<PersistentVolumeClaim>;
  readonly history: RevisionHistory<StatefulSet>;
  readonly #volumes: Informer<PersistentVolume>;
  readonly #context: ControllerContext;
  readonly #owned: OwnedPods<StatefulSet>;

  constructor(context: ControllerContext, owned: OwnedPods<StatefulSet>) {
    this.#context = context;
    this.#owned = owned;
    this.claims = context.informers.of(persistentVolumeClaims);
    this.#volumes = context.informers.of(persistentVolumes);
    this.history = new RevisionHistory(context, owned, statefulSets);
  }

  async run(set: StatefulSet, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const owned = this.#owned;
    const selector = selectorOf(set.spec?.selector) ?? [];
    const collisions = set.status?.collisionCount ?? 0;
    const revisions = await this.history.of(set, selector, collisions, signal);
    const claimed = (await owned.claim(set, signal)).filter((pod) => ordinalOf(set, pod) !== undefined);
    const current = revisions.all.find(({ metadata }) => metadata?.name === set.status?.currentRevision);
    const backoffMs = owned.backoffMs(set);
    const state: StatefulSetState = {
      set,
      pods: claimed,
      current: current ?? revisions.present,
      update: revisions.present,
      nowMs: this.#context.clock.nowMs(),
      mayReplace: backoffMs === 0,
    };
    const failure = await this.#act(state, planStatefulSet(state), signal);
    const after = { ...state, pods: owned.present(claimed) };
    const { status, againInMs } = statefulSetStatus(after, revisions.collisionCount);
    const zeros = { readyReplicas: 0, currentReplicas: 0, updatedReplicas: 0, availableReplicas: 0, collisionCount: 0 };
    const { conditions } = set.status ?? {};
    const next = { ...status, ...(conditions === undefined ? {} : { conditions }) };
    if (!isDeepStrictEqual({ ...zeros, ...set.status }, { ...zeros, ...next }))
      await owned.writeStatus(set, next, signal);
    const live = new Set([status.currentRevision, status.updateRevision]);
    for (const { metadata } of claimed) live.add(metadata?.labels?.[REVISION_LABEL] ?? '');
    await this.history.truncate(set, revisions, ({ metadata }) => live.has(metadata?.name ?? ''), signal);
    if (againInMs !== undefined) queue.addAfter(keyOf(set), againInMs);
    if (backoffMs > 0) queue.addAfter(keyOf(set), backoffMs);
    if (failure !== undefined) throw failure;
  }

  /** Gives what failed first; the rest has been done all the same, as far as the order allows. */
  async #act(state: StatefulSetState, plan: StatefulSetPlan, signal: AbortSignal): Promise<Error | undefined> {
    const { set } = state;
    const failures = [
      await slowStart(plan.tend, async (pod) => this.#tend(set, pod, signal)),
      await slowStart(plan.create, async (missing) => this.#create(set, missing, signal)),
      await slowStart(plan.delete, async (pod) => this.#owned.delete(set, pod, signal)),
    ];
    signal.throwIfAborted();
    return failures.find((failure) => failure !== undefined);
  }

  async #create(set: StatefulSet, missing: MissingPod, signal: AbortSignal): Promise<void> {
    const owned = this.#owned;
    const pod = statefulPod(set, owned.referenceFrom(set), missing);
    const name = pod.metadata?.name ?? '';
    const namespace = set.metadata?.namespace ?? '';
    const wanted = claimsOf(set, missing.ordinal);
    const present = wanted.map(({ metadata }) => this.claims.lister.get(namespace, metadata?.name ?? ''));
    if (present.some((claim) => claim !== undefined && isClaimStale(set, claim, name)))
      throw new Error(`a claim of pod ${name} is still to be deleted with its predecessor`);
    try {
      await this.#createClaims(set, name, wanted, signal);
      const created = await owned.create(set, pod, signal);
      await this.#ownClaims(set, created, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isReason(error, 'AlreadyExists') && !isNamespaceTerminating(error))
        owned.tell(set, { verb: 'Create', name, failure: errorText(error) });
      throw error;
    }
  }

  /** A pod that is there keeps its labels and its claims; one that waits may wait for a claim that somebody deleted. */
  async #tend(set: StatefulSet, pod: Pod, signal: AbortSignal): Promise<void> {
    const { namespace = '', name = '', uid, labels } = pod.metadata ?? {};
    const identity = identityLabels(name);
    if (!isDeleting(pod) && Object.entries(identity).some(([key, value]) => labels?.[key] !== value)) {
      const body = { metadata: { uid, labels: identity } };
      const written = await this.#context.client.patch(pods, { namespace, name }, { type: 'merge', body }, { signal });
      this.#owned.wrote(set, written, this.#owned.pods);
    }
    if (pod.status?.phase === 'Pending' && !isDeleting(pod))
      await this.#createClaims(set, name, claimsOf(set, ordinalOf(set, pod) ?? 0), signal);
    await this.#ownClaims(set, pod, signal);
  }

  async #createClaims(
    set: StatefulSet,
    podName: string,
    wanted: readonly PersistentVolumeClaim[],
    signal: AbortSignal,
  ): Promise<void> {
    for (const claim of wanted) {
      const name = claim.metadata?.name ?? '';
      const found = this.claims.lister.get(claim.metadata?.namespace ?? '', name);
      if (found !== undefined && isDeleting(found)) throw new Error(`pvc ${name} is being deleted`);
      if (found !== undefined) continue;
      const about = `Claim ${name} Pod ${podName} in StatefulSet ${set.metadata?.name}`;
      try {
        const made = claimForVolumeAhead(claim, this.#volumes.lister.list());
        const created = await this.#context.client.create(persistentVolumeClaims, made, { signal });
        this.#owned.wrote(set, created, this.claims);
        this.#owned.record(set, 'Normal', 'SuccessfulCreate', `Create ${about} success`);
      } catch (error) {
        signal.throwIfAborted();
        if (isReason(error, 'AlreadyExists')) continue;
        const message = `Create ${about.replace(' Pod', ' for Pod')} failed error: ${errorText(error)}`;
        if (!isNamespaceTerminating(error)) this.#owned.record(set, 'Warning', 'FailedCreate', message);
        throw error;
      }
    }
  }

  /** Lets the garbage collector know with whom the pod's claims go. */
  async #ownClaims(set: StatefulSet, pod: Pod, signal: AbortSignal): Promise<void> {
    for (const { metadata } of claimsOf(set, ordinalOf(set, pod) ?? 0)) {
      const claim = this.claims.lister.get(metadata?.namespace ?? '', metadata?.name ?? '');
      const ownerReferences = claim === undefined ? undefined : claimOwners(set, pod, claim);
      if (claim === undefined || ownerReferences === undefined) continue;
      if (hasForeignController(set, pod, claim)) {
        const message = `PersistentVolumeClaim ${metadata?.name} has a conflicting OwnerReference that acts as a managing controller, the retention policy is ignored for this claim`;
        this.#owned.record(set, 'Warning', 'ConflictingController', message);
      }
      const update = { ...claim, metadata: { ...claim.metadata, ownerReferences: [...ownerReferences] } };
      const written = await this.#context.client.update(persistentVolumeClaims, update, { signal });
      this.#owned.wrote(set, written, this.claims);
    }
  }
}
