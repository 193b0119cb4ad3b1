import {
  type Gateway,
  GATEWAY_GROUP,
  GATEWAY_VERSION,
  type GatewayObjects,
  type GatewayRoute,
  type Listener,
  type ReferenceGrant,
} from '../../../src/ingress/gateway/gateway-objects.ts';
import { metadataOf } from '../rig/objects.ts';

export const HTTP: Listener = { name: 'http', port: 80, protocol: 'HTTP' };

export function gateway(name: string, listeners: readonly Listener[], more: Partial<Gateway['spec']> = {}): Gateway {
  return {
    apiVersion: GATEWAY_VERSION,
    kind: 'Gateway',
    metadata: metadataOf('home', name),
    spec: { gatewayClassName: 'bramble', listeners, ...more },
  };
}

/** A route on the Gateway `home/door`, unless the spec says otherwise. */
export function route(
  name: string,
  spec: GatewayRoute['spec'],
  { kind = 'HTTPRoute', namespace = 'home', annotations = {} } = {},
): GatewayRoute {
  const metadata = { ...metadataOf(namespace, name), annotations };
  return {
    apiVersion: GATEWAY_VERSION,
    kind,
    metadata,
    spec: { parentRefs: [{ namespace: 'home', name: 'door' }], ...spec },
  };
}

/** Lets objects of `home` refer to this one of `other`. */
export function grant(from: string, kind: string, name: string): ReferenceGrant {
  return {
    metadata: metadataOf('other', name),
    spec: { from: [{ group: GATEWAY_GROUP, kind: from, namespace: 'home' }], to: [{ group: '', kind, name }] },
  };
}

export function objectsOf(
  gateways: readonly Gateway[],
  routes: readonly GatewayRoute[],
  grants: readonly ReferenceGrant[] = [],
): GatewayObjects {
  return {
    gateways,
    routes,
    grants,
    listenerSets: [],
    policies: [],
    labelsOf: (namespace) => ({ 'kubernetes.io/metadata.name': namespace }),
  };
}
