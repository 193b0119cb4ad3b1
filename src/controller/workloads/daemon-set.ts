import { isDeepStrictEqual } from 'node:util';
import { isDeleting } from '../../api/object-facts.ts';
import type { ControllerRevision, DaemonSet, Node } from '../../api/objects.ts';
import { selectorOf } from '../../api/selector.ts';
import type { Informer } from '../../client/informer.ts';
import { daemonSets, nodes } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController } from '../controller.ts';
import { createPods, slowStart } from './create-pods.ts';
import { type DaemonSetState, daemonSetStatus, planDaemonSet } from './daemon-set-plan.ts';
import { daemonPod, fitOf, targetNodeOf } from './daemon-set-rules.ts';
import { OwnedPods } from './owned-pods.ts';
import { RevisionHistory } from './revision-history.ts';
import { REVISION_LABEL } from './revision-rules.ts';
import { WritePace } from '../write-pace.ts';

/** Each look at a set goes through all Nodes, and each Node's pod asks for one: beyond this many, looks are spaced. */
const UNPACED_NODES = 100;

/** Keeps a pod of each DaemonSet on every Node that fits. */
export const createDaemonSetController: CreateController = (context) => {
  const recorder = context.recorder('daemonset-controller');
  const owned = new OwnedPods<DaemonSet>(context, recorder, {
    resource: daemonSets,
    selectorOf: (set) => selectorOf(set.spec?.selector),
    isAdoptable: () => true,
    placeOf: (pod) => targetNodeOf(pod) ?? '',
  });
  const sync = new DaemonSetSync(context, owned);
  const pace = new WritePace(context.clock);
  const controller = queuedController({
    name: 'daemonset',
    context,
    workers: 2,
    needs: [owned.objects, owned.pods, sync.nodes, sync.history.informer],
    connect: (queue) => {
      owned.connect(queue);
      owned.objects.onChange((before, now) => {
        if (before !== undefined && now === undefined) pace.forget(keyOf(before));
      });
      sync.nodes.onChange((before, now) => {
        for (const set of owned.objects.lister.list()) if (isAffected(set, before, now)) queue.add(keyOf(set));
      });
    },
    reconcile: async (key, signal, queue) => {
      const set = owned.next(key, queue);
      if (set === undefined || isDeleting(set)) return;
      const paceMs = pace.waitMs(key, sync.nodes.lister.list().length - UNPACED_NODES);
      if (paceMs > 0) return queue.addAfter(key, paceMs);
      await sync.run(set, signal, queue);
    },
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};

/** Whether a change of a Node, most of which are signs of life, may mean a pod more or less for the set. */
function isAffected(set: DaemonSet, before: Node | undefined, now: Node | undefined): boolean {
  if (before === undefined || now === undefined) return true;
  const isSame =
    isDeepStrictEqual(before.metadata?.labels, now.metadata?.labels) &&
    isDeepStrictEqual(before.spec?.taints, now.spec?.taints);
  return !isSame && !isDeepStrictEqual(fitOf(set, before), fitOf(set, now));
}

class DaemonSetSync {
  readonly nodes: Informer<Node>;
  readonly history: RevisionHistory<DaemonSet>;
  readonly #context: ControllerContext;
  readonly #owned: OwnedPods<DaemonSet>;

  constructor(context: ControllerContext, owned: OwnedPods<DaemonSet>) {
    this.#context = context;
    this.#owned = owned;
    this.nodes = context.informers.of(nodes);
    this.history = new RevisionHistory(context, owned, daemonSets);
  }

  async run(set: DaemonSet, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const owned = this.#owned;
    const selector = selectorOf(set.spec?.selector) ?? [];
    if (selector.length === 0) {
      const message = 'This daemon set is selecting all pods. A non-empty selector is required.';
      return owned.record(set, 'Warning', 'SelectingAll', message);
    }
    const revisions = await this.history.of(set, selector, set.status?.collisionCount ?? 0, signal);
    const claimed = await owned.claim(set, signal);
    const state: DaemonSetState = {
      set,
      nodes: this.nodes.lister.list(),
      pods: claimed,
      hash: hashOf(revisions.present),
      nowMs: this.#context.clock.nowMs(),
      isBackedOff: (node) => owned.backoffMs(set, node) > 0,
    };
    const failure = await this.#act(state, signal);
    const { status, againInMs } = daemonSetStatus({ ...state, pods: owned.present(claimed) });
    const { conditions } = set.status ?? {};
    const next = {
      ...status,
      ...(revisions.collisionCount === 0 ? {} : { collisionCount: revisions.collisionCount }),
      ...(conditions === undefined ? {} : { conditions }),
    };
    const zeros = { updatedNumberScheduled: 0, numberAvailable: 0, numberUnavailable: 0, observedGeneration: 0 };
    if (!isDeepStrictEqual({ ...zeros, ...set.status }, { ...zeros, ...next }))
      await owned.writeStatus(set, next, signal);
    const live = new Set([state.hash, ...claimed.map(({ metadata }) => metadata?.labels?.[REVISION_LABEL])]);
    await this.history.truncate(set, revisions, (revision) => live.has(hashOf(revision)), signal);
    const waits = state.nodes.map(({ metadata }) => owned.backoffMs(set, metadata?.name)).filter((wait) => wait > 0);
    if (waits.length > 0) queue.addAfter(keyOf(set), Math.min(...waits));
    if (againInMs !== undefined) queue.addAfter(keyOf(set), againInMs);
    if (failure !== undefined) throw failure;
  }

  async #act(state: DaemonSetState, signal: AbortSignal): Promise<Error | undefined> {
    const { set, hash } = state;
    const owned = this.#owned;
    const plan = planDaemonSet(state);
    for (const { metadata, spec, status } of plan.delete)
      if (status?.phase === 'Failed') {
        const message = `Found failed daemon pod ${metadata?.namespace}/${metadata?.name} on node ${spec?.nodeName}, will try to kill it`;
        owned.record(set, 'Warning', 'FailedDaemonPod', message);
      }
    const wanted = plan.create.map((node) => daemonPod(set, owned.referenceFrom(set), hash, node));
    const notCreated = await createPods(owned, set, wanted, signal);
    const notDeleted = await slowStart(plan.delete, async (pod) => owned.delete(set, pod, signal));
    signal.throwIfAborted();
    return notCreated ?? notDeleted;
  }
}

/** What its pods carry; a revision without the label is called by its name. */
function hashOf({ metadata }: ControllerRevision): string {
  return metadata?.labels?.[REVISION_LABEL] ?? metadata?.name ?? '';
}
