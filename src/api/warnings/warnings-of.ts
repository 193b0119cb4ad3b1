import type { CustomResourceDefinition } from '../custom/definition.ts';
import type {
  CronJob,
  CSIDriver,
  CSIStorageCapacity,
  Endpoints,
  Ingress,
  Job,
  JobSpec,
  Node,
  ObjectMeta,
  PersistentVolume,
  PersistentVolumeClaim,
  PodTemplate,
  PodTemplateSpec,
  RuntimeClass,
  Secret,
  Service,
  ServiceAccount,
  StatefulSet,
  StorageClass,
  UnknownObject,
} from '../objects.ts';
import { dns1123Label } from '../validation/names.ts';
import { addressWarning, networkWarning } from './address-warnings.ts';
import { labelDeprecation, termWarnings } from './node-labels.ts';
import { podWarnings } from './pod-warnings.ts';
import { serviceWarnings } from './service-warnings.ts';
import { claimWarnings, pluginWarnings } from './volume-warnings.ts';
import { unknownFormats } from '../custom/warnings.ts';

const MOUNTABLE_SECRETS = 'kubernetes.io/enforce-mountable-secrets';
const INGRESS_CLASS = 'kubernetes.io/ingress.class';
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';
const OPTIONS_ANNOTATION = 'volume.beta.kubernetes.io/mount-options';
const USE_CLASS = 'deprecated since v1.8; use "storageClassName" attribute instead';
const FQDN_DEPRECATED = 'spec.addressType: FQDN endpoints are deprecated';
const MANY_INDEXES =
  'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail';

/** @param old null for a new object */
type Warnings = (object: UnknownObject, old: UnknownObject | null) => string[];

/**
 * What is right in an object and still will not do what its user expects: upstream's WarningsOnCreate and WarningsOnUpdate,
 * with their texts. @param resource as `deployments.apps`
 */
export function warningsOf(resource: string, object: UnknownObject, old: UnknownObject | null): string[] {
  return BY_RESOURCE.get(resource)?.(object, old) ?? [];
}

interface Workload extends UnknownObject {
  readonly spec?: { readonly template?: PodTemplateSpec };
}

const ofWorkload: Warnings = (object, old) => {
  if (!isNewSpec(object, old)) return [];
  return podWarnings((object as Workload).spec?.template ?? {}, 'spec.template.');
};

const ofNamedWorkload: Warnings = (object, old) => [...nameWarning(object.metadata, old), ...ofWorkload(object, old)];

const BY_RESOURCE: ReadonlyMap<string, Warnings> = new Map<string, Warnings>([
  [
    'pods',
    (object, old) =>
      old === null ? [...nameWarning(object.metadata, null, "the Pod's hostname"), ...podWarnings(object)] : [],
  ],
  ['podtemplates', (object) => podWarnings((object as PodTemplate).template ?? {}, 'template.')],
  ['replicationcontrollers', ofNamedWorkload],
  ['replicasets.apps', ofNamedWorkload],
  ['deployments.apps', ofNamedWorkload],
  ['daemonsets.apps', ofWorkload],
  ['statefulsets.apps', (object, old) => [...ofWorkload(object, old), ...ofStatefulSet(object as StatefulSet)]],
  ['jobs.batch', ofJob],
  ['cronjobs.batch', ofCronJob],
  ['services', (object) => serviceWarnings(object as Service)],
  ['endpoints', (object) => ofEndpoints(object as Endpoints)],
  ['endpointslices.discovery.k8s.io', (object) => (object['addressType'] === 'FQDN' ? [FQDN_DEPRECATED] : [])],
  ['secrets', (object) => ofSecret(object as Secret)],
  [
    'csidrivers.storage.k8s.io',
    (object, old) => (isNewSpec(object, old) ? ofCsiDriver(object as unknown as CSIDriver) : []),
  ],
  ['customresourcedefinitions.apiextensions.k8s.io', ofDefinition],
  ['nodes', (object) => ofNode(object as Node)],
  ['serviceaccounts', ofServiceAccount],
  ['persistentvolumes', (object) => ofVolume(object as PersistentVolume)],
  ['persistentvolumeclaims', (object) => ofClaim(object as PersistentVolumeClaim)],
  ['ingresses.networking.k8s.io', (object, old) => (old === null ? ofIngress(object as Ingress) : [])],
  ['runtimeclasses.node.k8s.io', (object) => ofRuntimeClass(object as unknown as RuntimeClass)],
  ['storageclasses.storage.k8s.io', (object) => ofStorageClass(object as unknown as StorageClass)],
  ['csistoragecapacities.storage.k8s.io', (object) => ofCapacity(object as unknown as CSIStorageCapacity)],
]);

function isNewSpec({ metadata }: UnknownObject, old: UnknownObject | null): boolean {
  return old === null || metadata?.generation !== old.metadata?.generation;
}

function nameWarning(
  { name = '' }: ObjectMeta = {},
  old: UnknownObject | null,
  use = 'Pod names and hostnames',
): string[] {
  const wrong = old === null ? dns1123Label(name) : [];
  if (wrong.length === 0) return [];
  return [
    `metadata.name: this is used in ${use}, which can result in surprising behavior; a DNS label is recommended: [${wrong.join(' ')}]`,
  ];
}

function ofStatefulSet({ spec }: StatefulSet): string[] {
  const claims = (spec?.volumeClaimTemplates ?? []).flatMap((claim, i) =>
    claimWarnings(claim.spec, `spec.volumeClaimTemplates[${i}]`),
  );
  if ((spec?.revisionHistoryLimit ?? 0) >= 0) return claims;
  return [
    ...claims,
    'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended',
  ];
}

function ofJob(object: UnknownObject, old: UnknownObject | null): string[] {
  const warnings = isNewSpec(object, old) ? ofJobSpec((object as Job).spec, 'spec') : [];
  return [...nameWarning(object.metadata, old), ...warnings];
}

function ofCronJob(object: UnknownObject, old: UnknownObject | null): string[] {
  const { spec } = object as unknown as CronJob;
  const warnings = isNewSpec(object, old) ? ofJobSpec(spec?.jobTemplate.spec, 'spec.jobTemplate.spec') : [];
  const zone = /TZ/.test(spec?.schedule ?? '')
    ? [
        `cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details`,
      ]
    : [];
  return [...nameWarning(object.metadata, old), ...warnings, ...(old === null ? [] : zone)];
}

function ofJobSpec(spec: JobSpec | undefined, at: string): string[] {
  const { completionMode, completions = 0, parallelism = 0, template = {} } = spec ?? {};
  const isHuge = completionMode === 'Indexed' && completions > 100_000 && parallelism > 10_000;
  return [...(isHuge ? [`${at}: ${MANY_INDEXES}`] : []), ...podWarnings(template, `${at}.template.`)];
}

function ofEndpoints({ metadata, subsets = [] }: Endpoints): string[] {
  if (metadata?.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller') return [];
  return subsets.flatMap(({ addresses = [], notReadyAddresses = [] }, i) =>
    Object.entries({ addresses, notReadyAddresses }).flatMap(([field, list]) =>
      list.flatMap(({ ip }, j) => addressWarning(ip, `subsets[${i}].${field}[${j}].ip`)),
    ),
  );
}

/** Whether certificate and key belong together shows when they are used. */
function ofSecret({ type, data = {} }: Secret): string[] {
  if (type !== 'kubernetes.io/tls') return [];
  const lacksPem = (key: string): boolean => !atob(data[key] ?? '').includes('-----BEGIN ');
  if (lacksPem('tls.crt')) return ['tls: failed to find any PEM data in certificate input'];
  return lacksPem('tls.key') ? ['tls: failed to find any PEM data in key input'] : [];
}

function ofCsiDriver({ spec }: CSIDriver): string[] {
  if (spec.tokenRequests === undefined || spec.serviceAccountTokenInSecrets !== undefined) return [];
  return [
    'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes',
  ];
}

function ofDefinition(object: UnknownObject, old: UnknownObject | null): string[] {
  if (!isNewSpec(object, old)) return [];
  const formatsOf = (one: UnknownObject): Set<string> => unknownFormats(one as unknown as CustomResourceDefinition);
  const known = old === null ? new Set() : formatsOf(old);
  const added = [...formatsOf(object)].filter((format) => !known.has(format));
  return added.map((format) => `unrecognized format ${JSON.stringify(format)}`);
}

function ofNode({ spec = {} }: Node): string[] {
  return [
    ...(spec.externalID ? ['spec.externalID: this field is deprecated, and is unused by Kubernetes'] : []),
    ...(spec.podCIDRs ?? []).flatMap((cidr, i) => networkWarning(cidr, `spec.podCIDRs[${i}]`)),
  ];
}

function ofServiceAccount(object: UnknownObject, old: UnknownObject | null): string[] {
  const has = ({ metadata }: ServiceAccount): boolean => MOUNTABLE_SECRETS in (metadata?.annotations ?? {});
  if (!has(object as ServiceAccount) || (old !== null && has(old as ServiceAccount))) return [];
  return [
    `metadata.annotations[${MOUNTABLE_SECRETS}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets`,
  ];
}

function ofVolume({ metadata, spec }: PersistentVolume): string[] {
  const annotations = metadata?.annotations ?? {};
  const warnings = [
    ...(CLASS_ANNOTATION in annotations ? [`metadata.annotations[${CLASS_ANNOTATION}]: ${USE_CLASS}`] : []),
    ...(OPTIONS_ANNOTATION in annotations
      ? [`metadata.annotations[${OPTIONS_ANNOTATION}]: deprecated since v1.31; use "mountOptions" attribute instead`]
      : []),
  ];
  if (spec === undefined) return warnings;
  if (spec.persistentVolumeReclaimPolicy === 'Recycle')
    warnings.push(
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
    );
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return [
    ...warnings,
    ...terms.flatMap((term, i) => termWarnings(term, `spec.nodeAffinity.required.nodeSelectorTerms[${i}]`)),
    // Upstream is silent on these two in a PersistentVolume.
    ...pluginWarnings(spec, 'spec').filter((text) => !/^spec\.(?:flocker|quobyte):/.test(text)),
  ];
}

function ofClaim({ metadata, spec }: PersistentVolumeClaim): string[] {
  const isOld = CLASS_ANNOTATION in (metadata?.annotations ?? {});
  return [
    ...(isOld ? [`metadata.annotations[${CLASS_ANNOTATION}]: ${USE_CLASS}`] : []),
    ...claimWarnings(spec, 'spec'),
  ];
}

function ofIngress({ metadata, spec }: Ingress): string[] {
  const isOld = INGRESS_CLASS in (metadata?.annotations ?? {}) && spec?.ingressClassName === undefined;
  return isOld ? [`annotation "${INGRESS_CLASS}" is deprecated, please use 'spec.ingressClassName' instead`] : [];
}

function ofRuntimeClass({ scheduling }: RuntimeClass): string[] {
  return Object.keys(scheduling?.nodeSelector ?? {}).flatMap((label) => {
    const why = labelDeprecation(label);
    return why === undefined ? [] : [`scheduling.nodeSelector: ${why}`];
  });
}

function ofStorageClass({ allowedTopologies = [] }: StorageClass): string[] {
  return allowedTopologies.flatMap(({ matchLabelExpressions = [] }, i) =>
    matchLabelExpressions.flatMap(({ key }, j) => {
      const why = labelDeprecation(key);
      return why === undefined ? [] : [`allowedTopologies[${i}].matchLabelExpressions[${j}].key: ${why}`];
    }),
  );
}

function ofCapacity({ nodeTopology }: CSIStorageCapacity): string[] {
  return Object.keys(nodeTopology?.matchLabels ?? {}).flatMap((label) => {
    const why = labelDeprecation(label);
    return why === undefined ? [] : [`nodeTopology.matchLabels.${label}: ${why}`];
  });
}
