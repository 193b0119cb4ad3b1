/**
 * The types and fields that we serve and that the npm packages lack: they describe Kubernetes 1.36, without beta versions.
 * generate.ts lays these over them; `test/api-diff/schemas.ts` holds the result to upstream's OpenAPI.
 */

/**
 * A field's type is `string`, `byte`, `boolean`, `int32`, `int64`, `labels` (a map of strings) or the name of a type in
 * the same package or in meta/v1. `[]` behind it makes a list, `!` makes the field required.
 */
export type NewerFields = Readonly<Record<string, readonly [type: string, description: string]>>;

export interface NewerType {
  /** Absent where the type exists and only gains fields. */
  readonly description?: string;
  /** Set for a kind, which also gets `apiVersion`, `kind`, `metadata` and a list type. */
  readonly group?: string;
  readonly fields: NewerFields;
}

const CERTIFICATES: Readonly<Record<string, NewerType>> = {
  ClusterTrustBundle: {
    description: 'Root certificates that every pod may mount, by a projected volume.',
    group: 'certificates.k8s.io',
    fields: { spec: ['ClusterTrustBundleSpec!', 'The certificates and their signer.'] },
  },
  ClusterTrustBundleSpec: {
    description: 'The certificates of a bundle and their signer.',
    fields: {
      signerName: [
        'string',
        'With a signer such as example.com/a, the name must begin with example.com:a: and writing takes the verb attest. Immutable.',
      ],
      trustBundle: ['string!', 'Certificates of authorities as PEM, each once.'],
    },
  },
  PodCertificateRequest: {
    description: "A kubelet's request for the certificate of a pod's podCertificate volume.",
    group: 'certificates.k8s.io',
    fields: {
      spec: ['PodCertificateRequestSpec!', 'The pod and its public key. Immutable.'],
      status: ['PodCertificateRequestStatus', "The signer's answer."],
    },
  },
  PodCertificateRequestSpec: {
    description: 'The pod that asks, and its public key.',
    fields: {
      signerName: ['string!', 'The signer that is to answer.'],
      podName: ['string!', 'The name of the pod.'],
      podUID: ['string!', 'The uid of the pod.'],
      serviceAccountName: ['string!', "The name of the pod's service account."],
      serviceAccountUID: ['string!', "The uid of the pod's service account."],
      nodeName: ['string!', "The name of the pod's node."],
      nodeUID: ['string!', "The uid of the pod's node."],
      maxExpirationSeconds: ['int32', 'The longest lifetime that the certificate may have: an hour to 91 days.'],
      stubPKCS10Request: ['byte!', 'A PKCS#10 request in DER. Only its key and its signature count.'],
      unverifiedUserAnnotations: ['labels', "Wishes of the pod's author, which nobody has checked."],
    },
  },
  PodCertificateRequestStatus: {
    description: "The signer's answer. It is final once it has a condition.",
    fields: {
      conditions: ['Condition[]', 'One of Issued, Denied and Failed.'],
      certificateChain: ['string', 'The certificate and its intermediates as PEM.'],
      notBefore: ['Time', 'The start of the validity, as in the certificate.'],
      beginRefreshAt: ['Time', 'The time at which the kubelet asks for the next certificate.'],
      notAfter: ['Time', 'The end of the validity, as in the certificate.'],
    },
  },
};

const RESOURCE: Readonly<Record<string, NewerType>> = {
  DeviceTaintRule: {
    description: 'Taints the devices that it selects, as if their driver had done so.',
    group: 'resource.k8s.io',
    fields: {
      spec: ['DeviceTaintRuleSpec!', 'The devices and their taint.'],
      status: ['DeviceTaintRuleStatus', 'The progress of evictions.'],
    },
  },
  DeviceTaintRuleSpec: {
    description: 'The devices of a rule and their taint.',
    fields: {
      deviceSelector: ['DeviceTaintSelector', 'An empty selector selects all devices, an absent one none.'],
      taint: ['DeviceTaint!', 'The taint that the devices get.'],
    },
  },
  DeviceTaintRuleStatus: {
    description: 'The progress of the evictions that a rule causes.',
    fields: { conditions: ['Condition[]', 'EvictionInProgress, and at most seven others.'] },
  },
  DeviceTaintSelector: {
    description: 'Selects the devices that match all fields that are set.',
    fields: {
      driver: ['string', "The name of the devices' driver."],
      pool: ['string', "The name of the devices' pool."],
      device: ['string', 'The name of the device.'],
    },
  },
};

const MIGRATION: Readonly<Record<string, NewerType>> = {
  StorageVersionMigration: {
    description: 'Has all objects of a resource stored anew, in the version that is stored now.',
    group: 'storagemigration.k8s.io',
    fields: {
      spec: ['StorageVersionMigrationSpec', 'The resource to migrate.'],
      status: ['StorageVersionMigrationStatus', 'The progress of the migration.'],
    },
  },
  StorageVersionMigrationSpec: {
    description: 'The resource to migrate.',
    fields: { resource: ['GroupResource!', 'The resource whose objects are stored anew. Immutable.'] },
  },
  StorageVersionMigrationStatus: {
    description: 'The progress of a migration.',
    fields: {
      conditions: ['Condition[]', 'Running, Succeeded and Failed.'],
      resourceVersion: ['string', 'Objects older than this version are stored anew.'],
    },
  },
};

/** The package of the types that all others may name. */
export const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';

/** By package, then by type. */
export const NEWER_TYPES: Readonly<Record<string, Readonly<Record<string, NewerType>>>> = {
  'io.k8s.api.autoscaling.v2': {
    HorizontalPodAutoscalerCondition: {
      fields: { observedGeneration: ['int64', 'The generation of the autoscaler that this condition is about.'] },
    },
  },
  'io.k8s.api.certificates.v1': CERTIFICATES,
  'io.k8s.api.core.v1': {
    NodeSystemInfo: {
      fields: { runningInUserNamespace: ['boolean', 'Whether the kubelet runs in a user namespace.'] },
    },
  },
  'io.k8s.api.resource.v1': RESOURCE,
  'io.k8s.api.storagemigration.v1': MIGRATION,
  'io.k8s.api.storagemigration.v1beta1': MIGRATION,
  [META]: {
    GroupResource: {
      description: 'A group and a resource of it, in whatever version.',
      fields: { group: ['string!', 'The API group.'], resource: ['string!', 'The plural name of the resource.'] },
    },
  },
};

/** Fields that the npm packages have and upstream has dropped since, by their type. */
export const DROPPED_FIELDS: Readonly<Record<string, string>> = {
  'io.k8s.api.core.v1.NodeAllocatableResourceClaimStatus': 'resources',
  'io.k8s.api.resource.v1.Device': 'nodeAllocatableResourceMappings',
};
