/**
 * Fields of features that are off by default upstream and that Bramble lacks, by their type's name. As upstream does, we drop
 * them without a word. They need no definition: a name here is enough to be no unknown field.
 */
export const DISABLED_FIELDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['CSINode', ['status']],
  ['ClusterTrustBundleProjection', ['user']],
  ['ConfigMapVolumeSource', ['defaultUser']],
  ['Device', ['nodeAllocatableResourceMappings', 'nodeAllocatableResources']],
  ['DeviceAttribute', ['bools', 'ints', 'strings', 'versions']],
  ['DeviceCounterConsumption', ['compatibilityGroups']],
  ['DeviceRequestAllocationResult', ['skipNodeOperations']],
  ['DeviceSubRequest', ['derivedAttributes']],
  ['DownwardAPIVolumeFile', ['user']],
  ['DownwardAPIVolumeSource', ['defaultUser']],
  ['EmptyDirVolumeSource', ['mode']],
  ['Endpoint', ['deprecatedTopology']],
  ['ExactDeviceRequest', ['derivedAttributes']],
  ['GRPCAction', ['mode']],
  ['HTTPGetAction', ['protocol']],
  ['JobSpec', ['scheduling']],
  ['KeyToPath', ['user']],
  ['LeaseSpec', ['preferredHolder', 'strategy']],
  ['Lifecycle', ['stopSignal']],
  ['NodeAllocatableResourceClaimStatus', ['mapping', 'overhead', 'resources']],
  ['NodeSpec', ['configSource', 'podPreemptionPolicy']],
  ['PersistentVolumeClaimStatus', ['healthStatus']],
  ['PodCertificateProjection', ['user']],
  ['PodSpec', ['evictionResponders']],
  ['PodStatus', ['volumeHealth']],
  ['ProjectedVolumeSource', ['defaultUser']],
  ['ResourceSliceSpec', ['partitionTypeAttribute', 'skipNodeOperations']],
  ['SecretVolumeSource', ['defaultUser']],
  ['ServiceAccountTokenProjection', ['user']],
  ['TokenRequestSpec', ['attestations']],
  ['VolumeMount', ['bindMountOptions']],
]);

/** @param type as `PodSpec`, with or without its package */
export function isDisabledField(type: string, field: string): boolean {
  return DISABLED_FIELDS.get(type.slice(type.lastIndexOf('.') + 1))?.includes(field) === true;
}
