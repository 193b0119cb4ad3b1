import type { KubeObject, LabelSelector } from '../../api/objects.ts';
import type { Resource } from '../../client/api-client.ts';

/** The fields of Gateway API's kinds (gateway.networking.k8s.io, 1.1 and later) that Bramble reads or writes. */

export const GATEWAY_GROUP = 'gateway.networking.k8s.io';
export const GATEWAY_VERSION = `${GATEWAY_GROUP}/v1`;
/** `spec.controllerName` of the GatewayClasses that this cluster serves itself. */
export const GATEWAY_CONTROLLER = 'bramble.local/gateway';

function resource<T extends KubeObject>(kind: string, plural: string, version = 'v1'): Resource<T> {
  return { group: GATEWAY_GROUP, version, kind, plural, namespaced: kind !== 'GatewayClass' };
}

/** Each kind, in the version that is stored. */
export const GATEWAY_RESOURCES = {
  classes: resource<GatewayClass>('GatewayClass', 'gatewayclasses'),
  gateways: resource<Gateway>('Gateway', 'gateways'),
  listenerSets: resource<ListenerSet>('ListenerSet', 'listenersets'),
  httpRoutes: resource<GatewayRoute>('HTTPRoute', 'httproutes'),
  grpcRoutes: resource<GatewayRoute>('GRPCRoute', 'grpcroutes'),
  tlsRoutes: resource<GatewayRoute>('TLSRoute', 'tlsroutes'),
  tcpRoutes: resource<GatewayRoute>('TCPRoute', 'tcproutes'),
  udpRoutes: resource<GatewayRoute>('UDPRoute', 'udproutes'),
  grants: resource<ReferenceGrant>('ReferenceGrant', 'referencegrants', 'v1beta1'),
  policies: resource<BackendTlsPolicy>('BackendTLSPolicy', 'backendtlspolicies'),
} as const;

/** A condition without the time and the generation, which are added when it is written. */
export interface Verdict {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

export interface Condition extends Verdict {
  readonly observedGeneration?: number;
  readonly lastTransitionTime?: string;
}

export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface GatewayClass extends KubeObject {
  readonly spec: { readonly controllerName: string; readonly parametersRef?: Reference };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface Gateway extends KubeObject {
  readonly spec: {
    readonly gatewayClassName: string;
    readonly listeners: readonly Listener[];
    readonly addresses?: readonly { readonly type?: string; readonly value?: string }[];
    readonly infrastructure?: { readonly parametersRef?: Reference };
    readonly allowedListeners?: { readonly namespaces?: Namespaces };
    readonly tls?: {
      readonly frontend?: {
        readonly default?: ClientTls;
        readonly perPort?: readonly { readonly port: number; readonly tls: ClientTls }[];
      };
      readonly backend?: { readonly clientCertificateRef?: Reference };
    };
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly listeners?: readonly { readonly name: string; readonly conditions: readonly Condition[] }[];
  };
}

interface ClientTls {
  readonly validation?: { readonly caCertificateRefs: readonly Reference[]; readonly mode?: string };
}

export interface Namespaces {
  readonly from?: string;
  readonly selector?: LabelSelector;
}

export interface ListenerSet extends KubeObject {
  readonly spec: { readonly parentRef: Reference; readonly listeners: readonly Listener[] };
  readonly status?: Gateway['status'];
}

export interface BackendTlsPolicy extends KubeObject {
  readonly spec: {
    readonly targetRefs: readonly ParentReference[];
    readonly validation: {
      readonly hostname: string;
      readonly caCertificateRefs?: readonly Reference[];
      readonly wellKnownCACertificates?: string;
      readonly subjectAltNames?: readonly { readonly hostname?: string }[];
    };
  };
  readonly status?: {
    readonly ancestors?: readonly {
      readonly ancestorRef: ParentReference;
      readonly controllerName: string;
      readonly conditions?: readonly Condition[];
    }[];
  };
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: {
    readonly mode?: string;
    readonly certificateRefs?: readonly Reference[];
    readonly frontendValidation?: unknown;
  };
  readonly allowedRoutes?: {
    readonly namespaces?: Namespaces;
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

export interface ParentReference extends Reference {
  readonly sectionName?: string;
  readonly port?: number;
}

/** A route of any kind. */
export interface GatewayRoute extends KubeObject {
  readonly spec: {
    readonly parentRefs?: readonly ParentReference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly Rule[];
  };
  readonly status?: {
    readonly parents?: readonly {
      readonly parentRef: ParentReference;
      readonly controllerName: string;
      readonly conditions?: readonly Condition[];
    }[];
  };
}

export interface Rule {
  readonly matches?: readonly RuleMatch[];
  readonly filters?: readonly Filter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

export interface BackendReference extends Reference {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly Filter[];
}

export interface RuleMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  /** A text in an HTTPRoute. */
  readonly method?: string | { readonly type?: string; readonly service?: string; readonly method?: string };
  readonly headers?: readonly NamedValue[];
  readonly queryParams?: readonly NamedValue[];
}

export interface NamedValue {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

export interface PathChange {
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export interface HeaderModifier {
  readonly set?: readonly NamedValue[];
  readonly add?: readonly NamedValue[];
  readonly remove?: readonly string[];
}

export interface Filter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly requestRedirect?: {
    readonly scheme?: string;
    readonly hostname?: string;
    readonly port?: number;
    readonly path?: PathChange;
    readonly statusCode?: number;
  };
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathChange };
  readonly cors?: {
    readonly allowOrigins?: readonly string[];
    readonly allowMethods?: readonly string[];
    readonly allowHeaders?: readonly string[];
    readonly exposeHeaders?: readonly string[];
    readonly allowCredentials?: boolean;
    readonly maxAge?: number;
  };
}

export interface ReferenceGrant extends KubeObject {
  readonly spec: {
    readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[];
    readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string }[];
  };
}

/** Everything of Gateway API that a plan is made from. */
export interface GatewayObjects {
  /** The Gateways of our classes. */
  readonly gateways: readonly Gateway[];
  readonly listenerSets: readonly ListenerSet[];
  readonly routes: readonly GatewayRoute[];
  readonly policies: readonly BackendTlsPolicy[];
  readonly grants: readonly ReferenceGrant[];
  labelsOf(namespace: string): Readonly<Record<string, string>> | undefined;
}

/** Whether the object may refer to one of the core group: in its own namespace, or where a ReferenceGrant there says so. */
export function isGranted(
  from: KubeObject,
  to: Required<Omit<Reference, 'group'>>,
  grants: readonly ReferenceGrant[],
): boolean {
  const { namespace } = from.metadata ?? {};
  const allows = ({ metadata, spec }: ReferenceGrant): boolean =>
    metadata?.namespace === to.namespace &&
    spec.from.some((one) => one.group === GATEWAY_GROUP && one.kind === from.kind && one.namespace === namespace) &&
    spec.to.some((one) => one.group === '' && one.kind === to.kind && (one.name ?? to.name) === to.name);
  return to.namespace === namespace || grants.some(allows);
}

/** Whether the reference, which stands in `from`, names this Gateway or ListenerSet. */
export function refersTo(from: KubeObject, reference: Reference, parent: KubeObject): boolean {
  const { group = GATEWAY_GROUP, kind = 'Gateway', namespace = from.metadata?.namespace, name } = reference;
  return (
    name === parent.metadata?.name &&
    namespace === parent.metadata.namespace &&
    kind === parent.kind &&
    group === GATEWAY_GROUP
  );
}

/** Why a condition is false. */
export interface Fault {
  readonly reason: string;
  readonly message: string;
}

/** The condition: true, with its type as the reason, unless there is a fault. */
export function verdict(type: string, fault?: Fault): Verdict {
  return fault === undefined
    ? { type, status: 'True', reason: type, message: '' }
    : { type, status: 'False', ...fault };
}
