import type { Backend, Frontend, Route } from '../plan/route-plan.ts';
import { addBackend } from './backend-section.ts';
import { NO_HOST, NO_ROUTE, type Ranked, routeRules } from './route-rules.ts';
import { addStreams } from './stream-sections.ts';
import {
  answer,
  type ConfigFiles,
  DICE,
  diceBounds,
  has,
  IS,
  ownerLabel,
  quoted,
  ROUTE_MAP,
  ROUTE_TABLE,
  routeField,
  routeValue,
} from './words.ts';

/** Settings that all frontends share. */
export interface EngineOptions {
  readonly address: string;
  /** The board's second address, where the engine listens too. */
  readonly ipv6Address?: string | undefined;
  /** PEM bundles. The one for the host `` serves clients that name no other. */
  readonly certificates: readonly { readonly frontend: string; readonly host: string; readonly pem: string }[];
  /** The text behind the token on an ACME challenge's page; undefined: there are no such pages. */
  readonly thumbprint?: string | undefined;
  /** Addresses and ranges whose `X-Forwarded-For` and `X-Forwarded-Proto` are believed. */
  readonly trustedProxies?: readonly string[];
}

/** As nginx. Encoded, it still fits a buffer. */
const PATH_BYTES_MAX = 8192;
const PROXY_HOPS_MAX = 3;
/** Stands between the shares of a route with several backends. */
const NEXT_SHARE = '~';
const NO_BACKEND: Backend = { weight: 1, servers: [], protocol: 'http' };
/** Queries are left out, since they may hold tokens. */
const LOG_FORMAT = `%Ts.%ms %[var(txn.client)] %[${routeField('owner')}] %{+Q,+E}[var(txn.host)] %HM %{+Q,+E}HPO %ST %B %Ta`;

/** Adds the sections that take requests in at one frontend's ports, and those of its routes' backends. */
export function addFrontend(
  config: ConfigFiles,
  frontend: Frontend,
  own: readonly Route[],
  options: EngineOptions,
): void {
  const lines = binds(config, frontend, options);
  if (lines.length === 0) return;
  const valueOf = (route: Route, rank: number): string => addRoute(config, { ...route, rank }, options.address);
  const hosts = Map.groupBy(
    own.filter(({ isFallback }) => isFallback !== true),
    ({ host }) => host,
  );
  const routes = [...hosts.values()].flatMap((all) =>
    all.map((route, rank): Ranked => ({ ...route, rank, value: valueOf(route, rank) })),
  );
  const fallback = own.find(({ isFallback }) => isFallback === true);
  const isLost = `{ var(txn.route) -m str ${NO_ROUTE} }`;
  const fallbackRules =
    fallback === undefined ? [] : [`http-request set-var(txn.route) str(${valueOf(fallback, 0)}) if ${isLost}`];
  config.section(`frontend ${frontend.id}`, [
    ...lines,
    'log ring@access local0',
    `log-format ${quoted(LOG_FORMAT)}`,
    ...clientRules(config, frontend, options.trustedProxies ?? []),
    ...PATH_RULES,
    ...hostRules(config, frontend, [...hosts.keys()]),
    ...misdirectionRules(config, frontend),
    ...routeRules(config, frontend.id, routes),
    ...(options.thumbprint === undefined ? [] : [challengePage(options.thumbprint)]),
    ...fallbackRules,
    `http-request track-sc0 ${routeField('owner')} table ${ROUTE_TABLE}`,
    `${answer(404, 'No route of this cluster is for this host and path.')} if ${isLost}`,
    ...shareRules(own),
    // After a reload, a busy connection ends with its next answer, so that the client's next request meets the new routes.
    'http-after-response set-header Connection close if { stopping } !{ status 101 }',
    `use_backend %[${routeField('backend')}]`,
  ]);
}

/** Adds the route's backends, and gives its text for `txn.route`. */
function addRoute(config: ConfigFiles, route: Route & { rank: number }, engine: string): string {
  const { rank, filters, match, backends } = route;
  // cert-manager's routes answer their own challenges.
  const about = {
    rank,
    owner: ownerLabel(route.owner),
    takesChallenges: Number(/^\/\\?\.well-known\/acme-challenge\/./.test(match.path)),
  };
  const valueOf = (backend: Backend, bound = DICE): string =>
    routeValue({ ...about, bound, ...addBackend(config, filters, backend, engine) });
  if (backends.length <= 1) return valueOf(backends[0] ?? NO_BACKEND);
  const bounds = diceBounds(backends);
  return backends.map((backend, index) => valueOf(backend, bounds[index])).join(`|${NEXT_SHARE}`);
}

/** Drops shares from the front of `txn.route` until the dice falls into the first. */
function shareRules(routes: readonly Route[]): string[] {
  const most = routes.reduce((found, { backends }) => Math.max(found, backends.length), 1);
  const isBeyond = `${has('dice')} { ${routeField('bound')},sub(txn.dice) -m int le 0 }`;
  const next = `http-request set-var(txn.route) var(txn.route),field(2,${NEXT_SHARE},0) if ${isBeyond}`;
  return most === 1
    ? []
    : [
        `http-request set-var(txn.dice) rand(${DICE}) if { var(txn.route) -m sub ${NEXT_SHARE} }`,
        ...Array.from({ length: most - 1 }, () => next),
      ];
}

/** The lines by which HTTP comes in; none for a port that has streams alone. */
function binds(
  config: ConfigFiles,
  frontend: Frontend,
  { address, ipv6Address, certificates }: EngineOptions,
): string[] {
  const { id, ports, streams, clientCheck } = frontend;
  const tls = (): string => {
    const lines = certificates
      .filter((one) => one.frontend === id)
      .toSorted((a, b) => Number(b.host === '') - Number(a.host === ''))
      // `!*`: the default certificate takes no host by the names that it holds.
      .map(({ host, pem }) => `${config.file(pem, 'pem')} ${host === '' ? '!*' : host}`);
    const verify = clientCheck?.isOptional === true ? 'optional ca-ignore-err all crt-ignore-err all' : 'required';
    const clients =
      clientCheck === undefined ? '' : ` ca-file ${config.file(clientCheck.authorities, 'crt')} verify ${verify}`;
    return `ssl crt-list ${config.certificates(id, lines)}${clients}`;
  };
  return ports.flatMap(({ port, isTls, isUdp }) => {
    if (isUdp === true) return [];
    // `transparent`: after a boot the engine may start before the agent has given the board that address.
    const ipv6 = ipv6Address === undefined ? '' : `,[${ipv6Address}]:${port} transparent`;
    const binding = { socket: `${address}:${port}${ipv6}`, tls: isTls ? tls() : '' };
    const line =
      streams === undefined ? `bind ${binding.socket} ${binding.tls}`.trim() : addStreams(config, frontend, binding);
    return line === undefined ? [] : `${line}${isTls ? ' alpn h2,http/1.1' : ''}`;
  });
}

/** Finds out who asks and how, and tells the app. A client's own word on that is replaced. */
function clientRules(config: ConfigFiles, { ports }: Frontend, trustedProxies: readonly string[]): string[] {
  const byProxy = (): string[] => {
    const trusted = `-m ip -f ${config.list(trustedProxies)}`;
    const says = (scheme: string): string => `{ src ${trusted} } { req.hdr(x-forwarded-proto,1) -m str -i ${scheme} }`;
    return [
      ...Array.from(
        { length: PROXY_HOPS_MAX },
        (_, hop) =>
          `http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-${hop + 1}) if { var(txn.client) ${trusted} }`,
      ),
      `http-request set-var(txn.scheme) str(https) if ${says('https')}`,
      `http-request set-header X-Forwarded-Port 443 if ${says('https')}`,
    ];
  };
  return [
    'http-request set-var(txn.client) src',
    'http-request set-var(txn.scheme) ssl_fc,iif(https,http)',
    ...ports.map(
      ({ publicPort, isTls }) =>
        `http-request set-header X-Forwarded-Port ${publicPort} if ${isTls ? '' : '!'}{ ssl_fc }`,
    ),
    ...(trustedProxies.length === 0 ? [] : byProxy()),
    "http-request set-var-fmt(txn.authority) '%[req.fhdr(host)]'",
    'http-request del-header Forwarded',
    'http-request del-header X-Scheme',
    'http-request set-header X-Forwarded-For %[var(txn.client)]',
    'http-request set-header X-Real-IP %[var(txn.client)]',
    'http-request set-header X-Forwarded-Host %[var(txn.authority)]',
    'http-request set-header X-Forwarded-Proto %[var(txn.scheme)]',
    'http-request set-header X-Forwarded-Scheme %[var(txn.scheme)]',
  ];
}

/** The start of a request's target: HTTP/2 has scheme and host there. */
const ORIGIN = '^(?i:https?://[^/?#]*)?';
/** Printable characters without `%;#\`, and no segment that is empty or begins with a dot. */
const PLAIN_TARGET = String.raw`${ORIGIN}(?:/(?![/.])[!"$&-.0-:<->@-\[\]-~]*+)++(?:\?|\z)`;

/** A plain path is its own reading, and meets one expression; the script reads all others. */
const PATH_RULES = [
  `${answer(414, 'The path is too long.')} if { path -m len gt ${PATH_BYTES_MAX} }`,
  `http-request set-var(txn.path) path if { url -m reg ${quoted(PLAIN_TARGET)} }`,
  `http-request lua.read_path if !${has('path')} { url -m reg ${quoted(`${ORIGIN}/`)} }`,
  `${answer(400, 'The path cannot be read.')} unless ${has('path')}`,
  `http-request set-path %[var(txn.sent)] if ${has('sent')}`,
];

/** Sets `txn.site` to the most specific host that has routes. A host that is spelled as in its route needs no reading. */
function hostRules(config: ConfigFiles, { id, hasDeepWildcards }: Frontend, hosts: readonly string[]): string[] {
  for (const host of hosts) if (/^[^*]/.test(host)) config.entry(`host|${id}|${host}`, host);
  const site = (variable: string): string =>
    `http-request set-var(txn.site) str(host|${id}|),concat(,txn.${variable}),map_str(${ROUTE_MAP})`;
  const wildcards = endings(config, hosts);
  const wildcard = hasDeepWildcards ? `map_end(${wildcards})` : `regsub(^[^.]*,),map_str(${wildcards})`;
  const wellFormed = quoted(String.raw`^(([-\w]+\.)*[-\w]+\.?|\[[\da-fA-F:.]+\]|)(:\d*)?$`);
  return [
    site('authority'),
    'http-request set-var(txn.host) var(txn.site)',
    `${answer(400, 'The host cannot be read.')} if !${has('site')} !{ var(txn.authority) -m reg ${wellFormed} }`,
    ...[
      `http-request set-var(txn.host) ${quoted(String.raw`var(txn.authority),lower,regsub(\.?:\d*$,),rtrim(.)`)}`,
      site('host'),
      `http-request set-var(txn.site) var(txn.host),${wildcard}`,
      `http-request set-var(txn.site) str(${NO_HOST})`,
    ].map((rule) => `${rule} if !${has('site')}`),
  ];
}

/** Adds a map from the ending of each wildcard among the hosts to that wildcard, the longest first. */
function endings(config: ConfigFiles, hosts: readonly string[]): string {
  const wildcards = hosts
    .filter((host) => host.startsWith('*'))
    .toSorted((a, b) => b.length - a.length || (a < b ? -1 : 1));
  return config.map(wildcards.map((host) => `${host.slice(1)} ${host}`));
}

/** A browser reuses a connection for every host of its certificate. 421 makes it open another (RFC 9110 section 15.5.20). */
function misdirectionRules(config: ConfigFiles, { listenerHosts }: Frontend): string[] {
  if (listenerHosts === undefined) return [];
  const names = config.map(listenerHosts.filter((host) => /^[^*]/.test(host)).map((host) => `${host} ${host}`));
  const find = (variable: string, name: string): string[] => [
    `http-request set-var(txn.${variable}) ${name},map_str(${names})`,
    `http-request set-var(txn.${variable}) ${name},map_end(${endings(config, listenerHosts)},${NO_HOST}) if !${has(variable)}`,
  ];
  const isKnown = listenerHosts.includes('') ? '' : ` !{ var(txn.listener) -m str ${NO_HOST} }`;
  return [
    ...find('listener', 'var(txn.host)'),
    ...find('greeted', 'ssl_fc_sni,lower'),
    `${answer(421, 'This connection is for another host.')} if ${has('greeted')} !{ var(txn.listener),strcmp(txn.greeted) eq 0 }${isKnown}`,
  ];
}

/** A page for every challenge, except those that a route sends elsewhere. */
function challengePage(thumbprint: string): string {
  const page = `lf-string ${quoted(`%[path,field(4,/)].${thumbprint}`)}`;
  return `http-request return status 200 content-type text/plain ${page} if ${IS.challenge} { path_reg ^/[^/]+/[^/]+/[-_A-Za-z0-9]+$ } !{ ${routeField('takesChallenges')} -m str 1 }`;
}
