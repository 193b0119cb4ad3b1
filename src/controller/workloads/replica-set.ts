import { isDeepStrictEqual } from 'node:util';
import { isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, ReplicaSet, ReplicationController } from '../../api/objects.ts';
import { selectorOf } from '../../api/selector.ts';
import type { Resource } from '../../client/api-client.ts';
import { replicaSets, replicationControllers } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController } from '../controller.ts';
import { OwnedPods } from './owned-pods.ts';
import { replicaSetStatus } from './replica-set-plan.ts';
import { managePods } from './replica-set-pods.ts';

/** Keeps as many pods as each ReplicaSet asks for. */
export const createReplicaSetController = replicaController<ReplicaSet>({
  name: 'replicaset',
  resource: replicaSets,
  asSet: (set) => set,
});

/** The same for ReplicationControllers, whose selector is a plain map. */
export const createReplicationController = replicaController<ReplicationController>({
  name: 'replicationmanager',
  resource: replicationControllers,
  asSet: ({ metadata, spec, status }) => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    ...(metadata === undefined ? {} : { metadata }),
    spec: { ...spec, selector: { matchLabels: spec?.selector ?? {} } },
    ...(status === undefined ? {} : { status }),
  }),
});

interface ReplicaKind<T extends KubeObject> {
  readonly name: string;
  readonly resource: Resource<T>;
  readonly asSet: (owner: T) => ReplicaSet;
}

function replicaController<T extends KubeObject>({ name, resource, asSet }: ReplicaKind<T>): CreateController {
  return (context) => {
    const recorder = context.recorder(name === 'replicaset' ? 'replicaset-controller' : 'replication-controller');
    const owned = new OwnedPods<T>(context, recorder, {
      resource,
      selectorOf: (owner) => selectorOf(asSet(owner).spec?.selector),
    });
    const controller = queuedController({
      name,
      context,
      workers: 5,
      needs: [owned.objects, owned.pods],
      connect: (queue) => owned.connect(queue),
      reconcile: async (key, signal, queue) => {
        const owner = owned.next(key, queue);
        if (owner === undefined) return;
        const set = asSet(owner);
        const claimed = await owned.claim(owner, signal);
        const nowMs = context.clock.nowMs();
        const parts = { context, owned, owner };
        const failure = isDeleting(set) ? undefined : await managePods(parts, set, claimed, signal);
        const present = owned.present(claimed);
        const { status, againInMs } = replicaSetStatus({ replicaSet: set, owned: present, failure, nowMs });
        const zeros = { terminatingReplicas: 0, fullyLabeledReplicas: 0, readyReplicas: 0, availableReplicas: 0 };
        if (!isDeepStrictEqual({ ...zeros, ...set.status }, { ...zeros, ...status }))
          await owned.writeStatus(owner, status, signal);
        if (againInMs !== undefined) queue.addAfter(key, againInMs);
        const backoffMs = owned.backoffMs(owner);
        if (backoffMs > 0) queue.addAfter(key, backoffMs);
        if (failure !== undefined) throw new Error(failure.message);
      },
    });
    return { run: async (signal) => runTogether([controller, recorder], signal) };
  };
}
