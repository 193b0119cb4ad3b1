import type { Backend, Cors, Filters, HeaderChange, Template } from '../plan/route-plan.ts';
import type { Annotations } from './annotations.ts';

/** How an Ingress's annotations want its routes served, guards aside. */
export interface RouteOptions {
  /** Filters that are the same for each path. */
  readonly filters: Filters;
  readonly httpsRedirect: 'with-certificate' | 'always' | 'never';
  readonly isRegex: boolean;
  readonly rewrite: RewriteTarget | undefined;
  /** Undefined: the Service's `appProtocol` decides. */
  readonly protocol: Backend['protocol'] | undefined;
  /** Undefined: the default. Empty: none. */
  readonly serverName: Template | undefined;
  readonly appRoot: Template | undefined;
  readonly aliases: readonly string[];
  readonly redirectsWww: boolean;
  readonly isCanary: boolean;
}

interface RewriteTarget {
  readonly text: string;
  /** Scheme and host, where the target is a URL. */
  readonly origin: Template;
  readonly path: Template;
}

const PROTOCOLS: ReadonlyMap<string, Backend['protocol']> = new Map([
  ['HTTP', 'http'],
  ['AUTO_HTTP', 'http'],
  ['HTTPS', 'https'],
  ['GRPC', 'h2c'],
  ['GRPCS', 'h2'],
]);
const TIMEOUT_SECONDS = 3600;
const TIMEOUT_SECONDS_MAX = 86_400;
const HEADER_BYTES_MAX = 128 << 10;
const HOST = /^(\*\.)?([a-z\d]([-a-z\d]{0,61}[a-z\d])?\.){0,20}[a-z\d]([-a-z\d]{0,61}[a-z\d])?$/;
const TOKENS = /^[-\w*]+$/;
/** ingress-nginx's defaults. */
const CORS_METHODS = 'GET, PUT, POST, DELETE, PATCH, OPTIONS';
const CORS_HEADERS =
  'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization';
const CORS_MAX_AGE_SECONDS = 1_728_000;

/** Reads the annotations that shape a route. */
export function readOptions(annotations: Annotations): RouteOptions {
  const rewrite = readRewrite(annotations);
  const vhost = annotations.template('upstream-vhost');
  const prefix = annotations.template('x-forwarded-prefix');
  const requestHeaders: HeaderChange[] = [
    ...(vhost === undefined ? [] : [{ action: 'set', name: 'Host', value: vhost } as const]),
    ...(prefix === undefined ? [] : [{ action: 'set', name: 'X-Forwarded-Prefix', value: prefix } as const]),
  ];
  const vhostName = vhost?.map((part) => (typeof part === 'string' ? part.replace(/:\d+$/, '') : part));
  const serverName = annotations.template('proxy-ssl-name') ?? vhostName;
  const isRedirected = annotations.flag('ssl-redirect') !== false;
  return {
    filters: {
      requestHeaders,
      ...readRedirect(annotations),
      ...readLimits(annotations),
      ...readCors(annotations),
      ...readAffinity(annotations),
    },
    httpsRedirect:
      annotations.flag('force-ssl-redirect') === true ? 'always' : isRedirected ? 'with-certificate' : 'never',
    isRegex: annotations.flag('use-regex') === true || rewrite !== undefined,
    rewrite,
    protocol: readProtocol(annotations),
    serverName: annotations.flag('proxy-ssl-server-name') === false ? [] : serverName,
    appRoot: annotations.template('app-root', annotations.text('app-root', /^\/\S+$/)),
    aliases: annotations.list('server-alias', HOST) ?? [],
    redirectsWww: annotations.flag('from-to-www-redirect') === true,
    isCanary: annotations.flag('canary') === true,
  };
}

function readProtocol(annotations: Annotations): Backend['protocol'] | undefined {
  const named = annotations.text('backend-protocol', new RegExp(`^(${[...PROTOCOLS.keys()].join('|')})$`, 'i'));
  if (annotations.flag('ssl-passthrough') !== true) return PROTOCOLS.get(named?.toUpperCase() ?? '');
  annotations.reject('ssl-passthrough', 'the engine ends TLS, and speaks HTTPS to the backend');
  return named?.toUpperCase() === 'GRPCS' ? 'h2' : 'https';
}

function readRewrite(annotations: Annotations): RewriteTarget | undefined {
  const text = annotations.text('rewrite-target');
  if (text === undefined || text === '') return undefined;
  const [start = ''] = /^(https?|\$scheme):\/\/(?:[^/?$]|\$(?!\d|request_uri|uri))*/.exec(text) ?? [];
  const origin = annotations.template('rewrite-target', start);
  const path = annotations.template('rewrite-target', text.slice(start.length));
  return origin === undefined || path === undefined ? undefined : { text, origin, path };
}

function readRedirect(annotations: Annotations): Filters {
  for (const [name, usual] of [
    ['temporal-redirect', 302],
    ['permanent-redirect', 301],
  ] as const) {
    const location = annotations.template(name);
    if (location === undefined || location.length === 0) continue;
    return { redirect: { code: Number(annotations.text(`${name}-code`, /^30[12378]$/) ?? usual), location } };
  }
  return {};
}

function readLimits(annotations: Annotations): Filters {
  // The engine has one limit for both directions, and a limit on sending must not cut a slow answer short.
  const seconds = Math.max(
    annotations.seconds('proxy-read-timeout') || TIMEOUT_SECONDS,
    annotations.seconds('proxy-send-timeout') ?? 0,
  );
  const size = annotations.text('proxy-buffer-size', /^\d{1,9}[km]?$/i)?.toLowerCase() ?? '0';
  const bytes = Number.parseInt(size, 10) * (size.endsWith('k') ? 1 << 10 : size.endsWith('m') ? 1 << 20 : 1);
  if (bytes > HEADER_BYTES_MAX) annotations.reject('proxy-buffer-size', 'beyond 128k');
  return {
    ...(seconds === TIMEOUT_SECONDS ? {} : { timeoutMs: Math.min(seconds, TIMEOUT_SECONDS_MAX) * 1000 }),
    ...(bytes === 0 ? {} : { headerBytes: Math.min(bytes, HEADER_BYTES_MAX) }),
  };
}

function readCors(annotations: Annotations): { cors?: Cors } {
  if (annotations.flag('enable-cors') !== true) return {};
  const hasOrigins = annotations.text('cors-allow-origin', /^/) !== undefined;
  const origins = annotations.list('cors-allow-origin', /^(\*|null|[a-z][-+.a-z\d]*:\/\/(\*\.)?[-.\w]+(:\d+)?\/?)$/i);
  return {
    cors: {
      // A list with a slip in it admits no origin, rather than all.
      origins: origins?.map((origin) => origin.replace(/\/$/, '')) ?? (hasOrigins ? [] : ['*']),
      methods: annotations.list('cors-allow-methods', TOKENS)?.join(', ') ?? CORS_METHODS,
      headers: annotations.list('cors-allow-headers', TOKENS)?.join(', ') ?? CORS_HEADERS,
      exposedHeaders: annotations.list('cors-expose-headers', TOKENS)?.join(', ') ?? '',
      allowsCredentials: annotations.flag('cors-allow-credentials') !== false,
      maxAgeSeconds: annotations.seconds('cors-max-age') ?? CORS_MAX_AGE_SECONDS,
    },
  };
}

function readAffinity(annotations: Annotations): Filters {
  if (annotations.text('affinity', /^cookie$/) === undefined) return {};
  const seconds = annotations.seconds('session-cookie-max-age') ?? annotations.seconds('session-cookie-expires');
  const sameSite = annotations.text('session-cookie-samesite', /^(None|Lax|Strict)$/i);
  const attributes = [
    ...(seconds === undefined ? [] : [`Max-Age=${seconds}`]),
    ...(sameSite === undefined ? [] : [`SameSite=${sameSite}`]),
    ...(annotations.flag('session-cookie-secure') === true ? ['Secure'] : []),
  ];
  return { affinity: { cookie: annotations.text('session-cookie-name', /^[-.\w]+$/) ?? 'INGRESSCOOKIE', attributes } };
}
