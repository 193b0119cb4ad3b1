import type { Kind } from './kind.ts';
import { APPS, CORE, type Home, row, SCALE, status, STORAGE } from './row.ts';

const ADMISSION: Home = { group: 'admissionregistration.k8s.io', version: 'v1' };
const AUTOSCALING: Home = { group: 'autoscaling', version: 'v2' };
const BATCH: Home = { group: 'batch', version: 'v1' };
const FLOW_CONTROL: Home = { group: 'flowcontrol.apiserver.k8s.io', version: 'v1' };
const NETWORKING: Home = { group: 'networking.k8s.io', version: 'v1' };
const POLICY: Home = { group: 'policy', version: 'v1' };
const NODE: Home = { group: 'node.k8s.io', version: 'v1' };
const RESOURCE: Home = { group: 'resource.k8s.io', version: 'v1' };

const AUTOSCALER = {
  hasGeneration: true,
  shortNames: ['hpa'],
  categories: ['all'],
  subresources: [status('HorizontalPodAutoscaler')],
};
const EXTENSION = { namespaced: false, hasGeneration: true, categories: ['api-extensions'] };

/** Kinds that kube-scheduler and kube-controller-manager wait for: without these rows neither could take our parts' places. */
export const TWIN_KINDS: readonly Kind[] = [
  row(CORE, 'LimitRange', 'limitranges', { shortNames: ['limits'] }),
  row(CORE, 'ReplicationController', 'replicationcontrollers', {
    hasGeneration: true,
    shortNames: ['rc'],
    categories: ['all'],
    storagePrefix: 'controllers',
    selectableFields: ['status.replicas'],
    subresources: [SCALE, status('ReplicationController')],
  }),
  row(CORE, 'ResourceQuota', 'resourcequotas', {
    shortNames: ['quota'],
    subresources: [status('ResourceQuota')],
  }),
  row(ADMISSION, 'MutatingAdmissionPolicy', 'mutatingadmissionpolicies', EXTENSION),
  row(ADMISSION, 'MutatingAdmissionPolicyBinding', 'mutatingadmissionpolicybindings', EXTENSION),
  row(ADMISSION, 'MutatingWebhookConfiguration', 'mutatingwebhookconfigurations', EXTENSION),
  row(ADMISSION, 'ValidatingAdmissionPolicy', 'validatingadmissionpolicies', {
    ...EXTENSION,
    subresources: [status('ValidatingAdmissionPolicy')],
  }),
  row(ADMISSION, 'ValidatingAdmissionPolicyBinding', 'validatingadmissionpolicybindings', EXTENSION),
  row(ADMISSION, 'ValidatingWebhookConfiguration', 'validatingwebhookconfigurations', EXTENSION),
  row({ group: 'apiregistration.k8s.io', version: 'v1' }, 'APIService', 'apiservices', {
    namespaced: false,
    categories: ['api-extensions'],
    definition: 'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIService',
    storagePrefix: 'apiregistration.k8s.io/apiservices',
    subresources: [status('APIService')],
  }),
  row(APPS, 'DaemonSet', 'daemonsets', {
    hasGeneration: true,
    shortNames: ['ds'],
    categories: ['all'],
    subresources: [status('DaemonSet')],
  }),
  row(APPS, 'StatefulSet', 'statefulsets', {
    hasGeneration: true,
    shortNames: ['sts'],
    categories: ['all'],
    subresources: [SCALE, status('StatefulSet')],
  }),
  row(AUTOSCALING, 'HorizontalPodAutoscaler', 'horizontalpodautoscalers', AUTOSCALER),
  row({ ...AUTOSCALING, version: 'v1' }, 'HorizontalPodAutoscaler', 'horizontalpodautoscalers', {
    ...AUTOSCALER,
    storedAs: AUTOSCALING,
  }),
  row(BATCH, 'CronJob', 'cronjobs', {
    hasGeneration: true,
    shortNames: ['cj'],
    categories: ['all'],
    subresources: [status('CronJob')],
  }),
  row(BATCH, 'Job', 'jobs', {
    hasGeneration: true,
    categories: ['all'],
    selectableFields: ['status.successful'],
    subresources: [status('Job')],
  }),
  row(FLOW_CONTROL, 'FlowSchema', 'flowschemas', {
    namespaced: false,
    hasGeneration: true,
    subresources: [status('FlowSchema')],
  }),
  row(FLOW_CONTROL, 'PriorityLevelConfiguration', 'prioritylevelconfigurations', {
    namespaced: false,
    hasGeneration: true,
    subresources: [status('PriorityLevelConfiguration')],
  }),
  row(NETWORKING, 'Ingress', 'ingresses', {
    hasGeneration: true,
    shortNames: ['ing'],
    storagePrefix: 'ingress',
    subresources: [status('Ingress')],
  }),
  row(NETWORKING, 'IngressClass', 'ingressclasses', { namespaced: false, hasGeneration: true }),
  row(NETWORKING, 'IPAddress', 'ipaddresses', { namespaced: false, shortNames: ['ip'] }),
  row(NETWORKING, 'NetworkPolicy', 'networkpolicies', { hasGeneration: true, shortNames: ['netpol'] }),
  row(NETWORKING, 'ServiceCIDR', 'servicecidrs', { namespaced: false, subresources: [status('ServiceCIDR')] }),
  row(POLICY, 'PodDisruptionBudget', 'poddisruptionbudgets', {
    hasGeneration: true,
    shortNames: ['pdb'],
    subresources: [status('PodDisruptionBudget')],
  }),
  row(STORAGE, 'CSIDriver', 'csidrivers', { namespaced: false }),
  row(STORAGE, 'CSINode', 'csinodes', { namespaced: false }),
  row(STORAGE, 'CSIStorageCapacity', 'csistoragecapacities'),
  row(STORAGE, 'VolumeAttachment', 'volumeattachments', {
    namespaced: false,
    subresources: [status('VolumeAttachment')],
  }),
  row(STORAGE, 'VolumeAttributesClass', 'volumeattributesclasses', { shortNames: ['vac'], namespaced: false }),
  row(NODE, 'RuntimeClass', 'runtimeclasses', { namespaced: false }),
  row({ group: 'scheduling.k8s.io', version: 'v1' }, 'PriorityClass', 'priorityclasses', {
    namespaced: false,
    hasGeneration: true,
    shortNames: ['pc'],
  }),
  row(RESOURCE, 'DeviceClass', 'deviceclasses', { namespaced: false, hasGeneration: true }),
  row(RESOURCE, 'DeviceTaintRule', 'devicetaintrules', {
    namespaced: false,
    hasGeneration: true,
    subresources: [status('DeviceTaintRule')],
  }),
  row(RESOURCE, 'ResourceClaim', 'resourceclaims', { subresources: [status('ResourceClaim')] }),
  row(RESOURCE, 'ResourceClaimTemplate', 'resourceclaimtemplates'),
  row(RESOURCE, 'ResourceSlice', 'resourceslices', {
    namespaced: false,
    hasGeneration: true,
    selectableFields: ['spec.driver', 'spec.nodeName', 'spec.pool.name'],
  }),
];
