import type { Fields } from '../../src/api/patch/safe-keys.ts';

/** The smallest valid object of each kind that needs more than its required fields, without type and name. */

const labels = { app: 'web' };
const selector = { matchLabels: labels };
const podSpec = { containers: [{ name: 'web', image: 'web:1' }] };
const template = { metadata: { labels }, spec: podSpec };
const workload = { spec: { selector, template } };
const jobSpec = { template: { spec: { ...podSpec, restartPolicy: 'Never' } } };
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const rule = { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] };
const policyRule = { apiGroups: [''], resources: ['pods'], verbs: ['get'] };
const webhook = {
  name: 'hook.example.com',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  clientConfig: { service: { name: 'web', namespace: 'default' } },
};
const binding = { roleRef: { kind: 'ClusterRole', name: 'view' }, subjects: [{ kind: 'User', name: 'ann' }] };
const review = { spec: { user: 'ann', resourceAttributes: { namespace: 'default', verb: 'get' } } };
const request = { name: 'web', exactly: { deviceClassName: 'web' } };
const schema = { type: 'object', properties: { spec: { type: 'object', properties: { size: { type: 'string' } } } } };
const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const SIGNING_REQUEST = `-----BEGIN CERTIFICATE REQUEST-----
MIGNMEECAQAwDjEMMAoGA1UEAwwDd2ViMCowBQYDK2VwAyEAA5tM5lZfE920iqFo
WzwnHMaRz+DT8QmMNIBpPuNG9OqgADAFBgMrZXADQQDd3NTlMj1ktYnXfqPxQ97E
Um+cJXaLaMJ4MdaBxGCuHL6wvWHO2NTPLFUPuoxRsqrsEIBssHXKT0IFzeJqCs8A
-----END CERTIFICATE REQUEST-----
`;

const AUTHORITY = `-----BEGIN CERTIFICATE-----
MIIBMjCB5aADAgECAhQK6JvTeni78FOIkdI5W/SW6ln29DAFBgMrZXAwDjEMMAoG
A1UEAwwDd2ViMCAXDTI2MTIyNjAxNTIxM1oYDzIxMjYxMjAyMDE1MjEzWjAOMQww
CgYDVQQDDAN3ZWIwKjAFBgMrZXADIQA/SXAjvsYYba4s40027uXfqgWK+at4FMHA
itKf3nOuoaNTMFEwHQYDVR0OBBYEFFJtIs/sPB+jN5FbvfMix4vfWLJoMB8GA1Ud
IwQYMBaAFFJtIs/sPB+jN5FbvfMix4vfWLJoMA8GA1UdEwEB/wQFMAMBAf8wBQYD
K2VwA0EALcWsC1Zq1Ia85npFwRnPYROfapd3wr6aUx+WRre6wiTojbh/tVbFbXh6
lUUtcMZc4S2Foe3U/hqSVriWZNnsBw==
-----END CERTIFICATE-----
`;
const owners = {
  podName: 'web',
  podUID: 'a',
  serviceAccountName: 'web',
  serviceAccountUID: 'b',
  nodeName: 'web',
  nodeUID: 'c',
};

/** By kind, or by `apiVersion kind` where two versions differ. */
export const SEEDS: Readonly<Record<string, Fields>> = {
  APIService: {
    metadata: { name: 'v1.example.com' },
    spec: { group: 'example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 10 },
  },
  CertificateSigningRequest: {
    spec: { request: btoa(SIGNING_REQUEST), signerName: 'example.com/web', usages: ['client auth'] },
  },
  ClusterRole: { rules: [policyRule] },
  ClusterRoleBinding: binding,
  ClusterTrustBundle: { spec: { trustBundle: AUTHORITY } },
  ControllerRevision: { data: { spec: {} } },
  CronJob: { spec: { schedule: '0 3 * * *', jobTemplate: { spec: jobSpec } } },
  CSIStorageCapacity: { storageClassName: 'web' },
  CustomResourceDefinition: {
    metadata: { name: 'beds.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Bed', plural: 'beds' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
    },
  },
  DaemonSet: workload,
  Deployment: workload,
  DeviceTaintRule: { spec: { taint: { key: 'web', effect: 'NoSchedule' } } },
  Endpoints: { subsets: [{ addresses: [{ ip: '10.1.2.3' }], ports: [{ port: 80 }] }] },
  EndpointSlice: { addressType: 'IPv4', endpoints: [{ addresses: ['10.1.2.3'] }] },
  'v1 Event': { involvedObject: { kind: 'Pod', namespace: 'default', name: 'web' } },
  'events.k8s.io/v1 Event': {
    regarding: { kind: 'Pod', namespace: 'default', name: 'web' },
    eventTime: '2026-01-02T03:04:05.000006Z',
    reportingController: 'example.com/web',
    reportingInstance: 'web',
    action: 'Start',
    reason: 'Started',
    type: 'Normal',
  },
  FlowSchema: { spec: { priorityLevelConfiguration: { name: 'web' } } },
  HorizontalPodAutoscaler: { spec: { scaleTargetRef: target, maxReplicas: 5 } },
  Ingress: { spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } },
  IngressClass: { spec: { controller: 'example.com/web' } },
  IPAddress: { metadata: { name: '10.97.0.9' }, spec: { parentRef: { resource: 'services', name: 'web' } } },
  Job: { spec: jobSpec },
  LimitRange: { spec: { limits: [{ type: 'Container' }] } },
  LocalSubjectAccessReview: { metadata: { namespace: 'default' }, ...review },
  MutatingAdmissionPolicy: {
    spec: {
      matchConstraints: { resourceRules: [rule] },
      reinvocationPolicy: 'Never',
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: '[]' } }],
    },
  },
  MutatingAdmissionPolicyBinding: { spec: { policyName: 'web' } },
  MutatingWebhookConfiguration: { webhooks: [webhook] },
  PersistentVolume: {
    spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/a' } },
  },
  PersistentVolumeClaim: { spec: claimSpec },
  Pod: { spec: podSpec },
  PodTemplate: { template },
  PriorityLevelConfiguration: { spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } } },
  ReplicaSet: workload,
  ReplicationController: { spec: { selector: labels, template } },
  ResourceClaim: { spec: { devices: { requests: [request] } } },
  ResourceClaimTemplate: { spec: { spec: { devices: { requests: [request] } } } },
  PodCertificateRequest: {
    spec: { ...owners, signerName: 'example.com/web', stubPKCS10Request: SIGNING_REQUEST.replaceAll(/-.*|\n/g, '') },
  },
  StorageVersionMigration: { spec: { resource: { group: 'apps', resource: 'deployments' } } },
  ResourceSlice: {
    spec: { driver: 'example.com', nodeName: 'web', pool: { name: 'web', generation: 1, resourceSliceCount: 1 } },
  },
  Role: { rules: [policyRule] },
  RoleBinding: binding,
  SelfSubjectAccessReview: { metadata: {}, spec: { resourceAttributes: { verb: 'get' } } },
  SelfSubjectReview: { metadata: {} },
  SelfSubjectRulesReview: { metadata: {}, spec: { namespace: 'default' } },
  Service: { spec: { selector: labels, ports: [{ port: 80 }] } },
  ServiceCIDR: { spec: { cidrs: ['10.200.0.0/24'] } },
  StatefulSet: workload,
  SubjectAccessReview: { metadata: {}, ...review },
  TokenReview: { metadata: {}, spec: { token: 'web' } },
  ValidatingAdmissionPolicy: {
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'true' }] },
  },
  ValidatingAdmissionPolicyBinding: { spec: { policyName: 'web', validationActions: ['Deny'] } },
  ValidatingWebhookConfiguration: { webhooks: [webhook] },
  VolumeAttachment: { spec: { attacher: 'example.com', nodeName: 'web', source: { persistentVolumeName: 'web' } } },
  VolumeAttributesClass: { driverName: 'example.com', parameters: { speed: 'fast' } },
};

const metric = { target: { type: 'AverageValue', averageValue: '1' } };

/** Valid values, by type, by `Type.field` or by the field's name, where the schema alone gives none. */
export const SAMPLES: Readonly<Record<string, unknown>> = {
  accessModes: ['ReadWriteOnce'],
  apiGroup: 'example.com',
  apiVersion: 'v1',
  cidr: '10.1.0.0/16',
  clusterIP: '10.96.7.7',
  clusterIPs: ['10.96.7.7'],
  controllerName: 'example.com/web',
  diskURI: 'https://example.com/disk',
  except: ['10.1.2.0/24'],
  expirationSeconds: 3600,
  expression: 'true',
  externalIPs: ['10.1.2.3'],
  fieldPath: 'metadata.name',
  finalizers: ['example.com/web'],
  healthCheckNodePort: 30_081,
  ip: '10.1.2.3',
  iqn: 'iqn.2026-01.com.example:web',
  jsonPath: '.spec.size',
  managedBy: 'example.com/web',
  nameservers: ['10.1.2.3'],
  namespace: 'default',
  nodePort: 30_080,
  nonResourceURLs: ['/web'],
  podCIDR: '10.1.0.0/24',
  podCIDRs: ['10.1.0.0/24'],
  protocol: 'TCP',
  rule: 'true',
  specReplicasPath: '.spec.replicas',
  statusReplicasPath: '.status.replicas',
  timeZone: 'Europe/Oslo',
  url: 'https://example.com/web',
  'ContainerRestartRule.action': 'Restart',
  'ContainerRestartRuleOnExitCodes.operator': 'In',
  'Container.restartPolicy': 'Always',
  'CSIDriverSpec.fsGroupPolicy': 'File',
  'CSIDriverSpec.volumeLifecycleModes': ['Ephemeral'],
  'CSIDriverSpec.nodeAllocatableUpdatePeriodSeconds': 10,
  'CustomResourceColumnDefinition.type': 'string',
  'HTTPIngressPath.path': '/web',
  'NFSVolumeSource.path': '/web',
  'PodOS.name': 'linux',
  'QuobyteVolumeSource.registry': 'web:7861',
  'ResourceFieldSelector.resource': 'limits.cpu',
  'Toleration.effect': 'NoExecute',
  ContainerResizePolicy: { resourceName: 'cpu', restartPolicy: 'NotRequired' },
  ContainerResourceMetricSource: { name: 'cpu', container: 'web', ...metric },
  ContainerRestartRule: { action: 'Restart', exitCodes: { operator: 'In', values: [1] } },
  DeviceAttribute: { string: 'web' },
  DeviceClaimConfiguration: { opaque: { driver: 'example.com', parameters: {} } },
  DeviceClassConfiguration: { opaque: { driver: 'example.com', parameters: {} } },
  DeviceConstraint: { matchAttribute: 'example.com/web' },
  DeviceSelector: { cel: { expression: 'true' } },
  ClusterTrustBundleProjection: { name: 'web', path: 'roots' },
  PodCertificateProjection: { signerName: 'example.com/web', keyType: 'ED25519', credentialBundlePath: 'both' },
  'PodCertificateProjection.maxExpirationSeconds': 3600,
  'PodCertificateProjection.userAnnotations': { 'example.com/web': 'a' },
  'PodCertificateRequestSpec.maxExpirationSeconds': 3600,
  'PodCertificateRequestSpec.unverifiedUserAnnotations': { 'example.com/web': 'a' },
  'ClusterTrustBundleProjection.signerName': 'example.com/web',
  DeviceTaint: { key: 'web', effect: 'NoSchedule' },
  DeviceToleration: { key: 'web' },
  DownwardAPIVolumeFile: { path: 'web', fieldRef: { fieldPath: 'metadata.name' } },
  EnvFromSource: { secretRef: { name: 'web' } },
  EnvVarSource: { fieldRef: { fieldPath: 'metadata.name' } },
  EphemeralVolumeSource: { volumeClaimTemplate: { spec: claimSpec } },
  ExecAction: { command: ['web'] },
  FCVolumeSource: { targetWWNs: ['web'], lun: 1 },
  FlockerVolumeSource: { datasetName: 'web' },
  FlowDistinguisherMethod: { type: 'ByUser' },
  HPAScalingPolicy: { type: 'Pods', value: 1, periodSeconds: 60 },
  HTTPIngressPath: { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } },
  ImageVolumeSource: { reference: 'web:1' },
  LabelSelector: selector,
  LabelSelectorRequirement: { key: 'app', operator: 'In', values: ['web'] },
  LifecycleHandler: { exec: { command: ['web'] } },
  MetricSpec: { type: 'Resource', resource: { name: 'cpu', ...metric } },
  MetricTarget: metric.target,
  NamedRuleWithOperations: rule,
  NetworkPolicyPeer: { podSelector: {} },
  NetworkPolicyPort: { port: 1 },
  NodeSelector: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'app', operator: 'Exists' }] }] },
  NodeSelectorRequirement: { key: 'metadata.name', operator: 'In', values: ['web'] },
  ObjectMeta: {},
  ParamRef: { name: 'web', parameterNotFoundAction: 'Deny' },
  PersistentVolumeClaim: { metadata: { name: 'web' }, spec: claimSpec },
  PersistentVolumeClaimSpec: claimSpec,
  PersistentVolumeSpec: { accessModes: ['ReadWriteOnce'], csi: { driver: 'example.com', volumeHandle: 'web' } },
  PodDNSConfigOption: { name: 'web' },
  PodFailurePolicyRule: { action: 'FailJob', onExitCodes: { operator: 'In', values: [1] } },
  PodResourceClaim: { name: 'web', resourceClaimName: 'web' },
  PolicyRulesWithSubjects: {
    subjects: [{ kind: 'User', user: { name: 'ann' } }],
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/web'] }],
  },
  Probe: { tcpSocket: { port: 80 } },
  ResourcePolicyRule: { ...policyRule, clusterScope: true },
  RuleWithOperations: rule,
  ScaleIOPersistentVolumeSource: { gateway: 'web', system: 'web', volumeName: 'web', secretRef: { name: 'web' } },
  ScaleIOVolumeSource: { gateway: 'web', system: 'web', volumeName: 'web', secretRef: { name: 'web' } },
  ScopedResourceSelectorRequirement: { scopeName: 'PriorityClass', operator: 'In', values: ['web'] },
  SecretReference: { name: 'web', namespace: 'default' },
  SecretVolumeSource: { secretName: 'web' },
  StorageOSPersistentVolumeSource: { volumeName: 'web' },
  StorageOSVolumeSource: { volumeName: 'web' },
  Toleration: { key: 'web' },
  TypedLocalObjectReference: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'web' },
  TypedObjectReference: { apiGroup: 'example.com', kind: 'Web', name: 'web' },
  VolumeNodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'app', operator: 'Exists' }] }] } },
};

const volume = { name: 'web', persistentVolumeClaim: { claimName: 'web' } };

/** Fields that a field needs beside it to be valid, by `Type.field`. Undefined takes one away. */
export const BESIDE: Readonly<Record<string, Fields>> = {
  'APIServiceSpec.caBundle': { service: { name: 'web', namespace: 'default' } },
  'AppArmorProfile.localhostProfile': { type: 'Localhost' },
  'ClusterTrustBundleProjection.labelSelector': { signerName: 'example.com/web', name: undefined },
  'ClusterTrustBundleProjection.signerName': { name: undefined },
  'Container.restartPolicyRules': { restartPolicy: 'Never' },
  'CustomResourceConversion.webhook': { strategy: 'Webhook' },
  'CustomResourceDefinitionVersion.deprecationWarning': { deprecated: true },
  'DeviceRequest.firstAvailable': { exactly: undefined },
  'JobSpec.backoffLimitPerIndex': { completionMode: 'Indexed', completions: 3 },
  'JobSpec.maxFailedIndexes': { completionMode: 'Indexed', completions: 3, backoffLimitPerIndex: 1 },
  'JobSpec.successPolicy': { completionMode: 'Indexed', completions: 3 },
  'MetricSpec.containerResource': { type: 'ContainerResource' },
  'MetricSpec.external': { type: 'External' },
  'MetricSpec.object': { type: 'Object' },
  'MetricSpec.pods': { type: 'Pods' },
  'Mutation.applyConfiguration': { patchType: 'ApplyConfiguration' },
  'PersistentVolumeSpec.local': { nodeAffinity: SAMPLES['VolumeNodeAffinity'] },
  'PodAffinityTerm.matchLabelKeys': { labelSelector: selector },
  'PodAffinityTerm.mismatchLabelKeys': { labelSelector: selector },
  'PodFailurePolicyRule.onPodConditions': { onExitCodes: undefined },
  'PodSpec.containers': { volumes: [volume] },
  'PersistentVolumeSpec.capacity': { capacity: { storage: '1Gi' } },
  'PodSpec.initContainers': { volumes: [volume] },
  'Device.bindingConditions': { bindingFailureConditions: ['failed'] },
  'ResourceSliceSpec.allNodes': { nodeName: undefined },
  'ResourceSliceSpec.nodeSelector': { nodeName: undefined },
  'ResourceSliceSpec.perDeviceNodeSelection': { nodeName: undefined },
  'SeccompProfile.localhostProfile': { type: 'Localhost' },
  'ServiceBackendPort.name': { number: undefined },
  'ServiceSpec.allocateLoadBalancerNodePorts': { type: 'LoadBalancer' },
  'ServiceSpec.clusterIPs': { clusterIP: '10.96.7.7' },
  'ServiceSpec.externalName': { type: 'ExternalName' },
  'ServiceSpec.externalTrafficPolicy': { type: 'NodePort' },
  'ServiceSpec.healthCheckNodePort': { type: 'LoadBalancer', externalTrafficPolicy: 'Local' },
  'ServiceSpec.loadBalancerClass': { type: 'LoadBalancer' },
  'ServiceSpec.loadBalancerSourceRanges': { type: 'LoadBalancer' },
  'ServiceSpec.ports': { type: 'NodePort' },
  'ServiceSpec.sessionAffinityConfig': { sessionAffinity: 'ClientIP' },
  'Subject.group': { kind: 'Group' },
  'Subject.serviceAccount': { kind: 'ServiceAccount' },
  'Toleration.tolerationSeconds': { effect: 'NoExecute' },
  'TopologySpreadConstraint.matchLabelKeys': { labelSelector: selector },
  'VolumeAttachmentSource.inlineVolumeSpec': { persistentVolumeName: undefined },
  'VolumeMount.recursiveReadOnly': { readOnly: true },
  'WebhookClientConfig.url': { service: undefined },
};

/** Types of which only one struct may be set. */
export const UNIONS: ReadonlySet<string> = new Set([
  'DownwardAPIVolumeFile',
  'EnvFromSource',
  'EnvVarSource',
  'IngressBackend',
  'LifecycleHandler',
  'MetricSpec',
  'Mutation',
  'NetworkPolicyPeer',
  'PersistentVolumeSpec',
  'Probe',
  'Subject',
  'Volume',
  'VolumeProjection',
]);
