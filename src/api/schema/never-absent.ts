/**
 * Required fields, by their type's name, that defaults, admission or validation read without asking whether they are there.
 * Decoding gives them Go's zero value, so that an object which lacks one is told what upstream tells it. Other required fields
 * stay absent: objects were stored without them, and would seem changed. test/apiserver/hostile/hollow-objects.test.ts finds
 * what is missing here.
 */
export const NEVER_ABSENT: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    AuditAnnotation: ['key', 'valueExpression'],
    CELDeviceSelector: ['expression'],
    CertificateSigningRequest: ['spec'],
    CSIDriver: ['spec'],
    CustomResourceColumnDefinition: ['name', 'type', 'jsonPath'],
    CustomResourceDefinition: ['spec'],
    CustomResourceDefinitionNames: ['plural', 'kind'],
    CustomResourceDefinitionSpec: ['group', 'names', 'scope', 'versions'],
    CustomResourceDefinitionVersion: ['name'],
    CustomResourceSubresourceScale: ['specReplicasPath', 'statusReplicasPath'],
    DeviceClass: ['spec'],
    EndpointAddress: ['ip'],
    HostAlias: ['ip'],
    NonResourcePolicyRule: ['verbs', 'nonResourceURLs'],
    PersistentVolumeClaimTemplate: ['spec'],
    PodFailurePolicyOnExitCodesRequirement: ['values'],
    PodFailurePolicyOnPodConditionsPattern: ['type'],
    PodReadinessGate: ['conditionType'],
    PodSchedulingGate: ['name'],
    PreferredSchedulingTerm: ['preference'],
    ResourceClaim: ['spec'],
    ResourceClaimTemplate: ['spec'],
    ResourceClaimTemplateSpec: ['spec'],
    ResourceSlice: ['spec'],
    ResourceSliceSpec: ['pool'],
    SelectableField: ['jsonPath'],
    ValidationRule: ['rule'],
    Volume: ['name'],
    WeightedPodAffinityTerm: ['podAffinityTerm'],
  }),
);
