import { escapeRegex, urlText } from '../plan/path-text.ts';
import type { Filters, HeaderChange, Match, Rewrite, Template } from '../plan/route-plan.ts';
import type { Filter, HeaderModifier, Listener, PathChange, Rule } from './gateway-objects.ts';

const FOR_BACKENDS = ['RequestHeaderModifier', 'ResponseHeaderModifier'];
const FOR_RULES = [...FOR_BACKENDS, 'RequestRedirect', 'URLRewrite', 'CORS'];
const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
const TIMEOUT_MS_MAX = 86_400_000;
const CORS_MAX_AGE_SECONDS = 5;

/** The types of the rule's filters that the engine cannot follow. Such a filter may be a guard, so it is never skipped. */
export function unknownFilters({ filters = [], backendRefs = [] }: Rule): string[] {
  const ofBackends = backendRefs
    .flatMap((backend) => backend.filters ?? [])
    .filter(({ type }) => !FOR_BACKENDS.includes(type));
  return [...filters.filter(({ type }) => !FOR_RULES.includes(type)), ...ofBackends].map(({ type }) => type);
}

/** The header changes among the filters. */
export function headerFilters(filters: readonly Filter[] = []): {
  requestHeaders: HeaderChange[];
  responseHeaders: HeaderChange[];
} {
  return {
    requestHeaders: filters.flatMap(({ requestHeaderModifier, urlRewrite }): HeaderChange[] =>
      urlRewrite?.hostname === undefined
        ? changesOf(requestHeaderModifier)
        : [{ action: 'set', name: 'Host', value: [urlRewrite.hostname] }],
    ),
    responseHeaders: filters.flatMap(({ responseHeaderModifier }) => changesOf(responseHeaderModifier)),
  };
}

/** A rule's filters and timeouts, for requests that came by this match and listener. */
export function ruleFilters({ filters = [], timeouts }: Rule, match: Match, listener: Listener): Filters {
  const [redirect] = filters.flatMap(({ requestRedirect }) => requestRedirect ?? []);
  const [cors] = filters.flatMap((filter) => filter.cors ?? []);
  const path = redirect?.path ?? filters.find(({ urlRewrite }) => urlRewrite !== undefined)?.urlRewrite?.path;
  const limits = [timeouts?.request, timeouts?.backendRequest].flatMap((text) =>
    text === undefined ? [] : durationMs(text) || TIMEOUT_MS_MAX,
  );
  const {
    allowOrigins = [],
    allowMethods = [],
    allowHeaders = [],
    exposeHeaders = [],
    allowCredentials = false,
    maxAge = CORS_MAX_AGE_SECONDS,
  } = cors ?? {};
  // A browser takes no `*` together with credentials, so the specification has each origin mirrored.
  const origins = allowCredentials && allowOrigins.includes('*') ? ['http://*', 'https://*'] : allowOrigins;
  const lists = {
    methods: allowMethods.join(', '),
    headers: allowHeaders.join(', '),
    exposedHeaders: exposeHeaders.join(', '),
  };
  return {
    ...headerFilters(filters),
    ...(path === undefined ? {} : { rewrite: rewriteOf(path, match) }),
    ...(redirect === undefined
      ? {}
      : { redirect: { code: redirect.statusCode ?? 302, location: locationOf(redirect, listener) } }),
    ...(cors === undefined
      ? {}
      : { cors: { origins, ...lists, allowsCredentials: allowCredentials, maxAgeSeconds: maxAge } }),
    ...(limits.length === 0 ? {} : { timeoutMs: Math.min(...limits, TIMEOUT_MS_MAX) }),
  };
}

function changesOf({ set = [], add = [], remove = [] }: HeaderModifier = {}): HeaderChange[] {
  return [
    ...set.map(({ name, value }) => ({ action: 'set' as const, name, value: [value] })),
    ...add.map(({ name, value }) => ({ action: 'add' as const, name, value: [value] })),
    ...remove.map((name) => ({ action: 'remove' as const, name })),
  ];
}

function rewriteOf({ replaceFullPath, replacePrefixMatch = '' }: PathChange, { path }: Match): Rewrite {
  const plain = (text: string): string => urlText(text).replaceAll(/\$(?=\d)/g, '%24');
  if (replaceFullPath !== undefined) return { pattern: '/', target: [plain(replaceFullPath)] };
  const prefix = escapeRegex(path.replace(/\/$/, ''));
  return { pattern: `${prefix}(/.*|$)`, target: [`${plain(replacePrefixMatch.replace(/\/$/, ''))}$1`] };
}

/** Without a port of its own, a redirect has its scheme's usual port, and without a scheme too, the listener's. */
function locationOf({ scheme, hostname, port }: NonNullable<Filter['requestRedirect']>, listener: Listener): Template {
  const usual = (scheme ?? listener.protocol.toLowerCase()) === 'https' ? 443 : 80;
  const number = port ?? (scheme === undefined ? listener.port : usual);
  return [
    scheme ?? { variable: 'scheme' },
    '://',
    hostname ?? { variable: 'host' },
    number === usual ? '' : `:${number}`,
    { variable: 'uri' },
  ];
}

/** A duration as GEP-2257 has it: `1h30m`, `500ms`. */
function durationMs(text: string): number {
  return Array.from(text.matchAll(/(\d+)(ms|h|m|s)/g)).reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0),
    0,
  );
}
