import type { Authority } from '../pki/pki.ts';
import type { CreateController } from './controller.ts';
import { createAttachDetachController } from './volumes/attach-detach.ts';
import { createAutoscalerController } from './workloads/autoscaler.ts';
import { createEphemeralVolumeController } from './volumes/ephemeral-volume.ts';
import { createNodeTtlController } from './nodes/node-ttl.ts';
import { createServiceAccountSecretController } from './identity/service-account-secret.ts';
import type { Probe } from './nodes/node-monitor.ts';
import { createBootstrapTokenCleaner } from './identity/bootstrap-token-cleaner.ts';
import { createCertificateController } from './identity/certificates.ts';
import { createClusterRoleAggregation } from './identity/cluster-role-aggregation.ts';
import { createCronJobController } from './workloads/cron-job.ts';
import { createDaemonSetController } from './workloads/daemon-set.ts';
import { createDefaultClass } from './volumes/default-class.ts';
import { createDeploymentController } from './workloads/deployment.ts';
import { createDisruptionController } from './workloads/disruption.ts';
import { createEndpointSliceMirroringController } from './services/endpoint-slice-mirroring.ts';
import { createEndpointSliceController } from './services/endpoint-slice.ts';
import { createEndpointsController } from './services/endpoints.ts';
import { createGarbageCollector } from './objects/garbage-collector.ts';
import { type AddressSurroundings, createLoadBalancerController } from './services/load-balancer.ts';
import { createLocalProvisioner } from './volumes/local-provisioner.ts';
import { createLocalStorage } from './volumes/local-storage.ts';
import { createJobController } from './workloads/job.ts';
import { createLostVolumeNotices } from './volumes/lost-volume.ts';
import { createMirrorFailover } from './volumes/mirror-failover.ts';
import { createMirrorProvisioner } from './volumes/mirror-provisioner.ts';
import { createNamespaceController } from './objects/namespace.ts';
import { createNfsProvisioner } from './volumes/nfs-provisioner.ts';
import { createNodeIpamController } from './nodes/node-ipam.ts';
import { createNodeLifecycleController } from './nodes/node-lifecycle.ts';
import { createPodGarbageCollector } from './nodes/pod-gc.ts';
import { createReplicaSetController, createReplicationController } from './workloads/replica-set.ts';
import { createResourceClaimController } from './devices/resource-claim.ts';
import { createResourceQuotaController } from './objects/resource-quota.ts';
import { createRespreadController } from './nodes/respread.ts';
import { createRootCaController } from './identity/root-ca.ts';
import { createServiceAccountController } from './identity/service-account.ts';
import { createServiceRangeController } from './services/service-range.ts';
import { createStandbyImagesController } from './nodes/standby-images.ts';
import { createStatefulSetController } from './workloads/stateful-set.ts';
import { createStorageMigrator } from './objects/storage-migrator.ts';
import { createTaintEvictionController } from './nodes/taint-eviction.ts';
import { createVolumeBinder } from './volumes/volume-binder.ts';
import {
  createAttributesClassProtection,
  createClaimProtection,
  createVolumeProtection,
} from './volumes/volume-protection.ts';
import { createTtlAfterFinishedController } from './workloads/ttl-after-finished.ts';
import { createDeviceTaintEviction } from './devices/device-taint-eviction.ts';
import { createApiTrustBundlePublisher } from './identity/api-trust-bundle.ts';
import { createPodCertificateCleaner } from './identity/pod-certificate-cleaner.ts';

/** What single controllers need to know. */
export interface ControllerSettings {
  /** The cluster's authority: published to pods, and the signer of boards' certificates. */
  readonly authority: Authority;
  /** Names and addresses of the API as a whole: no board gets a certificate for one. */
  readonly apiNames?: ReadonlySet<string>;
  /** Looks up who on the home's network has an address; without it, Services get addresses unchecked. */
  readonly whoHas?: AddressSurroundings['whoHas'];
  readonly networks?: AddressSurroundings['networks'];
  /** The pods' network, from which each Node gets its part. */
  readonly clusterCidr: string;
  readonly ipv6Prefix?: string | undefined;
  /** How boards that do not renew their Lease are asked after; a knock at their kubelet's port unless set. */
  readonly probe?: Probe;
}

/** Upstream's name, its service account in kube-system (bootstrappolicy/controller_policy.go), and how it is made. */
type Entry = readonly [name: string, account: string, create: CreateController];

/** All controllers. */
export function allControllers(settings: ControllerSettings): readonly Entry[] {
  const { authority, apiNames, clusterCidr, whoHas = async () => undefined } = settings;
  return [
    ['replicaset-controller', 'replicaset-controller', createReplicaSetController],
    ['replicationcontroller-controller', 'replication-controller', createReplicationController],
    ['deployment-controller', 'deployment-controller', createDeploymentController],
    ['statefulset-controller', 'statefulset-controller', createStatefulSetController],
    ['daemonset-controller', 'daemon-set-controller', createDaemonSetController],
    ['job-controller', 'job-controller', createJobController],
    ['cronjob-controller', 'cronjob-controller', createCronJobController],
    ['ttl-after-finished-controller', 'ttl-after-finished-controller', createTtlAfterFinishedController],
    ['disruption-controller', 'disruption-controller', createDisruptionController],
    ['endpointslice-controller', 'endpointslice-controller', createEndpointSliceController],
    ['endpointslice-mirroring-controller', 'endpointslicemirroring-controller', createEndpointSliceMirroringController],
    ['endpoints-controller', 'endpoint-controller', createEndpointsController],
    ['namespace-controller', 'namespace-controller', createNamespaceController],
    ['serviceaccount-controller', 'service-account-controller', createServiceAccountController],
    ['clusterrole-aggregation-controller', 'clusterrole-aggregation-controller', createClusterRoleAggregation],
    ['resourceclaim-controller', 'resource-claim-controller', createResourceClaimController],
    ['device-taint-eviction-controller', 'device-taint-eviction-controller', createDeviceTaintEviction],
    ['podcertificaterequest-cleaner-controller', 'podcertificaterequestcleaner', createPodCertificateCleaner],
    [
      'kube-apiserver-serving-clustertrustbundle-publisher-controller',
      'kube-apiserver-serving-clustertrustbundle-publisher',
      createApiTrustBundlePublisher(authority.certPem),
    ],
    ['resourcequota-controller', 'resourcequota-controller', createResourceQuotaController],
    ['root-ca-certificate-publisher-controller', 'root-ca-cert-publisher', createRootCaController(authority.certPem)],
    ['node-ipam-controller', 'node-controller', createNodeIpamController(clusterCidr, settings.ipv6Prefix)],
    ['node-lifecycle-controller', 'node-controller', createNodeLifecycleController(settings.probe)],
    ['taint-eviction-controller', 'node-controller', createTaintEvictionController(settings.probe)],
    ['respread-controller', 'node-controller', createRespreadController],
    ['standby-images-controller', 'node-controller', createStandbyImagesController],
    ['pod-garbage-collector-controller', 'pod-garbage-collector', createPodGarbageCollector],
    ['garbage-collector-controller', 'generic-garbage-collector', createGarbageCollector],
    ['persistentvolume-binder-controller', 'persistent-volume-binder', createVolumeBinder],
    ['persistentvolumeclaim-protection-controller', 'pvc-protection-controller', createClaimProtection],
    ['persistentvolume-protection-controller', 'pv-protection-controller', createVolumeProtection],
    [
      'volumeattributesclass-protection-controller',
      'volumeattributesclass-protection-controller',
      createAttributesClassProtection,
    ],
    ['persistentvolume-attach-detach-controller', 'attachdetach-controller', createAttachDetachController],
    ['lost-volume-controller', 'persistent-volume-binder', createLostVolumeNotices],
    ['local-volume-provisioner', 'local-volume-provisioner', createLocalProvisioner],
    ['nfs-volume-provisioner', 'local-volume-provisioner', createNfsProvisioner],
    ['mirrored-volume-provisioner', 'local-volume-provisioner', createMirrorProvisioner],
    ['mirrored-volume-controller', 'mirrored-volume-controller', createMirrorFailover],
    ['default-class-controller', 'local-volume-provisioner', createDefaultClass],
    ['local-storage-controller', 'local-volume-provisioner', createLocalStorage],
    [
      'certificatesigningrequest-signing-controller',
      'certificate-controller',
      createCertificateController(authority, apiNames),
    ],
    [
      'service-lb-controller',
      'service-controller',
      createLoadBalancerController({ whoHas, apiNames: apiNames ?? new Set(), networks: settings.networks }),
    ],
    ['service-cidr-controller', 'service-cidrs-controller', createServiceRangeController],
    ['token-cleaner-controller', 'token-cleaner', createBootstrapTokenCleaner],
    ['horizontal-pod-autoscaler-controller', 'horizontal-pod-autoscaler', createAutoscalerController],
    ['ephemeral-volume-controller', 'ephemeral-volume-controller', createEphemeralVolumeController],
    ['ttl-controller', 'ttl-controller', createNodeTtlController],
    ['storage-version-migrator-controller', 'storage-version-migrator-controller', createStorageMigrator],
    [
      'serviceaccount-token-controller',
      'service-account-token-controller',
      createServiceAccountSecretController(authority.certPem),
    ],
  ];
}

/**
 * Those of `names` that a list like upstream's `--controllers` runs: `*` is all, `x` that one, `-x` all but that one, and
 * the first that names one decides. Short names of before 1.28 are understood. @throws Error for an unknown name
 */
export function chosenControllers(names: readonly string[], list: readonly string[]): ReadonlySet<string> {
  const full = list.map((one) => {
    const sign = one.startsWith('-') ? '-' : '';
    const name = one.slice(sign.length);
    return `${sign}${ALIASES[name] ?? name}`;
  });
  const known = new Set([...names, ...Object.values(ALIASES), '*']);
  const unknown = full.map((one) => one.replace(/^-/, '')).find((name) => !known.has(name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not in the list of known controllers`);
  const isChosen = (name: string): boolean =>
    (full.find((one) => one === name || one === `-${name}`) ?? (full.includes('*') ? name : '-')) === name;
  return new Set(names.filter(isChosen));
}

const ALIASES: Readonly<Record<string, string>> = {
  attachdetach: 'persistentvolume-attach-detach-controller',
  bootstrapsigner: 'bootstrap-signer-controller',
  'clusterrole-aggregation': 'clusterrole-aggregation-controller',
  cronjob: 'cronjob-controller',
  csrapproving: 'certificatesigningrequest-approving-controller',
  csrcleaner: 'certificatesigningrequest-cleaner-controller',
  csrsigning: 'certificatesigningrequest-signing-controller',
  daemonset: 'daemonset-controller',
  deployment: 'deployment-controller',
  disruption: 'disruption-controller',
  endpoint: 'endpoints-controller',
  endpointslice: 'endpointslice-controller',
  endpointslicemirroring: 'endpointslice-mirroring-controller',
  'ephemeral-volume': 'ephemeral-volume-controller',
  garbagecollector: 'garbage-collector-controller',
  horizontalpodautoscaling: 'horizontal-pod-autoscaler-controller',
  job: 'job-controller',
  'legacy-service-account-token-cleaner': 'legacy-serviceaccount-token-cleaner-controller',
  namespace: 'namespace-controller',
  nodeipam: 'node-ipam-controller',
  nodelifecycle: 'node-lifecycle-controller',
  'persistentvolume-binder': 'persistentvolume-binder-controller',
  'persistentvolume-expander': 'persistentvolume-expander-controller',
  podgc: 'pod-garbage-collector-controller',
  'pv-protection': 'persistentvolume-protection-controller',
  'pvc-protection': 'persistentvolumeclaim-protection-controller',
  replicaset: 'replicaset-controller',
  replicationcontroller: 'replicationcontroller-controller',
  'resource-claim-controller': 'resourceclaim-controller',
  resourcequota: 'resourcequota-controller',
  'root-ca-cert-publisher': 'root-ca-certificate-publisher-controller',
  service: 'service-lb-controller',
  serviceaccount: 'serviceaccount-controller',
  'serviceaccount-token': 'serviceaccount-token-controller',
  statefulset: 'statefulset-controller',
  tokencleaner: 'token-cleaner-controller',
  ttl: 'ttl-controller',
  'ttl-after-finished': 'ttl-after-finished-controller',
};
