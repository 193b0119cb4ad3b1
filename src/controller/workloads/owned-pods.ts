import { conditionOf } from '../../api/condition.ts';
import { errorText } from '../../api/error-text.ts';
import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, OwnerReference, Pod } from '../../api/objects.ts';
import { isPodActive } from '../../api/pod-facts.ts';
import { matchesLabels, type Selector } from '../../api/selector.ts';
import { isReason } from '../../api/status.ts';
import type { Resource } from '../../client/api-client.ts';
import type { EventRecorder } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { pods } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { type ControllerContext, keyOf, queueEach } from '../controller.ts';
import { byControllerUid, claimObjects, controllerRefTo, orphansOf } from './controller-ref.ts';
import { FailureBackoff } from './failure-backoff.ts';
import { OwnDeletions } from '../own-deletions.ts';
import { OwnObjects } from '../own-objects.ts';

/** Shortest wait that gets an Event: a single evicted pod is no news. */
const TOLD_DELAY_MS = 4_000;

/** What tells one kind of pods' owners from another. */
export interface OwnerKind<T extends KubeObject> {
  readonly resource: Resource<T>;
  /** Null or empty: it selects no pods. */
  readonly selectorOf: (owner: T) => Selector | null;
  /** Which pods that match and have no owner are taken in; those that run unless set. */
  readonly isAdoptable?: (pod: Pod, owner: T) => boolean;
  /** What Events say of a pod that was created or deleted, or could not be. */
  readonly tell?: (what: PodWrite, owner: T) => string;
  /** Pods of one place fail for themselves, as a DaemonSet's on one Node; all pods of an owner fail together unless set. */
  readonly placeOf?: (pod: Pod) => string;
  /** What pods get that are taken in. */
  readonly finalizers?: readonly string[];
}

/** A pod that a controller has created or deleted, or why it could not. */
export interface PodWrite {
  readonly verb: 'Create' | 'Delete';
  readonly name: string;
  readonly failure?: string;
}

function tellPlainly({ verb, name, failure }: PodWrite): string {
  if (failure === undefined) return `${verb}d pod: ${name}`;
  return `Error ${verb === 'Create' ? 'creating' : 'deleting'}: ${failure}`;
}

/** Reasons of DisruptionTarget by which a pod was ended from outside: the next one need not fail, too. */
const OUTSIDERS = new Set([
  'DeletionByTaintManager',
  'DeletionByPodGC',
  'EvictionByEvictionAPI',
  'PreemptionByScheduler',
]);

/**
 * Which pods belong to which owner, for the controller of one kind of owners: whose pod changed, which orphans are taken
 * in, and what the controller has written and deleted itself that its caches do not show yet.
 */
export class OwnedPods<T extends KubeObject> extends OwnObjects<T> {
  readonly pods: Informer<Pod>;
  readonly #kind: OwnerKind<T>;
  readonly #deletions: OwnDeletions;
  readonly #failures = new FailureBackoff();

  constructor(context: ControllerContext, recorder: EventRecorder, kind: OwnerKind<T>) {
    super(context, recorder, kind.resource, { controller: byControllerUid });
    this.#kind = kind;
    this.pods = context.informers.of(pods, { controller: byControllerUid });
    this.#deletions = new OwnDeletions(this.pods);
  }

  /** Queues an owner when it changes, and when a pod of its own, or one that it may adopt, comes, changes or goes. */
  connect(queue: WorkQueue): void {
    queueEach(this.objects, queue);
    this.pods.onChange((before, now) => this.#notePod(queue, before, now));
  }

  #notePod(queue: WorkQueue, before: Pod | undefined, now: Pod | undefined): void {
    const pod = now ?? before;
    if (pod === undefined) return;
    const owner = this.ownerOf(pod);
    if (owner !== undefined) {
      if (before?.status?.phase !== 'Failed' && before !== undefined && now?.status?.phase === 'Failed')
        this.#noteFailure(owner, now);
      queue.add(keyOf(owner));
    } else if (controllerRefOf(pod) === undefined)
      for (const one of this.objects.lister.list(pod.metadata?.namespace))
        if (this.#selects(one, pod)) queue.add(keyOf(one));
    const previous = before === undefined ? undefined : this.ownerOf(before);
    if (previous !== undefined && previous !== owner) queue.add(keyOf(previous));
  }

  /** Another pod made at once would most likely fail, too: a board refuses it, or has no room on its card. */
  #noteFailure(owner: T, pod: Pod): void {
    const disruption = conditionOf(pod, 'DisruptionTarget');
    if (isDeleting(pod) || (disruption?.status === 'True' && OUTSIDERS.has(disruption.reason ?? ''))) return;
    const delayMs = this.#failures.failed(
      this.#failureKey(owner, this.#kind.placeOf?.(pod)),
      this.context.clock.nowMs(),
    );
    if (delayMs === undefined || delayMs < TOLD_DELAY_MS) return;
    const why = pod.status?.reason ?? 'Failed';
    const message = `Pods fail again and again (${pod.metadata?.name}: ${why}): the next is made in ${delayMs / 1000}s`;
    this.record(owner, 'Warning', 'BackOff', message);
  }

  /** Another template, or whatever else is changed in the spec, is tried at once. */
  #failureKey(owner: T, place = ''): string {
    return `${owner.metadata?.uid}/${owner.metadata?.generation}/${place}`;
  }

  /** In how long a pod may be made in place of one that has failed; 0: at once. */
  backoffMs(owner: T, place?: string): number {
    return this.#failures.waitMs(this.#failureKey(owner, place), this.context.clock.nowMs());
  }

  /** The owner that manages the pod, by uid: one of the same name may be a successor. */
  ownerOf(pod: Pod): T | undefined {
    const reference = controllerRefOf(pod);
    if (reference?.kind !== this.#kind.resource.kind) return undefined;
    const owner = this.objects.lister.get(pod.metadata?.namespace ?? '', reference.name);
    return owner?.metadata?.uid === reference.uid ? owner : undefined;
  }

  #selects(owner: T, pod: Pod): boolean {
    const selector = this.#kind.selectorOf(owner);
    return selector !== null && selector.length > 0 && matchesLabels(selector, pod.metadata?.labels);
  }

  /** Takes in and lets go what the selector says, and gives the owner's pods. */
  async claim(owner: T, signal: AbortSignal): Promise<readonly Pod[]> {
    const { lister } = this.pods;
    const { resource, selectorOf, isAdoptable = isPodActive, finalizers } = this.#kind;
    const owned = lister.byIndex('controller', owner.metadata?.uid ?? '');
    const orphans = lister.byIndex('controller', orphansOf(owner.metadata?.namespace ?? ''));
    const claim = {
      client: this.context.client,
      resource: pods,
      owner,
      ownerResource: resource,
      isAdoptable: (pod: Pod) => isAdoptable(pod, owner),
      ownerRef: this.referenceFrom(owner),
      selector: selectorOf(owner) ?? [],
      candidates: [...owned, ...orphans],
      ...(finalizers === undefined ? {} : { finalizers }),
    };
    return this.present(await claimObjects(claim, signal));
  }

  /** These pods as they are by now: those that the controller has deleted itself are on their way out. */
  present(claimed: readonly Pod[]): readonly Pod[] {
    return this.#deletions.apply(claimed, this.context.clock.nowMs());
  }

  /** What an owned object carries. */
  referenceFrom(owner: T): OwnerReference {
    return controllerRefTo(owner, this.apiVersion, this.#kind.resource.kind);
  }

  /** Creates a pod and tells people. The next sync waits until the cache shows it. */
  async create(owner: T, pod: Pod, signal: AbortSignal): Promise<Pod> {
    const created = await this.context.client.create(pods, pod, { signal });
    this.wrote(owner, created, this.pods);
    this.tell(owner, { verb: 'Create', name: created.metadata?.name ?? '' });
    return created;
  }

  /** Deletes this pod, not a successor of its name, and tells people; one that is gone already is no failure. */
  async delete(owner: T, pod: Pod, signal: AbortSignal): Promise<void> {
    const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
    try {
      await this.context.client.delete(pods, { namespace, name }, { preconditions: { uid }, signal });
      this.#deletions.deleted(pod);
      this.tell(owner, { verb: 'Delete', name });
    } catch (error) {
      signal.throwIfAborted();
      if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return;
      this.tell(owner, { verb: 'Delete', name, failure: errorText(error) });
      throw error;
    }
  }

  /** Tells people of a pod that was written, or could not be. */
  tell(owner: T, what: PodWrite): void {
    const { tell = tellPlainly } = this.#kind;
    if (what.failure === undefined) this.record(owner, 'Normal', `Successful${what.verb}`, tell(what, owner));
    else this.record(owner, 'Warning', `Failed${what.verb}`, tell(what, owner));
  }
}
