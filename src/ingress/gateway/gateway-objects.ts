import type { KubeObject, LabelSelector } from '../../api/objects.ts';

/** The fields of Gateway API's kinds (gateway.networking.k8s.io, 1.1 and later) that Bramble reads or writes. */

export const GATEWAY_GROUP = 'gateway.networking.k8s.io';
export const GATEWAY_VERSION = `${GATEWAY_GROUP}/v1`;
/** `spec.controllerName` of the GatewayClasses that this cluster serves itself. */
export const GATEWAY_CONTROLLER = 'bramble.local/gateway';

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
    /** Client certificates. */
    readonly tls?: { readonly frontend?: unknown };
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly listeners?: readonly { readonly name: string; readonly conditions: readonly Condition[] }[];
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
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector };
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

export interface ParentReference extends Reference {
  readonly sectionName?: string;
  readonly port?: number;
}

/** An HTTPRoute or a GRPCRoute. */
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
  readonly routes: readonly GatewayRoute[];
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
