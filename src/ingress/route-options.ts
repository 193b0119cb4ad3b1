import { isIpv4, parseIpv4Cidr } from '../api/ipv4.ts';

/** How a route is served, beyond host and path. */
export interface RouteOptions {
  /** What the pods speak: HTTP/1.1, or HTTP/2 as gRPC needs it, each with TLS or without. */
  readonly protocol: 'http' | 'https' | 'h2c' | 'h2';
  /** Whether plain HTTP is sent to HTTPS; where there is a certificate, unless the Ingress says otherwise. */
  readonly redirect: 'with-tls' | 'always' | 'never';
  /** Paths are regular expressions. */
  readonly isRegex: boolean;
  /** What the matched part of the path becomes; `$1` is its first group. */
  readonly rewrite?: string;
  /** Only these clients are served; undefined: all. */
  readonly allowedSources?: readonly string[];
  /** For how long a pod may say nothing. */
  readonly timeoutSeconds?: number;
}

/** What annotations ask for, and what comes of those that ask for more than there is. */
export interface ReadOptions {
  readonly options: RouteOptions;
  /** Annotations that have no effect here. */
  readonly ignored: readonly string[];
  /** Why the routes must not be served: without what these ask for, a page would be open that is meant to be closed. */
  readonly unsafe: readonly string[];
}

const PREFIX = 'nginx.ingress.kubernetes.io/';
const PROTOCOLS: Readonly<Record<string, RouteOptions['protocol']>> = {
  HTTP: 'http',
  AUTO_HTTP: 'http',
  HTTPS: 'https',
  GRPC: 'h2c',
  GRPCS: 'h2',
};
/** They hold here for every route: bodies of any size, sent on as they come, and WebSockets. */
const ALWAYS = new Set([
  'proxy-body-size',
  'proxy-buffering',
  'proxy-request-buffering',
  'proxy-http-version',
  'proxy-buffer-size',
  'proxy-buffers-number',
  'proxy-max-temp-file-size',
  'client-body-buffer-size',
  'websocket-services',
  'proxy-connect-timeout',
]);
const TIMEOUT_SECONDS_MAX = 86_400;
const GUARDS = /^(auth-|whitelist-|allowlist-|denylist-|enable-global-auth|enable-modsecurity|modsecurity-|satisfy)/;

/** Reads the annotations that people know from ingress-nginx. */
export function readOptions(annotations: Readonly<Record<string, string>>): ReadOptions {
  const own = new Map(
    Object.entries(annotations).flatMap(([name, value]) =>
      name.startsWith(PREFIX) ? [[name.slice(PREFIX.length), value.trim()] as const] : [],
    ),
  );
  const take = (name: string): string | undefined => {
    const value = own.get(name);
    own.delete(name);
    return value;
  };
  const rewrite = take('rewrite-target');
  const useRegex = take('use-regex') === 'true';
  const protocol = take('backend-protocol')?.toUpperCase() ?? 'HTTP';
  const [force, redirect] = [take('force-ssl-redirect'), take('ssl-redirect')];
  const timeouts = [take('proxy-read-timeout'), take('proxy-send-timeout')].map(Number).filter((value) => value > 0);
  const ranges = (take('allowlist-source-range') ?? take('whitelist-source-range'))
    ?.split(',')
    .map((one) => one.trim());
  const isRangeRead = ranges?.every((range) => isIpv4(range) || parseIpv4Cidr(range) !== undefined) ?? true;
  const rest = own
    .keys()
    .filter((name) => !ALWAYS.has(name))
    .toArray();
  return {
    options: {
      protocol: PROTOCOLS[protocol] ?? 'http',
      redirect: force === 'true' ? 'always' : redirect === 'false' ? 'never' : 'with-tls',
      isRegex: useRegex || rewrite !== undefined,
      ...(rewrite === undefined ? {} : { rewrite }),
      ...(ranges === undefined ? {} : { allowedSources: ranges }),
      ...(timeouts.length === 0
        ? {}
        : { timeoutSeconds: Math.min(Math.ceil(Math.max(...timeouts)), TIMEOUT_SECONDS_MAX) }),
    },
    ignored: [
      ...rest.filter((name) => !GUARDS.test(name)),
      ...(PROTOCOLS[protocol] === undefined ? ['backend-protocol'] : []),
    ].map((name) => PREFIX + name),
    unsafe: [...rest.filter((name) => GUARDS.test(name)), ...(isRangeRead ? [] : ['whitelist-source-range'])].map(
      (name) => PREFIX + name,
    ),
  };
}
