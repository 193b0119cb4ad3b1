import type { CustomResourceDefinition } from '../../api/custom/definition.ts';
import { GATEWAY_GROUP, GATEWAY_RESOURCES } from '../gateway/gateway-objects.ts';
import { GATEWAY_SCHEMAS } from './gateway-schemas.ts';
import { ROUTE_SCHEMAS } from './route-schemas.ts';
import { object, type Schema, STRING } from './schema-parts.ts';

/** The release of Gateway API whose standard channel these definitions follow. */
const GATEWAY_RELEASE = 'v1.6.3';

const column = (name: string, jsonPath: string): object => ({ name, type: 'string', jsonPath });
const condition = (type: string): object => column(type, `.status.conditions[?(@.type=="${type}")].status`);
const AGE = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };
const BY_HOST = [column('Hostnames', '.spec.hostnames'), AGE];

const SCHEMAS: Readonly<Record<string, Readonly<Record<string, Schema>>>> = { ...GATEWAY_SCHEMAS, ...ROUTE_SCHEMAS };
const PARTICULARS: Readonly<Record<string, { shortName?: string; hasBeta?: boolean; columns?: object[] }>> = {
  GatewayClass: {
    shortName: 'gc',
    hasBeta: true,
    columns: [
      column('Controller', '.spec.controllerName'),
      condition('Accepted'),
      AGE,
      { ...column('Description', '.spec.description'), priority: 1 },
    ],
  },
  Gateway: {
    shortName: 'gtw',
    hasBeta: true,
    columns: [
      column('Class', '.spec.gatewayClassName'),
      column('Address', '.status.addresses[*].value'),
      condition('Programmed'),
      AGE,
    ],
  },
  ListenerSet: { shortName: 'lset', columns: [condition('Accepted'), condition('Programmed'), AGE] },
  HTTPRoute: { hasBeta: true, columns: BY_HOST },
  GRPCRoute: { columns: BY_HOST },
  ReferenceGrant: { shortName: 'refgrant', hasBeta: true },
  BackendTLSPolicy: { shortName: 'btlspolicy' },
};

/** The definitions of the standard channel, without descriptions. `test/gateway-conformance/definitions.ts` holds them against upstream's. */
export function gatewayDefinitions(): CustomResourceDefinition[] {
  return Object.values(GATEWAY_RESOURCES).map(({ kind, plural, namespaced, version: stored }) => {
    const { shortName, hasBeta = false, columns = [AGE] } = PARTICULARS[kind] ?? {};
    const fields = SCHEMAS[kind] ?? {};
    const versions = (hasBeta ? ['v1', 'v1beta1'] : ['v1']).map((name) => ({
      name,
      served: true,
      storage: name === stored,
      additionalPrinterColumns: columns,
      subresources: 'status' in fields ? { status: {} } : {},
      schema: {
        openAPIV3Schema: object({ apiVersion: STRING, kind: STRING, metadata: { type: 'object' }, ...fields }),
      },
    }));
    const names = { kind, plural, listKind: `${kind}List`, singular: kind.toLowerCase(), categories: ['gateway-api'] };
    return {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {
        name: `${plural}.${GATEWAY_GROUP}`,
        annotations: {
          'api-approved.kubernetes.io': 'https://github.com/kubernetes-sigs/gateway-api/pull/4530',
          [`${GATEWAY_GROUP}/bundle-version`]: GATEWAY_RELEASE,
          [`${GATEWAY_GROUP}/channel`]: 'standard',
        },
        ...(kind.endsWith('Policy') ? { labels: { [`${GATEWAY_GROUP}/policy`]: 'Direct' } } : {}),
      },
      spec: {
        group: GATEWAY_GROUP,
        scope: namespaced ? 'Namespaced' : 'Cluster',
        names: { ...names, ...(shortName === undefined ? {} : { shortNames: [shortName] }) },
        versions,
      },
    } as CustomResourceDefinition;
  });
}
