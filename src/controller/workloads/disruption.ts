import { isDeepStrictEqual } from 'node:util';
import { withCondition } from '../../api/disruption-budget.ts';
import { errorText } from '../../api/error-text.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { OwnerReference, Pod, PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/objects.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { ignoring, isReason, StatusError } from '../../api/status.ts';
import type { EventRecorder } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { podDisruptionBudgets, pods, replicaSets } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { type Runnable, runTogether } from '../../process/run-together.ts';
import {
  type ControllerContext,
  type CreateController,
  keyOf,
  queuedController,
  queueEach,
  splitKey,
} from '../controller.ts';
import { disruptionStatus, staleDisruptionMs } from './disruption-status.ts';
import { OwnObjects } from '../own-objects.ts';
import { ScaleClient } from './scale-target.ts';

/** Works out how many pods of each PodDisruptionBudget may be evicted. */
export const createDisruptionController: CreateController = (context) => {
  const recorder = context.recorder('controllermanager');
  const sync = new DisruptionSync(context, recorder);
  const controller = queuedController({
    name: 'disruption',
    context,
    needs: [sync.own.objects, sync.pods, sync.sets],
    connect: (queue) => {
      queueEach(sync.own.objects, queue);
      sync.pods.onChange((before, now) => {
        for (const budget of sync.own.objects.lister.list((now ?? before)?.metadata?.namespace))
          if ([before, now].some((pod) => pod !== undefined && isAbout(budget, pod))) queue.add(keyOf(budget));
      });
    },
    reconcile: async (key, signal, queue) => sync.run(key, signal, queue),
  });
  return { run: async (signal) => runTogether([controller, staleConditions(context), recorder], signal) };
};

function isAbout({ spec, metadata }: PodDisruptionBudget, pod: Pod): boolean {
  const selector = selectorOf(spec?.selector);
  return (
    selector !== null &&
    metadata?.namespace === pod.metadata?.namespace &&
    matchesLabels(selector, pod.metadata?.labels)
  );
}

class DisruptionSync {
  readonly own: OwnObjects<PodDisruptionBudget>;
  readonly pods: Informer<Pod>;
  readonly sets: ReturnType<ControllerContext['informers']['of']>;
  readonly #context: ControllerContext;
  readonly #scales: ScaleClient;

  constructor(context: ControllerContext, recorder: EventRecorder) {
    this.#context = context;
    this.#scales = new ScaleClient(context.client);
    this.own = new OwnObjects(context, recorder, podDisruptionBudgets);
    this.pods = context.informers.of(pods);
    this.sets = context.informers.of(replicaSets);
  }

  async run(key: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const budget = this.own.next(key, queue);
    if (budget === undefined) return;
    const namespace = budget.metadata?.namespace ?? '';
    const nowMs = this.#context.clock.nowMs();
    const covered = this.pods.lister.list(namespace).filter((pod) => isAbout(budget, pod));
    if (covered.length === 0) this.own.record(budget, 'Normal', 'NoPods', 'No matching pods found');
    try {
      const scale = await this.#scaleOf(budget, covered, signal);
      const { status, againInMs } = disruptionStatus(budget, covered, { scale, nowMs });
      await this.#write(budget, status, signal);
      if (againInMs !== undefined) queue.addAfter(key, againInMs);
    } catch (error) {
      signal.throwIfAborted();
      if (!isReason(error, 'NotFound')) throw error;
      // Nothing is evicted while nobody knows how many pods there should be.
      const message = errorText(error);
      const why = `Failed to calculate the number of expected pods: ${message}`;
      this.own.record(budget, 'Warning', 'CalculateExpectedPodCountFailed', why);
      const counts = { currentHealthy: 0, desiredHealthy: 0, expectedPods: 0, ...budget.status, disruptionsAllowed: 0 };
      await this.#write(
        budget,
        withCondition(counts, { isAllowed: false, reason: 'SyncFailed', message }, nowMs),
        signal,
      );
    }
  }

  /** Replicas of all that manage these pods; 0 where only their number matters. */
  async #scaleOf(budget: PodDisruptionBudget, covered: readonly Pod[], signal: AbortSignal): Promise<number> {
    const { maxUnavailable, minAvailable } = budget.spec ?? {};
    if (maxUnavailable === undefined && typeof minAvailable !== 'string') return 0;
    const owners = new Map<string, OwnerReference>();
    for (const pod of covered) {
      const owner = this.#managerOf(pod);
      if (owner !== undefined) owners.set(owner.uid, owner);
    }
    if (covered.some((pod) => controllerRefOf(pod) === undefined))
      this.own.record(
        budget,
        'Warning',
        'UnmanagedPods',
        `Pods selected by this PodDisruptionBudget (selector: ${JSON.stringify(budget.spec?.selector)}) were found to be unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.`,
      );
    let sum = 0;
    for (const { apiVersion, kind, name } of owners.values()) {
      const target = { apiVersion, kind, name, namespace: budget.metadata?.namespace ?? '' };
      const scale = await this.#scales.get(target, signal).catch((error: unknown) => {
        if (isReason(error, 'NotFound')) throw new StatusError('NotFound', `found no scale of ${kind} "${name}"`);
        throw error;
      });
      sum += scale.spec?.replicas ?? 0;
    }
    return sum;
  }

  /** The owner whose replicas count: a ReplicaSet's Deployment, in the middle of a rollout too. */
  #managerOf(pod: Pod): OwnerReference | undefined {
    const owner = controllerRefOf(pod);
    if (owner?.kind !== 'ReplicaSet') return owner;
    const set = this.sets.lister.get(pod.metadata?.namespace ?? '', owner.name);
    return (set === undefined ? undefined : controllerRefOf(set)) ?? owner;
  }

  async #write(budget: PodDisruptionBudget, status: PodDisruptionBudgetStatus, signal: AbortSignal): Promise<void> {
    if (!isDeepStrictEqual(budget.status, status)) await this.own.writeStatus(budget, status, signal);
  }
}

/** Takes the condition DisruptionTarget back from pods that were to be deleted and were not. */
function staleConditions(context: ControllerContext): Runnable {
  const informer = context.informers.of(pods);
  return queuedController({
    name: 'stale_pod_disruption',
    context,
    needs: [informer],
    connect: (queue) => {
      informer.onChange((_before, now) => {
        const waitMs = now === undefined ? undefined : staleDisruptionMs(now, context.clock.nowMs());
        if (now !== undefined && waitMs !== undefined) queue.addAfter(keyOf(now), waitMs);
      });
    },
    reconcile: async (key, signal, queue) => {
      const { namespace, name } = splitKey(key);
      const pod = informer.lister.get(namespace, name);
      const waitMs = pod === undefined ? undefined : staleDisruptionMs(pod, context.clock.nowMs());
      if (waitMs === undefined) return;
      if (waitMs > 0) return queue.addAfter(key, waitMs);
      const lastTransitionTime = new Date(context.clock.nowMs()).toISOString();
      const condition = { type: 'DisruptionTarget', status: 'False', reason: null, message: null, lastTransitionTime };
      const body = { metadata: { uid: pod?.metadata?.uid }, status: { conditions: [condition] } };
      await context.client
        .patch(pods, { namespace, name }, { type: 'strategic', body }, { subresource: 'status', signal })
        .catch(ignoring('NotFound', 'Conflict'));
    },
  });
}
