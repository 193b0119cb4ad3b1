import type { KubeObject, ObjectReference } from '../../api/objects.ts';

/** Everything that the engine serves. The plan names no Kubernetes kind and no HAProxy keyword: readers fill it, the engine follows. */
export interface RoutePlan {
  readonly frontends: readonly Frontend[];
  /** In order of precedence: a request takes the first route of its frontend and host that matches. */
  readonly routes: readonly Route[];
  readonly certificates: readonly Certificate[];
  readonly problems: readonly Problem[];
}

/** Ports that share one set of hosts and routes. */
export interface Frontend {
  /** Unique, of letters, digits and `-_.`. */
  readonly id: string;
  readonly ports: readonly {
    readonly port: number;
    readonly publicPort: number;
    readonly isTls: boolean;
    readonly isUdp?: boolean;
  }[];
  /** Whether `*.example.org` also stands for `a.b.example.org`. */
  readonly hasDeepWildcards: boolean;
  /** Set for a port that does not only speak HTTP. With TLS a connection takes the stream of its most specific host, else the only one. */
  readonly streams?: readonly Stream[];
  readonly clientCheck?: ClientCheck;
  /** A request whose host falls under another of these than its handshake's name does is misdirected (421). */
  readonly listenerHosts?: readonly string[];
}

/** Connections or datagrams that are passed on unread. */
export interface Stream {
  /** The name in the TLS handshake, as a route's host. */
  readonly host: string;
  readonly owner?: Owner;
  /** `decrypt` ends TLS first, and `https` leaves the connection to the frontend's routes. */
  readonly handling: 'forward' | 'decrypt' | 'https';
  readonly guards?: Pick<Filters, 'allowedSources' | 'deniedSources'>;
  /** The share of a backend without servers is refused. */
  readonly backends: readonly Backend[];
}

/** Clients must show a certificate of one of these authorities. */
export interface ClientCheck {
  /** PEM. */
  readonly authorities: string;
  /** They are asked for one, but let in without it too. */
  readonly isOptional: boolean;
}

/** A server must show a certificate for this name. */
export interface ServerCheck {
  readonly hostname: string;
  /** PEM; the board's own authorities unless set. */
  readonly authorities?: string;
  /** The certificate and key that the engine shows in turn, as PEM. */
  readonly identity?: string;
}

/** The object that asked for a route or a certificate, and that gets the Events about it. */
export type Owner = ObjectReference;

/** A fault that the owner should know of. */
export interface Problem {
  readonly owner: Owner;
  readonly reason: string;
  readonly message: string;
}

/** A set of requests, and what is done with them. */
export interface Route {
  readonly owner: Owner;
  readonly frontend: string;
  /** A name, `*.` and a name, or `` for the hosts that no route names. A request sees the routes of its most specific host only. */
  readonly host: string;
  /** The route takes the requests of any host that match no other route. */
  readonly isFallback?: boolean;
  readonly match: Match;
  readonly filters: Filters;
  /** Empty only when the filters answer every request. */
  readonly backends: readonly Backend[];
}

/** All parts must hold. */
export interface Match {
  /** `prefix` goes by segments: `/foo` covers `/foo/bar`, not `/foobar`. `regex` is PCRE, anchored at the start, ignoring case. */
  readonly type: 'exact' | 'prefix' | 'regex';
  /** Compared with the decoded request path, after slashes are merged and dot segments resolved. */
  readonly path: string;
  readonly method?: string;
  readonly headers?: readonly ValueMatch[];
  readonly queries?: readonly ValueMatch[];
}

export interface ValueMatch {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
}

/** Steps before and after the backend, applied in this order. */
export interface Filters {
  /** Set when a guard cannot be followed: every request gets 503. */
  readonly isClosed?: boolean;
  readonly redirectsToHttps?: boolean;
  readonly deniedSources?: readonly string[];
  /** Addresses and ranges. An empty list admits nobody. */
  readonly allowedSources?: readonly string[];
  readonly cors?: Cors;
  /** One of allowed source, password and login is enough; otherwise each must pass. */
  readonly isAnyGuardEnough?: boolean;
  readonly passwords?: Passwords;
  readonly login?: Login;
  readonly rewrite?: Rewrite;
  /** Variables in the location see the rewritten path. */
  readonly redirect?: { readonly code: number; readonly location: Template };
  readonly requestHeaders?: readonly HeaderChange[];
  readonly responseHeaders?: readonly HeaderChange[];
  /** Longest silence of the backend. */
  readonly timeoutMs?: number;
  /** Room for the headers of one answer, where the default is too small. */
  readonly headerBytes?: number;
  readonly affinity?: { readonly cookie: string; readonly attributes: readonly string[] };
}

/** Text with parts of the request in it. */
export type Template = readonly (string | { readonly variable: Variable })[];
/** `host` has no port and `authority` may have one. `uri` is path and query. */
export type Variable = 'scheme' | 'host' | 'authority' | 'uri' | 'escapedUri' | 'path' | 'query' | 'method' | 'client';

/** Replaces the path. The request's query is kept, behind the target's own. */
export interface Rewrite {
  /** As a `regex` path. */
  readonly pattern: string;
  /** `$1` in its text is the pattern's first group. */
  readonly target: Template;
  readonly dropsQuery?: boolean;
}

export type HeaderChange =
  | { readonly action: 'set' | 'add'; readonly name: string; readonly value: Template }
  | { readonly action: 'remove'; readonly name: string };

export interface Cors {
  /** `*`, `https://a.example.org` or `https://*.example.org`. */
  readonly origins: readonly string[];
  /** In methods and headers, `*` alone stands for whatever the browser asks for. */
  readonly methods: string;
  readonly headers: string;
  readonly exposedHeaders: string;
  readonly allowsCredentials: boolean;
  readonly maxAgeSeconds: number;
}

/** HTTP basic authentication (RFC 7617). */
export interface Passwords {
  readonly realm: string;
  readonly users: readonly User[];
}

export interface User {
  readonly name: string;
  /** `crypt` is whatever crypt(3) reads, and its `hash` the whole text. For the others, `hash` and `salt` are hexadecimal. */
  readonly scheme: 'plain' | 'sha1' | 'apr1' | 'crypt';
  readonly hash: string;
  readonly salt: string;
}

/** Forward authentication: another service sees the request's headers, and admits it with a 2xx answer. */
export interface Login {
  readonly backend: Backend;
  readonly method: string;
  readonly authority: Template;
  readonly uri: Template;
  /** Where a 401 sends the browser. */
  readonly signIn?: Template;
  /** Headers of the service's answer that the app gets. A client cannot send them itself. */
  readonly headers: readonly string[];
}

/** Servers that take a share of a route's requests. */
export interface Backend {
  readonly weight: number;
  /** `address:port` of each, IPv4. */
  readonly servers: readonly string[];
  /** The status of the answer when there is no server; 503 unless set. */
  readonly statusWithoutServers?: number;
  /** HTTP/1.1, or HTTP/2 as gRPC needs it, each with or without TLS. */
  readonly protocol: 'http' | 'https' | 'h2c' | 'h2';
  /** The name that is sent in the TLS handshake. */
  readonly serverName?: Template;
  /** Without it, any certificate is taken. */
  readonly check?: ServerCheck;
  readonly requestHeaders?: readonly HeaderChange[];
  readonly responseHeaders?: readonly HeaderChange[];
}

/** A host's wish for HTTPS. */
export interface Certificate {
  readonly owner: Owner;
  /** `` while the host is not served, for want of this certificate. */
  readonly frontend: string;
  /** `` is for clients that name no host with a certificate. */
  readonly host: string;
  /** `namespace/name` of the Secret; `` asks the home's authority. */
  readonly secret: string;
  /** Whether a public authority may be asked for it: not when another program, such as cert-manager, fills the Secret. */
  readonly mayBeOrdered: boolean;
}

/** Whether the route refuses some clients. */
export function isGuarded({ filters }: Pick<Route, 'filters'>): boolean {
  const { isClosed = false, allowedSources, deniedSources, passwords, login } = filters;
  return isClosed || (allowedSources ?? deniedSources ?? passwords ?? login) !== undefined;
}

/** Oldest first, then by namespace and name: the order in which objects get what several want. */
export function byAge(a: KubeObject, b: KubeObject): number {
  const age = ({ metadata }: KubeObject): string =>
    `${metadata?.creationTimestamp} ${metadata?.namespace}/${metadata?.name}`;
  return age(a) < age(b) ? -1 : 1;
}

/** The object as an owner. It has no resourceVersion, so that a plan stays the same when only a status changes. */
export function ownerOf({ metadata }: KubeObject, apiVersion: string, kind: string): Owner {
  const { namespace = '', name = '', uid = '' } = metadata ?? {};
  return { apiVersion, kind, namespace, name, uid };
}

/** One plan of several whose frontends differ. */
export function mergedPlans(plans: readonly RoutePlan[]): RoutePlan {
  return {
    frontends: plans.flatMap(({ frontends }) => frontends),
    routes: plans.flatMap(({ routes }) => routes),
    certificates: plans.flatMap(({ certificates }) => certificates),
    problems: plans.flatMap(({ problems }) => problems),
  };
}
