import type {
  APIService,
  ClusterRoleBinding,
  CronJob,
  CSIDriver,
  DaemonSet,
  Deployment,
  EndpointSlice,
  Endpoints,
  FlowSchema,
  HorizontalPodAutoscaler,
  Ingress,
  IngressClass,
  Job,
  KubeObject,
  LimitRange,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhookConfiguration,
  Namespace,
  NetworkPolicy,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodCertificateRequest,
  PodDisruptionBudget,
  PodTemplate,
  PriorityClass,
  PriorityLevelConfiguration,
  ReplicaSet,
  ReplicationController,
  ResourceClaim,
  ResourceClaimTemplate,
  ResourceQuota,
  RoleBinding,
  Secret,
  Service,
  ServiceCIDR,
  StatefulSet,
  StorageClass,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../objects.ts';
import { type CustomResourceDefinition, defaultDefinition } from '../custom/definition.ts';
import {
  defaultApiService,
  defaultMutatingPolicy,
  defaultMutatingWebhooks,
  defaultPolicyBinding,
  defaultValidatingPolicy,
  defaultValidatingWebhooks,
} from './default-admission.ts';
import { defaultAutoscaler } from './default-autoscaler.ts';
import { defaultCronJob, defaultJob } from './default-batch.ts';
import {
  defaultLimitRange,
  defaultNamespace,
  defaultNode,
  defaultResourceQuota,
  defaultSecret,
} from './default-core.ts';
import { defaultResourceClaim, defaultResourceClaimTemplate } from './default-devices.ts';
import { defaultFlowSchema, defaultPriorityLevel } from './default-flow-control.ts';
import { defaultIngress, defaultIngressClass, defaultNetworkPolicy, defaultServiceCidr } from './default-networking.ts';
import { defaultPod, defaultPodTemplate } from './default-pod.ts';
import { defaultDisruptionBudget } from './default-policy.ts';
import { defaultBinding } from './default-rbac.ts';
import { defaultEndpointSlice, defaultEndpoints, defaultService } from './default-service.ts';
import { defaultClaim, defaultCsiDriver, defaultPersistentVolume, defaultStorageClass } from './default-storage.ts';
import {
  defaultDaemonSet,
  defaultDeployment,
  defaultReplicaSet,
  defaultReplicationController,
  defaultStatefulSet,
} from './default-workload.ts';

type Defaulter = (object: KubeObject) => void;

const PREEMPTS = 'PreemptLowerPriority';
const POD_CERTIFICATE_SECONDS = 86_400;

/** By group and kind. The objects were checked against their kind's schema when they were decoded, so the casts hold. */
const DEFAULTERS: ReadonlyMap<string, Defaulter> = new Map<string, Defaulter>([
  ['Endpoints', (object) => defaultEndpoints(object as Endpoints)],
  ['LimitRange', (object) => defaultLimitRange(object as LimitRange)],
  ['Namespace', (object) => defaultNamespace(object as Namespace)],
  ['Node', (object) => defaultNode(object as Node)],
  ['PersistentVolume', (object) => defaultPersistentVolume(object as PersistentVolume)],
  ['PersistentVolumeClaim', (object) => defaultClaim(object as PersistentVolumeClaim)],
  ['Pod', (object) => defaultPod(object as Pod)],
  ['PodTemplate', (object) => defaultPodTemplate((object as PodTemplate).template)],
  ['ReplicationController', (object) => defaultReplicationController(object as ReplicationController)],
  ['ResourceQuota', (object) => defaultResourceQuota(object as ResourceQuota)],
  ['Secret', (object) => defaultSecret(object as Secret)],
  ['Service', (object) => defaultService(object as Service)],
  ...named('admissionregistration.k8s.io', {
    MutatingAdmissionPolicy: (object) => defaultMutatingPolicy(object as MutatingAdmissionPolicy),
    MutatingAdmissionPolicyBinding: (object) => defaultPolicyBinding(object as MutatingAdmissionPolicyBinding),
    MutatingWebhookConfiguration: (object) => defaultMutatingWebhooks(object as MutatingWebhookConfiguration),
    ValidatingAdmissionPolicy: (object) => defaultValidatingPolicy(object as ValidatingAdmissionPolicy),
    ValidatingAdmissionPolicyBinding: (object) => defaultPolicyBinding(object as ValidatingAdmissionPolicyBinding),
    ValidatingWebhookConfiguration: (object) => defaultValidatingWebhooks(object as ValidatingWebhookConfiguration),
  }),
  ['APIService.apiregistration.k8s.io', (object) => defaultApiService(object as APIService)],
  ['CustomResourceDefinition.apiextensions.k8s.io', (object) => defaultDefinition(object as CustomResourceDefinition)],
  ['DaemonSet.apps', (object) => defaultDaemonSet(object as DaemonSet)],
  ['Deployment.apps', (object) => defaultDeployment(object as Deployment)],
  ['ReplicaSet.apps', (object) => defaultReplicaSet(object as ReplicaSet)],
  ['StatefulSet.apps', (object) => defaultStatefulSet(object as StatefulSet)],
  ['HorizontalPodAutoscaler.autoscaling', (object) => defaultAutoscaler(object as HorizontalPodAutoscaler)],
  ['CronJob.batch', (object) => defaultCronJob(object as CronJob)],
  ['Job.batch', (object) => defaultJob(object as Job)],
  [
    'PodCertificateRequest.certificates.k8s.io',
    (object) => void ((object as PodCertificateRequest).spec.maxExpirationSeconds ??= POD_CERTIFICATE_SECONDS),
  ],
  ['EndpointSlice.discovery.k8s.io', (object) => defaultEndpointSlice(object as EndpointSlice)],
  ...named('flowcontrol.apiserver.k8s.io', {
    FlowSchema: (object) => defaultFlowSchema(object as FlowSchema),
    PriorityLevelConfiguration: (object) => defaultPriorityLevel(object as PriorityLevelConfiguration),
  }),
  ['ResourceClaim.resource.k8s.io', (object) => defaultResourceClaim(object as ResourceClaim)],
  ['ResourceClaimTemplate.resource.k8s.io', (object) => defaultResourceClaimTemplate(object as ResourceClaimTemplate)],
  ...named('networking.k8s.io', {
    Ingress: (object) => defaultIngress(object as Ingress),
    IngressClass: (object) => defaultIngressClass(object as IngressClass),
    NetworkPolicy: (object) => defaultNetworkPolicy(object as NetworkPolicy),
    ServiceCIDR: (object) => defaultServiceCidr(object as ServiceCIDR),
  }),
  ['PodDisruptionBudget.policy', (object) => defaultDisruptionBudget(object as PodDisruptionBudget)],
  ['ClusterRoleBinding.rbac.authorization.k8s.io', (object) => defaultBinding(object as ClusterRoleBinding)],
  ['RoleBinding.rbac.authorization.k8s.io', (object) => defaultBinding(object as RoleBinding)],
  ['PriorityClass.scheduling.k8s.io', (object) => void ((object as PriorityClass).preemptionPolicy ??= PREEMPTS)],
  ['CSIDriver.storage.k8s.io', (object) => defaultCsiDriver(object as CSIDriver)],
  ['StorageClass.storage.k8s.io', (object) => defaultStorageClass(object as StorageClass)],
]);

/** Entries of kinds of one group. */
function named(group: string, defaulters: Readonly<Record<string, Defaulter>>): [string, Defaulter][] {
  return Object.entries(defaulters).map(([kind, defaulter]) => [`${kind}.${group}`, defaulter]);
}

/**
 * Fills in, in place, what upstream fills in when it decodes an object of a built-in kind. Idempotent; a kind
 * without defaults is left alone. The object must have passed its schema (types), but may lack any field.
 *
 * @param kind the kind with its group after a dot, as `qualifiedKind()` has it: `Pod`, `Deployment.apps`
 */
export function applyDefaults(kind: string, object: KubeObject): void {
  DEFAULTERS.get(kind)?.(object);
}
