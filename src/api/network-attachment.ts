import type { CustomResourceDefinition } from './custom/definition.ts';

/** The names of the Network Plumbing Working Group's specification, which Multus follows. */

const GROUP = 'k8s.cni.cncf.io';
const PLURAL = 'network-attachment-definitions';

/** On a pod: the definitions by which it wants more interfaces. */
export const NETWORKS = 'k8s.v1.cni.cncf.io/networks';
/** On a pod: its interfaces and their addresses, as JSON. */
export const NETWORK_STATUS = 'k8s.v1.cni.cncf.io/network-status';

/** The API path of one NetworkAttachmentDefinition. Both names must be valid. */
export function attachmentPath(namespace: string, name: string): string {
  return `/apis/${GROUP}/v1/namespaces/${namespace}/${PLURAL}/${name}`;
}

/** The definition of the kind NetworkAttachmentDefinition. */
export function attachmentKind(): CustomResourceDefinition {
  const config = { type: 'string', description: 'A CNI configuration as JSON.' };
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties: { config } } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${PLURAL}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: {
        plural: PLURAL,
        singular: 'network-attachment-definition',
        kind: 'NetworkAttachmentDefinition',
        shortNames: ['net-attach-def'],
      },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
}
