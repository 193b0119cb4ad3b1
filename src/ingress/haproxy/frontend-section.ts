import { canonicalPath, decodedPattern, withSlash } from '../plan/path-text.ts';
import { type Frontend, isGuarded, type Route, type ValueMatch } from '../plan/route-plan.ts';
import { backendName } from './backend-section.ts';
import { answer, type ConfigFiles, has, IS, pathRegex, quoted } from './words.ts';

/** Settings that all frontends share. */
export interface EngineOptions {
  readonly address: string;
  /** PEM bundles. The one for the host `` serves clients that name no other. */
  readonly certificates: readonly { readonly frontend: string; readonly host: string; readonly pem: string }[];
  /** The text behind the token on an ACME challenge's page; undefined: there are no such pages. */
  readonly thumbprint?: string | undefined;
  /** Addresses and ranges whose `X-Forwarded-For` and `X-Forwarded-Proto` are believed. */
  readonly trustedProxies?: readonly string[];
}

/** A route with its place in the order of precedence: the lowest rank that matches wins. */
interface Ranked extends Route {
  readonly rank: number;
}

/** The variables that hold one reading of the path, and the one that gets the best rank for it. */
interface Reading {
  readonly path: string;
  readonly text: string;
  readonly rank: string;
  readonly ignoresCase: boolean;
}

const STRICT: Reading = { path: 'path', text: 'text', rank: 'rank', ignoresCase: false };
/** The most generous reading that apps have: any case, `;parameters` dropped, a backslash for a slash. */
const LOOSE: Reading = { path: 'loose_path', text: 'loose_text', rank: 'guard_rank', ignoresCase: true };
const NO_RANK = 1_000_000_000;
/** As nginx. Encoded, it still fits a buffer. */
const PATH_BYTES_MAX = 8192;
const PROXY_HOPS_MAX = 3;
const DICE = 1_000_000;
const NO_HOST = '_';

/** Adds the section that takes requests in, and gives each to the backend of its route. */
export function addFrontend(
  config: ConfigFiles,
  frontend: Frontend,
  own: readonly Route[],
  options: EngineOptions,
): void {
  const routes = own.filter(({ isFallback }) => isFallback !== true).map((route, rank) => ({ ...route, rank }));
  const fallback = own.find(({ isFallback }) => isFallback === true);
  config.section(`frontend ${frontend.id}`, [
    ...binds(config, frontend, options),
    ...clientRules(config, frontend, options.trustedProxies ?? []),
    ...PATH_RULES,
    ...hostRules(config, frontend, routes),
    ...rankRules(config, routes, STRICT),
    ...looseRules(config, routes),
    ...(options.thumbprint === undefined ? [] : [challengePage(config, routes, options.thumbprint)]),
    ...(fallback === undefined
      ? [`${answer(404, 'No route of this cluster is for this host and path.')} if { var(txn.rank) -m int ${NO_RANK} }`]
      : [`default_backend ${backendName(fallback, 0)}`]),
    ...backendRules(config, routes),
  ]);
}

function binds(config: ConfigFiles, { id, ports }: Frontend, { address, certificates }: EngineOptions): string[] {
  const lines = certificates
    .filter(({ frontend }) => frontend === id)
    .toSorted((a, b) => Number(b.host === '') - Number(a.host === ''))
    // `!*`: the default certificate takes no host by the names that it holds.
    .map(({ host, pem }) => `${config.file(pem, 'pem')} ${host === '' ? '!*' : host}`);
  return ports.map(({ port, isTls }) =>
    isTls ? `bind ${address}:${port} ssl crt-list ${config.list(lines)} alpn h2,http/1.1` : `bind ${address}:${port}`,
  );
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

/** A plain path is its own reading; the script reads all others. */
const PATH_RULES = [
  `${answer(414, 'The path is too long.')} if { path -m len gt ${PATH_BYTES_MAX} }`,
  `acl is_odd path -m reg ${quoted(String.raw`[^!-~]|[%;#\\]|/[/.]`)}`,
  'http-request lua.read_path if is_odd',
  'http-request set-var(txn.path) path if !is_odd',
  `${answer(400, 'The path cannot be read.')} unless ${has('path')} { url -m reg -i ${quoted('^(https?://[^/?#]*)?/')} }`,
  `http-request set-path %[var(txn.sent)] if ${has('sent')}`,
];

/** Sets `txn.site` to the most specific host that has routes. */
function hostRules(config: ConfigFiles, { hasDeepWildcards }: Frontend, routes: readonly Route[]): string[] {
  const hosts = [...new Set(routes.map(({ host }) => host))];
  const map = (all: readonly string[]): string => config.map(all.map((host) => `${host.replace(/^\*/, '')} ${host}`));
  const wildcards = map(hosts.filter((host) => host.startsWith('*')).toSorted((a, b) => b.length - a.length));
  const wildcard = hasDeepWildcards ? `map_end(${wildcards})` : `regsub(^[^.]*,),map_str(${wildcards})`;
  const wellFormed = quoted(String.raw`^(([-\w]+\.)*[-\w]+\.?|\[[\da-fA-F:.]+\]|)(:\d*)?$`);
  return [
    `${answer(400, 'The host cannot be read.')} unless { var(txn.authority) -m reg ${wellFormed} }`,
    `http-request set-var(txn.host) ${quoted(String.raw`var(txn.authority),lower,regsub(\.?:\d*$,),rtrim(.)`)}`,
    `http-request set-var(txn.site) var(txn.host),map_str(${map(hosts.filter((host) => /^[^*]/.test(host)))})`,
    `http-request set-var(txn.site) var(txn.host),${wildcard} if !${has('site')}`,
    `http-request set-var(txn.site) str(${NO_HOST}) if !${has('site')}`,
  ];
}

/** Routes by path alone are looked up in maps, at a cost that does not grow with their number; each other one is a rule. */
function rankRules(config: ConfigFiles, routes: readonly Ranked[], reading: Reading): string[] {
  const maps = { exact: new Map<string, number>(), prefix: new Map<string, number>() };
  const rules: string[] = [];
  for (const route of routes) {
    const { type, path: _path, ...conditions } = route.match;
    if (type === 'regex' || Object.keys(conditions).length > 0) {
      const isBetter = `{ var(txn.${reading.rank}) -m int gt ${route.rank} }`;
      rules.push(
        `http-request set-var(txn.${reading.rank}) int(${route.rank}) if ${conditionOf(route, reading)} ${isBetter}`,
      );
      continue;
    }
    const key = keyOf(route, reading);
    // A map finds the longest path, so a route that an earlier prefix covers must stay out of it.
    const isCovered = Array.from(withSlash(key).matchAll(/\//g)).some(({ index }) =>
      maps.prefix.has(withSlash(key).slice(0, index + 1)),
    );
    if (!isCovered && !maps[type].has(key)) maps[type].set(key, route.rank);
  }
  const file = (map: ReadonlyMap<string, number>): string => config.map(Array.from(map, (entry) => entry.join(' ')));
  const key = `var(txn.site),concat(|,txn.${reading.path})${reading.ignoresCase ? ',lower' : ''}`;
  return [
    `http-request set-var(txn.${reading.rank}) ${key},map_str_int(${file(maps.exact)})`,
    `http-request set-var(txn.${reading.rank}) ${key},concat(/),map_beg_int(${file(maps.prefix)},${NO_RANK}) if !${has(reading.rank)}`,
    ...(rules.length === 0 ? [] : [`http-request set-var(txn.${reading.text}) var(txn.path) if !${has(reading.text)}`]),
    ...rules,
  ];
}

function keyOf({ host, match: { type, path } }: Route, { ignoresCase }: Reading): string {
  const key = `${host || NO_HOST}|${type === 'prefix' ? withSlash(canonicalPath(path)) : canonicalPath(path)}`;
  return ignoresCase ? key.toLowerCase() : key;
}

function conditionOf({ host, match }: Route, reading: Reading): string {
  const { type, path, method, headers = [], queries = [] } = match;
  const flags = reading.ignoresCase ? '-i --' : '--';
  const byPath = {
    regex: `{ var(txn.${reading.text}) -m reg -- ${pathRegex(decodedPattern(path))} }`,
    exact: `{ var(txn.${reading.path}) -m str ${flags} ${quoted(canonicalPath(path))} }`,
    prefix: `{ var(txn.${reading.path}),concat(/) -m beg ${flags} ${quoted(withSlash(canonicalPath(path)))} }`,
  };
  const byValue = (fetch: string, { value, isRegex }: ValueMatch): string =>
    `{ ${quoted(fetch)} -m ${isRegex ? 'reg' : 'str'} -- ${quoted(isRegex ? `^(?:${value})$` : value)} }`;
  return [
    `{ var(txn.site) -m str -- ${quoted(host || NO_HOST)} }`,
    byPath[type],
    ...(method === undefined ? [] : [`{ method ${quoted(method)} }`]),
    ...headers.map((header) => byValue(`req.fhdr("${header.name}")`, header)),
    ...queries.map((query) => byValue(`url_param("${query.name}",&),url_dec(1)`, query)),
  ].join(' ');
}

/** Refuses a request that some app would read as a guarded page, when the strict reading has led past that guard. */
function looseRules(config: ConfigFiles, routes: readonly Ranked[]): string[] {
  const open = new Set(
    routes.filter((route) => !isGuarded(route) && route.match.type !== 'regex').map((route) => keyOf(route, STRICT)),
  );
  const spellings = Map.groupBy(open, (key) => key.toLowerCase());
  // An open route that differs by case alone shows that the app tells the two apart.
  const differsByCase = (route: Route): boolean =>
    spellings.get(keyOf(route, LOOSE))?.some((key) => key !== keyOf(route, STRICT)) === true;
  const guarded = routes.filter((route) => isGuarded(route) && !differsByCase(route));
  if (guarded.length === 0) return [];
  return [
    `http-request set-var(txn.loose_path) var(txn.path) if !${has('loose_path')}`,
    ...rankRules(config, guarded, LOOSE),
    `${answer(403, 'This is another spelling of a guarded path.')} if { var(txn.guard_rank),sub(txn.rank) -m int lt 0 }`,
  ];
}

/** A page for every challenge, except those that a route sends elsewhere, as cert-manager does. */
function challengePage(config: ConfigFiles, routes: readonly Ranked[], thumbprint: string): string {
  const others = routes.filter(({ match }) => /^\/\\?\.well-known\/acme-challenge\/./.test(match.path));
  const isOurs = `!{ var(txn.rank) -m int -f ${config.list(others.map(({ rank }) => String(rank)))} }`;
  const page = `lf-string ${quoted(`%[path,field(4,/)].${thumbprint}`)}`;
  return `http-request return status 200 content-type text/plain ${page} if ${IS.challenge} { path_reg ^/[^/]+/[^/]+/[-_A-Za-z0-9]+$ } ${isOurs}`;
}

function backendRules(config: ConfigFiles, routes: readonly Ranked[]): string[] {
  const shared = routes
    .filter(({ backends }) => backends.length > 1)
    .flatMap((route) => {
      const total = route.backends.reduce((sum, { weight }) => sum + weight, 0);
      let below = 0;
      return route.backends.map(({ weight }, index) => {
        below += weight;
        const share = `{ var(txn.dice) -m int lt ${Math.round((below / total) * DICE)} }`;
        return `use_backend ${backendName(route, index)} if { var(txn.rank) -m int ${route.rank} } ${share}`;
      });
    });
  const names = config.map(routes.map((route) => `${route.rank} ${backendName(route, 0)}`));
  return [
    `http-request set-var(txn.backend) var(txn.rank),map_str(${names})`,
    ...(shared.length === 0 ? [] : [`http-request set-var(txn.dice) rand(${DICE})`]),
    ...shared,
    `use_backend %[var(txn.backend)] if ${has('backend')}`,
  ];
}
