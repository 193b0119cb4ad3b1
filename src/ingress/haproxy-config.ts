import { elements, type Route, type RoutePlan } from './route-plan.ts';

/** Ports at which the engine listens on its board; the Service `bramble-ingress` leads to them from 80 and 443. */
export const INGRESS_PORTS = { http: 10_080, https: 10_443 } as const;

const CHALLENGES = '/.well-known/acme-challenge/';

export interface EngineOptions {
  /** Address of the board. */
  readonly address: string;
  /** Folder in which the files are found. */
  readonly folder: string;
  /** PEM bundles by the host that each is for; the first serves clients that name no host, or another. */
  readonly certificates: readonly { readonly host: string; readonly pem: string }[];
  /** What pages of ACME challenges say behind their token; undefined: there are none. */
  readonly thumbprint?: string | undefined;
}

/**
 * For a 1 GB board: each connection with TLS may take 70 KB. What is under way when the configuration changes is served to its
 * end by the process of before; more than a few of those are ended, the oldest first.
 */
const GLOBAL = `global
  maxconn 1500
  nbthread 2
  user haproxy
  group haproxy
  chroot /var/lib/haproxy
  hard-stop-after 12h
  mworker-max-reloads 8
  ssl-default-bind-options ssl-min-ver TLSv1.2
defaults
  mode http
  timeout connect 5s
  timeout http-request 30s
  timeout http-keep-alive 75s
  timeout client 1h
  timeout server 1h
  timeout tunnel 24h
  option redispatch
  option http-keep-alive
resolvers home
  parse-resolv-conf`;

/** HAProxy's files by name; `haproxy.cfg` is the one that leads to the others. */
export function engineFiles(plan: RoutePlan, options: EngineOptions): ReadonlyMap<string, string> {
  const { routes, fallback } = plan;
  const { folder, certificates } = options;
  const lines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('');
  const group = ({ host }: Route): string => (host === '' ? '-' : host);
  const hosts = new Set(routes.map(({ host }) => host).filter((host) => host !== ''));
  const all = fallback === undefined ? routes : [...routes, fallback];
  return new Map([
    ['haproxy.cfg', [GLOBAL, frontend(plan, options), ...all.map(backend), ''].join('\n')],
    // `*.example.com` is found by what follows the first name of a host.
    ['hosts.map', lines([...hosts].map((host) => `${host.replace(/^\*/, '')} ${host}`))],
    [
      'exact.map',
      lines(routes.filter(({ match }) => match === 'exact').map((one) => `${group(one)}|${one.path} ${one.id}`)),
    ],
    [
      'prefix.map',
      lines(
        routes.filter(({ match }) => match === 'prefix').map((one) => `${group(one)}|${elements(one.path)} ${one.id}`),
      ),
    ],
    ['redirect.map', lines(all.filter(({ isRedirected }) => isRedirected).map(({ id }) => `${id} yes`))],
    [
      'certificates.list',
      lines(certificates.map(({ host }, index) => `${folder}/${index}.pem ${index === 0 ? '' : host}`.trim())),
    ],
    ...certificates.map(({ pem }, index) => [`${index}.pem`, pem] as const),
  ]);
}

/** The longest path goes first, as with ingress-nginx. */
function regexRules(routes: readonly Route[]): string[] {
  return routes
    .filter(({ match }) => match === 'regex')
    .toSorted((a, b) => b.path.length - a.path.length)
    .map(
      ({ id, host, path }) =>
        `  http-request set-var(txn.route) str(${id}) if !{ var(txn.route) -m found } { var(txn.group) -m str ${quoted(host === '' ? '-' : host)} } { path -m reg -i ${quoted(`^${path}`)} }`,
    );
}

/** A page for every challenge, but for those that an Ingress sends to somebody else, as cert-manager does. */
function challengePage(routes: readonly Route[], thumbprint: string): string {
  const others = routes.filter(({ path }) => path.startsWith(CHALLENGES)).map(({ id }) => id);
  const isOurs = others.length === 0 ? '' : ` !{ var(txn.route) -m str ${others.join(' ')} }`;
  return `  http-request return status 200 content-type text/plain lf-string "%[path,field(4,/)].${thumbprint}" if { path_reg ^${CHALLENGES}[-_A-Za-z0-9]+$ }${isOurs}`;
}

function frontend({ routes, fallback }: RoutePlan, { address, folder, thumbprint }: EngineOptions): string {
  const map = (name: string): string => `${folder}/${name}.map`;
  return [
    'frontend web',
    `  bind ${address}:${INGRESS_PORTS.http}`,
    `  bind ${address}:${INGRESS_PORTS.https} ssl crt-list ${folder}/certificates.list alpn h2,http/1.1`,
    '  http-request set-var(txn.host) req.hdr(host),host_only,lower',
    '  http-request set-var(txn.path) path',
    `  http-request set-var(txn.group) var(txn.host),map_str(${map('hosts')})`,
    `  http-request set-var(txn.group) var(txn.host),regsub(^[^.]*,),map_str(${map('hosts')}) if !{ var(txn.group) -m found }`,
    '  http-request set-var(txn.group) str(-) if !{ var(txn.group) -m found }',
    '  http-request set-var(txn.key) var(txn.group),concat(|,txn.path)',
    `  http-request set-var(txn.route) var(txn.key),map_str(${map('exact')})`,
    ...regexRules(routes),
    `  http-request set-var(txn.route) var(txn.key),concat(/),map_beg(${map('prefix')}) if !{ var(txn.route) -m found }`,
    ...(fallback === undefined
      ? []
      : [`  http-request set-var(txn.route) str(${fallback.id}) if !{ var(txn.route) -m found }`]),
    ...(thumbprint === undefined ? [] : [challengePage(routes, thumbprint)]),
    `  http-request redirect scheme https code 308 if !{ ssl_fc } { var(txn.route),map_str(${map('redirect')}) -m found } !{ path_beg ${CHALLENGES} }`,
    // What a client says of itself in these is not believed.
    '  http-request set-header X-Forwarded-For %[src]',
    '  http-request set-header X-Real-IP %[src]',
    '  http-request set-header X-Forwarded-Host %[req.hdr(host)]',
    '  http-request set-header X-Forwarded-Proto http if !{ ssl_fc }',
    '  http-request set-header X-Forwarded-Proto https if { ssl_fc }',
    '  http-request set-header X-Forwarded-Port 80 if !{ ssl_fc }',
    '  http-request set-header X-Forwarded-Port 443 if { ssl_fc }',
    '  http-request return status 404 content-type text/plain string "No Ingress of this cluster is for this host and path." if !{ var(txn.route) -m found }',
    '  use_backend %[var(txn.route)]',
  ].join('\n');
}

const SERVER_OPTIONS = {
  http: '',
  https: ' ssl verify none',
  h2c: ' proto h2',
  h2: ' ssl verify none alpn h2',
} as const;

function backend({ id, path, servers, options }: Route): string {
  const { allowedSources, rewrite, timeoutSeconds, protocol } = options;
  const target = rewrite?.replaceAll('%', '%%').replaceAll(/\$(\d)/g, String.raw`\$1`);
  return [
    `backend ${id}`,
    ...(allowedSources === undefined ? [] : [`  http-request deny unless { src ${allowedSources.join(' ')} }`]),
    ...(target === undefined ? [] : [`  http-request replace-path ${quoted(`(?i)^${path}.*`)} ${quoted(target)}`]),
    ...(timeoutSeconds === undefined ? [] : [`  timeout server ${timeoutSeconds}s`]),
    ...(servers.length === 0
      ? ['  http-request return status 503 content-type text/plain string "The Service behind this page has no pods."']
      : servers.map((server, index) => `  server s${index} ${server}${SERVER_OPTIONS[protocol]}${byName(server)}`)),
  ].join('\n');
}

/** A server outside of the cluster is looked for again and again, and need not be there at the start. */
function byName(server: string): string {
  return /^[\d.]+:/.test(server) ? '' : ' resolvers home init-addr last,libc,none';
}

/** One word of the configuration, whatever is in it: within single quotes nothing has a meaning but the quote. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
