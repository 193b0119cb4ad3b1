import type { CustomResourceDefinition } from '../api/custom/definition.ts';
import { qualifiedResource } from '../api/kinds/kind.ts';
import { KINDS } from '../api/kinds/rows.ts';
import type * as objects from '../api/objects.ts';
import type { KubeObject } from '../api/objects.ts';
import type { Resource } from './api-client.ts';

/** Where our parts find each kind: a constant per resource with its type, to be given to ApiClient and informers. */

/** Kinds by their resource; the first of several versions, which is the preferred one. */
const ROWS = new Map(KINDS.toReversed().map((kind) => [qualifiedResource(kind), kind]));

/** The place of a built-in kind, from its row. @param name as `pods`, `deployments.apps` */
function builtIn<T extends KubeObject>(name: string): Resource<T> {
  const row = ROWS.get(name);
  if (row === undefined) throw new Error(`no row of api/kinds/rows.ts is called ${name}`);
  const { group, version, kind, plural, namespaced } = row;
  return { group, version, kind, plural, namespaced };
}

export const configMaps = builtIn<objects.ConfigMap>('configmaps');
export const coreEvents = builtIn<objects.CoreEvent>('events');
export const endpoints = builtIn<objects.Endpoints>('endpoints');
export const namespaces = builtIn<objects.Namespace>('namespaces');
export const nodes = builtIn<objects.Node>('nodes');
export const persistentVolumeClaims = builtIn<objects.PersistentVolumeClaim>('persistentvolumeclaims');
export const persistentVolumes = builtIn<objects.PersistentVolume>('persistentvolumes');
export const pods = builtIn<objects.Pod>('pods');
export const replicationControllers = builtIn<objects.ReplicationController>('replicationcontrollers');
export const resourceQuotas = builtIn<objects.ResourceQuota>('resourcequotas');
export const secrets = builtIn<objects.Secret>('secrets');
export const serviceAccounts = builtIn<objects.ServiceAccount>('serviceaccounts');
export const services = builtIn<objects.Service>('services');

export const controllerRevisions = builtIn<objects.ControllerRevision>('controllerrevisions.apps');
export const daemonSets = builtIn<objects.DaemonSet>('daemonsets.apps');
export const deployments = builtIn<objects.Deployment>('deployments.apps');
export const replicaSets = builtIn<objects.ReplicaSet>('replicasets.apps');
export const statefulSets = builtIn<objects.StatefulSet>('statefulsets.apps');

export const horizontalPodAutoscalers = builtIn<objects.HorizontalPodAutoscaler>(
  'horizontalpodautoscalers.autoscaling',
);
export const cronJobs = builtIn<objects.CronJob>('cronjobs.batch');
export const jobs = builtIn<objects.Job>('jobs.batch');

export const podDisruptionBudgets = builtIn<objects.PodDisruptionBudget>('poddisruptionbudgets.policy');

export const tokenReviews = builtIn<objects.TokenReview>('tokenreviews.authentication.k8s.io');
export const subjectAccessReviews = builtIn<objects.SubjectAccessReview>('subjectaccessreviews.authorization.k8s.io');

export const certificateSigningRequests = builtIn<objects.CertificateSigningRequest>(
  'certificatesigningrequests.certificates.k8s.io',
);
export const runtimeClasses = builtIn<objects.RuntimeClass>('runtimeclasses.node.k8s.io');
export const clusterRoles = builtIn<objects.ClusterRole>('clusterroles.rbac.authorization.k8s.io');
export const customResourceDefinitions = builtIn<CustomResourceDefinition>(
  'customresourcedefinitions.apiextensions.k8s.io',
);
export const storageVersionMigrations = builtIn<objects.StorageVersionMigration>(
  'storageversionmigrations.storagemigration.k8s.io',
);
export const clusterTrustBundles = builtIn<objects.ClusterTrustBundle>('clustertrustbundles.certificates.k8s.io');
export const podCertificateRequests = builtIn<objects.PodCertificateRequest>(
  'podcertificaterequests.certificates.k8s.io',
);
export const deviceTaintRules = builtIn<objects.DeviceTaintRule>('devicetaintrules.resource.k8s.io');
export const leases = builtIn<objects.Lease>('leases.coordination.k8s.io');
export const endpointSlices = builtIn<objects.EndpointSlice>('endpointslices.discovery.k8s.io');
export const networkPolicies = builtIn<objects.NetworkPolicy>('networkpolicies.networking.k8s.io');
export const ingresses = builtIn<objects.Ingress>('ingresses.networking.k8s.io');
export const ipAddresses = builtIn<objects.IPAddress>('ipaddresses.networking.k8s.io');
export const serviceCidrs = builtIn<objects.ServiceCIDR>('servicecidrs.networking.k8s.io');
export const ingressClasses = builtIn<objects.IngressClass>('ingressclasses.networking.k8s.io');

export const deviceClasses = builtIn<objects.DeviceClass>('deviceclasses.resource.k8s.io');
export const resourceClaims = builtIn<objects.ResourceClaim>('resourceclaims.resource.k8s.io');
export const resourceClaimTemplates = builtIn<objects.ResourceClaimTemplate>('resourceclaimtemplates.resource.k8s.io');
export const resourceSlices = builtIn<objects.ResourceSlice>('resourceslices.resource.k8s.io');

export const csiDrivers = builtIn<objects.CSIDriver>('csidrivers.storage.k8s.io');
export const csiNodes = builtIn<objects.CSINode>('csinodes.storage.k8s.io');
export const csiStorageCapacities = builtIn<objects.CSIStorageCapacity>('csistoragecapacities.storage.k8s.io');
export const volumeAttachments = builtIn<objects.VolumeAttachment>('volumeattachments.storage.k8s.io');
export const volumeAttributesClasses = builtIn<objects.VolumeAttributesClass>('volumeattributesclasses.storage.k8s.io');
export const storageClasses = builtIn<objects.StorageClass>('storageclasses.storage.k8s.io');

/** For `create(podBindings, binding, { subresource: 'binding' })`: binds the pod of the binding's name to a node. */
export const podBindings = builtIn<objects.Binding>('pods');
/** For `create(serviceAccountTokens, request, { subresource: 'token' })`: a bound token of that service account. */
export const serviceAccountTokens = builtIn<objects.TokenRequest>('serviceaccounts');
