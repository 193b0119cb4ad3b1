import { textHash } from '../../api/text-hash.ts';
import { encodedPattern, escapeRegex } from '../plan/path-text.ts';
import type { Backend, Cors, Filters, HeaderChange, Rewrite, ServerCheck } from '../plan/route-plan.ts';
import { identityRules, sourceRules } from './guard-rules.ts';
import {
  answer,
  type ConfigFiles,
  formatted,
  formatText,
  has,
  IS,
  pathRegex,
  quoted,
  routeField,
  RouteTexts,
} from './words.ts';

const ALPN = { http: '', https: '', h2c: ' proto h2', h2: ' alpn h2' } as const;

/** Where a share of a route's requests goes. */
export interface Destination {
  /** The name of the section. */
  readonly backend: string;
  /** Set where the section leaves the server to `txn.route`. */
  readonly address?: string;
  readonly port?: string;
  readonly texts?: string;
}

/**
 * Adds the section that serves one backend of a route, with the route's filters. Routes with equal filters share it, since a
 * single server and the texts of headers and redirects are not written there: so most routes come and go by the map alone.
 *
 * @param engine the engine's own address
 */
export function addBackend(config: ConfigFiles, filters: Filters, backend: Backend, engine: string): Destination {
  if (filters.isClosed === true) {
    const text = 'This page is closed: its guard cannot be followed. An Event of the cluster says why.';
    return { backend: config.shared('backend', [answer(503, text)]) };
  }
  const { redirectsToHttps = false, cors, rewrite, redirect, timeoutMs, login, affinity } = filters;
  const [, address, port] =
    (backend.servers.length === 1 && affinity === undefined && /^(.*):(\d+)$/.exec(backend.servers.join())) || [];
  const isByMap = address !== undefined && port !== undefined && redirect === undefined;
  const asked = login === undefined ? '' : config.shared('backend', serverLines(config, login.backend, {}), 'login');
  const texts = new RouteTexts();
  const name = config.shared('backend', [
    ...(redirectsToHttps ? [`http-request redirect scheme https code 308 if !${IS.https} !${IS.challenge}`] : []),
    ...sourceRules(config, filters),
    ...(cors === undefined ? [] : corsRules(config, cors)),
    ...identityRules(config, asked, filters, engine),
    ...(rewrite === undefined ? [] : rewriteRules(rewrite)),
    ...(redirect === undefined
      ? []
      : [`http-request redirect location ${texts.formatted(redirect.location)} code ${redirect.code}`]),
    ...[filters, backend].flatMap(({ requestHeaders = [], responseHeaders = [] }) => [
      ...requestHeaders.map((change) => headerRule('http-request', change, texts)),
      ...responseHeaders.map((change) => headerRule('http-after-response', change, texts)),
    ]),
    ...(timeoutMs === undefined ? [] : [`timeout server ${timeoutMs}ms`]),
    ...(isByMap
      ? [`http-request set-dst ${routeField('address')}`, `http-request set-dst-port ${routeField('port')}`]
      : []),
    ...serverLines(config, isByMap ? { ...backend, servers: ['0.0.0.0:0'] } : backend, filters),
  ]);
  return { backend: name, texts: texts.field, ...(isByMap ? { address, port } : {}) };
}

/** Adds the sections of routes without filters, so that the first such route, or a Service's last pod, takes no reload. */
export function addUsualBackends(config: ConfigFiles, engine: string): void {
  for (const redirectsToHttps of [false, true])
    for (const servers of [[], ['0.0.0.0:0']])
      addBackend(config, { redirectsToHttps }, { weight: 1, servers, protocol: 'http' }, engine);
}

/** A server's options for TLS. */
export function tlsOptions(config: ConfigFiles, check: ServerCheck | undefined): string {
  if (check === undefined) return ' ssl verify none';
  const { hostname, authorities, identity } = check;
  const file = authorities === undefined ? '@system-ca' : config.file(authorities, 'crt');
  return ` ssl verify required ca-file ${file} verifyhost ${quoted(hostname)}${identity === undefined ? '' : ` crt ${config.file(identity, 'pem')}`}`;
}

function headerRule(phase: string, change: HeaderChange, texts: RouteTexts): string {
  if (change.action === 'remove') return `${phase} del-header ${quoted(change.name)}`;
  return `${phase} ${change.action}-header ${quoted(change.name)} ${texts.formatted(change.value)}`;
}

/** The pattern meets the path with its reserved characters still encoded, so that `%2F` arrives; failing that, the decoded one. */
function rewriteRules({ pattern, target, dropsQuery = false }: Rewrite): string[] {
  const regex = pathRegex(encodedPattern(pattern), '.*');
  const text = formatText(target).replaceAll(/\$(\d)/g, String.raw`\$1`);
  const query = `http-request set-pathq ${quoted(`%[pathq]${text.includes('?') ? '&' : '?'}%[var(txn.query)]`)}`;
  return [
    'http-request set-var(txn.query) query',
    `http-request set-var(txn.tidy) path if !${has('tidy')}`,
    `http-request set-var(txn.tidy) var(txn.encoded) if !{ var(txn.tidy) -m reg -- ${regex} }`,
    'http-request set-pathq %[var(txn.tidy)]',
    `http-request replace-pathq ${regex} ${quoted(`/${text}`)}`,
    String.raw`http-request replace-pathq '^//+(.*)' '/\1'`,
    // `/files(.*)` to `/static/$1` makes `/static/../x` of `/files../x`.
    `${answer(400, 'The path cannot be read.')} if { path -m reg -i ${quoted(String.raw`(/|%2f|%5c|\\)(\.|%2e){2}($|/|;|%2f|%5c|%3b|\\)`)} }`,
    ...(dropsQuery ? [] : [`${query} if { var(txn.query) -m len gt 0 }`]),
  ];
}

function corsRules(config: ConfigFiles, cors: Cors): string[] {
  const { origins, methods, headers, exposedHeaders, allowsCredentials, maxAgeSeconds } = cors;
  const isAny = origins.includes('*');
  const patterns = isAny
    ? ['.']
    : origins.map(
        (origin) => `^${escapeRegex(origin).replace(String.raw`\*`, origin.endsWith('*') ? '.+' : '[-.a-z0-9]+')}$`,
      );
  const set = (name: string, value: string): string =>
    `http-after-response set-header Access-Control-${name} ${value} if ${has('origin')}`;
  const orAsked = (value: string, variable: string): string =>
    value === '*' ? `%[var(txn.${variable})]` : formatted([value]);
  return [
    `http-request set-var(txn.origin) req.fhdr(origin) if { req.fhdr(origin) -m reg -i -f ${config.list(patterns)} }`,
    'http-request set-var(txn.asked_method) req.fhdr(access-control-request-method)',
    'http-request set-var(txn.asked_headers) req.fhdr(access-control-request-headers)',
    `http-request return status 204 if METH_OPTIONS ${has('asked_method')}`,
    // `*` is not mirrored: with credentials, that would let every site read a user's pages.
    set('Allow-Origin', isAny ? "'*'" : '%[var(txn.origin)]'),
    ...(isAny ? [] : ['http-after-response add-header Vary Origin']),
    ...(allowsCredentials ? [set('Allow-Credentials', 'true')] : []),
    ...(methods === '' ? [] : [set('Allow-Methods', orAsked(methods, 'asked_method'))]),
    ...(headers === '' ? [] : [set('Allow-Headers', orAsked(headers, 'asked_headers'))]),
    ...(exposedHeaders === '' ? [] : [set('Expose-Headers', formatted([exposedHeaders]))]),
    set('Max-Age', String(maxAgeSeconds)),
  ];
}

/** Servers are addresses and are not checked: one that is dead costs its own requests, and nothing at the start. */
function serverLines(config: ConfigFiles, backend: Backend, { affinity, redirect }: Filters): string[] {
  const { servers, protocol, serverName, check, statusWithoutServers = 503 } = backend;
  if (redirect !== undefined) return [];
  if (servers.length === 0)
    return [
      answer(
        statusWithoutServers,
        statusWithoutServers === 503 ? 'The Service behind this page has no pods.' : 'This page has no backend.',
      ),
    ];
  const isTls = protocol === 'https' || protocol === 'h2';
  const hasName = serverName !== undefined && isTls;
  const options = `${isTls ? tlsOptions(config, check) : ''}${ALPN[protocol]}${hasName ? ' sni var(txn.server_name)' : ''}`;
  const attributes = affinity?.attributes.map((attribute) => ` attr ${quoted(attribute)}`).join('');
  const cookie = (server: string): string => (affinity === undefined ? '' : ` cookie ${textHash(server).toString(36)}`);
  return [
    ...(hasName ? [`http-request set-var-fmt(txn.server_name) ${formatted(serverName)}`] : []),
    ...(affinity === undefined
      ? []
      : [`cookie ${quoted(affinity.cookie)} insert indirect nocache httponly${attributes}`]),
    ...servers.map((server, index) => `server s${index} ${server}${options}${cookie(server)}`),
  ];
}
