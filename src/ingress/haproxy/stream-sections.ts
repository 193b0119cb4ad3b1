import type { Backend, Frontend, Stream } from '../plan/route-plan.ts';
import { tlsOptions } from './backend-section.ts';
import { type ConfigFiles, DICE, diceBounds, ownerLabel, quoted, ROUTE_TABLE } from './words.ts';

/** How one frontend listens. */
export interface Binding {
  /** `address:port`. */
  readonly socket: string;
  /** The options that end TLS; `` for a port without TLS. */
  readonly tls: string;
}

const REFUSED = ['mode tcp', 'tcp-request content reject'];
const LOG = [
  'log ring@access local0',
  `log-format ${quoted('%Ts.%ms %ci %[var(txn.owner)] %{+Q,+E}[var(sess.name)] TCP %ts %B %Tt')}`,
];

/**
 * Adds the sections of a port with streams. Where TLS must end, the connection goes round to an inner frontend, and the PROXY
 * protocol keeps the client's address.
 *
 * @returns the bind line of the frontend for HTTPS on the same port; undefined when there is none
 */
export function addStreams(
  config: ConfigFiles,
  { id, streams = [] }: Frontend,
  { socket, tls }: Binding,
): string | undefined {
  const sorted = streams.toSorted(
    (a, b) => Number(/^\w/.test(b.host)) - Number(/^\w/.test(a.host)) || b.host.length - a.host.length,
  );
  const inner = (handling: string): string => `abns@bramble-${handling}-${socket.replace(/,.*/, '').replace(':', '-')}`;
  const bind = (handling: string): string => `bind ${inner(handling)} accept-proxy ${tls}`;
  const choices = (stream: Stream): string[] => {
    const bounds = diceBounds(stream.backends);
    const shares = stream.backends.map((backend, index) => {
      const name = config.shared('backend', streamLines(config, stream, backend));
      return `use_backend ${name} if ${isFor(stream)} { var(sess.dice) -m int lt ${bounds[index]} }`;
    });
    return shares.length > 0 ? shares : [`use_backend ${config.shared('backend', REFUSED)} if ${isFor(stream)}`];
  };
  const dice = `tcp-request content set-var(sess.dice) rand(${DICE})`;
  const handshake = [
    'tcp-request inspect-delay 10s',
    'tcp-request content reject unless { req.ssl_hello_type 1 }',
    'tcp-request content set-var(sess.name) req.ssl_sni,lower',
  ];
  const roundTo = (stream: Stream): string => {
    const lines = [
      'mode tcp',
      'tcp-request content set-log-level silent',
      `server inner ${inner(stream.handling)} send-proxy-v2`,
    ];
    return `use_backend ${config.shared('backend', lines)} if ${isFor(stream)}`;
  };
  config.section(`frontend ${id}.streams`, [
    'mode tcp',
    `bind ${socket}`,
    ...LOG,
    ...(tls === '' ? [] : handshake),
    dice,
    ...sorted.flatMap((stream) => (stream.handling === 'forward' ? choices(stream) : roundTo(stream))),
  ]);
  const decrypted = sorted.filter(({ handling }) => handling === 'decrypt');
  if (decrypted.length > 0)
    config.section(`frontend ${id}.decrypted`, [
      'mode tcp',
      bind('decrypt'),
      ...LOG,
      'tcp-request content set-var(sess.name) ssl_fc_sni,lower',
      dice,
      ...decrypted.flatMap(choices),
    ]);
  return streams.some(({ handling }) => handling === 'https') ? bind('https') : undefined;
}

function isFor({ host }: Stream): string {
  if (host === '') return 'TRUE';
  return `{ var(sess.name) -m ${host.startsWith('*') ? 'end' : 'str'} -- ${quoted(host.replace(/^\*/, ''))} }`;
}

function streamLines(
  config: ConfigFiles,
  { owner, handling, guards = {} }: Stream,
  { servers, check }: Backend,
): string[] {
  if (owner === undefined || servers.length === 0) return REFUSED;
  const { allowedSources, deniedSources } = guards;
  const tls =
    handling === 'decrypt' && check !== undefined ? `${tlsOptions(config, check)} sni str(${check.hostname})` : '';
  return [
    'mode tcp',
    `tcp-request content set-var(txn.owner) str(${ownerLabel(owner)})`,
    `tcp-request content track-sc0 var(txn.owner) table ${ROUTE_TABLE}`,
    ...(deniedSources === undefined ? [] : [`tcp-request content reject if { src -f ${config.list(deniedSources)} }`]),
    ...(allowedSources === undefined
      ? []
      : [`tcp-request content reject unless { src -f ${config.list(allowedSources)} }`]),
    ...servers.map((server, index) => `server s${index} ${server}${tls}`),
  ];
}
