import type { RoutePlan } from '../plan/route-plan.ts';
import { addUsualBackends } from './backend-section.ts';
import { ENGINE_SCRIPT } from './engine-script.ts';
import { addFrontend, type EngineOptions } from './frontend-section.ts';
import { LOGIN_HEADER, loginSocket } from './guard-rules.ts';
import { COLUMNS } from './route-metrics.ts';
import { ACCESS_LOG_BYTES, ConfigFiles, ROUTE_TABLE } from './words.ts';

/** Room for the headers of one message, as nginx has for a request. */
const HEADER_BYTES = 32 << 10;
/** Room beside them for the headers that the engine adds. */
const REWRITE_BYTES = 8 << 10;

const DEFAULTS = [
  'mode http',
  'balance roundrobin',
  'timeout connect 5s',
  'timeout http-request 30s',
  'timeout http-keep-alive 75s',
  'timeout client 1h',
  'timeout server 1h',
  'timeout tunnel 24h',
  'option dontlognull',
  'option idle-close-on-response',
  'option redispatch',
  'option http-keep-alive',
];

/** HAProxy's files by name, for 2.6 and 3.0. They name each other without a folder, and need no name server. */
export function engineFiles(
  { frontends, routes }: Pick<RoutePlan, 'frontends' | 'routes'>,
  options: EngineOptions,
): ReadonlyMap<string, string> {
  const config = new ConfigFiles();
  const headerBytes = routes.reduce((most, { filters }) => Math.max(most, filters.headerBytes ?? 0), HEADER_BYTES);
  config.section('global', [
    'default-path config',
    // For a 1 GB board: a busy connection holds two buffers, and TLS takes some 40 KB more.
    `maxconn ${headerBytes > 2 * HEADER_BYTES ? 750 : 1500}`,
    'nbthread 2',
    'user haproxy',
    'group haproxy',
    'chroot /var/lib/haproxy',
    // After a reload, idle connections are closed within this time. Closing them at once would hit requests on their way.
    'close-spread-time 700ms',
    // A shared cache would let a client resume at a port with client certificates what it began at another.
    ...(frontends.some(({ clientCheck }) => clientCheck !== undefined) ? ['tune.ssl.cachesize 0'] : []),
    'ssl-default-bind-options ssl-min-ver TLSv1.2',
    // HAProxy's own HTTP client is not used, and would load all of the system's authorities at each start.
    'httpclient.ssl.verify none',
    `tune.bufsize ${headerBytes + REWRITE_BYTES}`,
    `tune.maxrewrite ${REWRITE_BYTES}`,
    'tune.http.maxhdr 512',
    // A thread keeps 512 KiB at hand by default, which is twelve buffers of this size. Getting others costs a tenth of a request.
    '.if version_atleast(3.0)',
    `tune.memory.hot-size ${2 << 20}`,
    '.endif',
    `lua-load ${config.file(ENGINE_SCRIPT, 'lua')}`,
  ]);
  config.section('ring access', ['format raw', 'maxlen 1024', `size ${ACCESS_LOG_BYTES}`]);
  config.section('defaults', DEFAULTS);
  config.section(`backend ${ROUTE_TABLE}`, [`stick-table type string len 200 size 10k store ${COLUMNS}`]);
  addUsualBackends(config, options.address);
  for (const frontend of frontends)
    addFrontend(
      config,
      frontend,
      routes.filter((route) => route.frontend === frontend.id),
      options,
    );
  if (routes.some(({ filters }) => filters.login !== undefined))
    config.section('frontend logins', [
      `bind ${loginSocket(options.address)}`,
      `http-request deny unless { req.hdr(${LOGIN_HEADER}) -m end .login }`,
      'http-request set-var(txn.host) req.hdr(host),field(1,:)',
      `use_backend %[req.hdr(${LOGIN_HEADER})]`,
    ]);
  return config.files;
}
