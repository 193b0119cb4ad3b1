import type {
  ControllerRevision,
  DaemonSet,
  Deployment,
  PodTemplate,
  ReplicaSet,
  ReplicationController,
  StatefulSet,
} from '../../api/objects.ts';
import { invalid, required } from '../../api/field-error.ts';
import { validateDaemonSet } from '../../api/validation/daemon-set.ts';
import { countsNotNegative } from '../../api/validation/numbers.ts';
import { immutable, sameJson } from '../../api/validation/object-meta.ts';
import { dns1123Label } from '../../api/validation/names.ts';
import { validatePodTemplate } from '../../api/validation/pod-template.ts';
import { validateReplicationController } from '../../api/validation/replication-controller.ts';
import { validateStatefulSet, validateStatefulSetUpdate } from '../../api/validation/stateful-set.ts';
import {
  validateDeployment,
  validateReplicaSet,
  validateReplicaStatus,
  validateWorkloadUpdate,
} from '../../api/validation/workload.ts';
import type { Strategy } from '../registry/strategy.ts';
import { scaleSubresource } from './scale.ts';
import { isFields } from '../../api/patch/safe-keys.ts';
import { TEMPLATE_GENERATION } from '../../api/defaults/default-workload.ts';
import { metaOf } from '../registry/object-meta.ts';

const COUNTS = ['replicas', 'readyReplicas', 'availableReplicas', 'observedGeneration'];

/** Deployments (pkg/registry/apps/deployment). */
export const deploymentStrategy: Strategy = {
  // Its annotations are copied to its ReplicaSets, so they count as its spec does.
  prepareForUpdate(object, { metadata: old }) {
    if (!sameJson(object.metadata?.annotations, old?.annotations))
      metaOf(object).generation = (old?.generation ?? 0) + 1;
  },
  validate: (object) => validateDeployment(object as Deployment),
  validateUpdate: (object, old) => validateWorkloadUpdate(object as Deployment, old as Deployment),
  subresources: {
    scale: scaleSubresource,
    status: {
      type: 'update',
      validateUpdate(object, old) {
        const { status = {} } = object as Deployment;
        const errors = validateReplicaStatus({ ...status }, [
          ...COUNTS,
          'updatedReplicas',
          'unavailableReplicas',
          'collisionCount',
        ]);
        const before = (old as Deployment).status?.collisionCount ?? 0;
        if ((status.collisionCount ?? 0) < before)
          errors.push(invalid('status.collisionCount', status.collisionCount, 'cannot be decremented'));
        return errors;
      },
    },
  },
};

/** ReplicaSets (pkg/registry/apps/replicaset). */
export const replicaSetStrategy: Strategy = {
  validate: (object) => validateReplicaSet(object as ReplicaSet),
  validateUpdate: (object, old) => validateWorkloadUpdate(object as ReplicaSet, old as ReplicaSet),
  subresources: {
    scale: scaleSubresource,
    status: {
      type: 'update',
      validateUpdate: (object) =>
        validateReplicaStatus({ ...(object as ReplicaSet).status }, [...COUNTS, 'fullyLabeledReplicas']),
    },
  },
};

/** ControllerRevisions: history does not change, only its numbering (pkg/registry/apps/controllerrevision). */
export const controllerRevisionStrategy: Strategy = {
  validate(object) {
    const { revision = 0, data } = object as Partial<ControllerRevision>;
    if (!isFields(data)) return [required('data', 'data is mandatory')];
    return revision < 0 ? [invalid('revision', revision, 'must be greater than or equal to 0')] : [];
  },
  validateUpdate: (object, old) => immutable('data', object['data'], old['data']),
};

/** StatefulSets (pkg/registry/apps/statefulset); their pods are named after them, so the name is a DNS label. */
export const statefulSetStrategy: Strategy = {
  validateName: (name) => dns1123Label(name),
  validate: (object) => validateStatefulSet(object as StatefulSet),
  validateUpdate: (object, old) => validateStatefulSetUpdate(object as StatefulSet, old as StatefulSet),
  subresources: {
    scale: scaleSubresource,
    status: {
      type: 'update',
      validateUpdate: (object) =>
        validateReplicaStatus({ ...(object as StatefulSet).status }, [
          ...COUNTS,
          'currentReplicas',
          'updatedReplicas',
          'collisionCount',
        ]),
    },
  },
};

const SCHEDULED_COUNTS = [
  'currentNumberScheduled',
  'numberMisscheduled',
  'desiredNumberScheduled',
  'numberReady',
  'observedGeneration',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
  'collisionCount',
];

/** DaemonSets (pkg/registry/apps/daemonset). An annotation counts the changes of the template. */
export const daemonSetStrategy: Strategy = {
  prepareForCreate: (object) => countTemplates(object as DaemonSet, 1),
  prepareForUpdate(object, old) {
    const [now, before] = [object as DaemonSet, old as DaemonSet];
    const count = Number(before.metadata?.annotations?.[TEMPLATE_GENERATION] ?? 1);
    countTemplates(now, sameJson(now.spec?.template, before.spec?.template) ? count : count + 1);
  },
  validate: (object) => validateDaemonSet(object as DaemonSet),
  validateUpdate: (object, old) =>
    immutable('spec.selector', (object as DaemonSet).spec?.selector, (old as DaemonSet).spec?.selector),
  subresources: {
    status: {
      type: 'update',
      validateUpdate: (object) => countsNotNegative((object as DaemonSet).status ?? {}, SCHEDULED_COUNTS, 'status'),
    },
  },
};

function countTemplates(daemonSet: DaemonSet, count: number): void {
  daemonSet.metadata ??= {};
  daemonSet.metadata.annotations = { ...daemonSet.metadata.annotations, [TEMPLATE_GENERATION]: String(count) };
}

/** ReplicationControllers (pkg/registry/core/replicationcontroller). */
export const replicationControllerStrategy: Strategy = {
  orphansByDefault: true,
  validate: (object) => validateReplicationController(object as ReplicationController),
  subresources: {
    scale: scaleSubresource,
    status: {
      type: 'update',
      validateUpdate: (object) =>
        validateReplicaStatus({ ...(object as ReplicationController).status }, [...COUNTS, 'fullyLabeledReplicas']),
    },
  },
};

/** PodTemplates (pkg/registry/core/podtemplate). */
export const podTemplateStrategy: Strategy = {
  returnsDeletedObject: true,
  validate(object) {
    const { template } = object as PodTemplate;
    return template === undefined ? [required('template.spec.containers')] : validatePodTemplate(template, 'template');
  },
};
