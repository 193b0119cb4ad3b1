import { Buffer } from 'node:buffer';
import { isIpv4 } from '../../api/address.ts';
import { INGRESS_PORTS } from '../../api/load-balancer.ts';
import { readSources } from '../plan/sources.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import type { Filters, Login, Passwords, Template } from '../plan/route-plan.ts';
import { outsideServers, type Servers, serviceNamed, serviceServers } from '../plan/service-servers.ts';
import type { FollowedName } from './annotation-table.ts';
import type { Annotations } from './annotations.ts';
import { readHtpasswd } from './htpasswd.ts';

/** Where an Ingress's guards look for what they name. */
export interface GuardContext {
  readonly namespace: string;
  readonly cluster: ClusterView;
  /** Whether some Ingress has the host. Absent for a Gateway's route, which cannot ask its own Gateway. */
  readonly isServed?: (host: string) => boolean;
}

const LOGIN_URL = /^(https?):\/\/(\$\w+|[-.\w]+)(?::(\d{1,5}))?([/?]\S*)?$/i;
const OWN_HOST = /^\$(host|server_name|http_host|best_http_host)$/;

/** Reads the annotations that refuse clients. Each that cannot be followed lands in `annotations.unmet`. */
export function readGuards(annotations: Annotations, context: GuardContext): Filters {
  const allowedSources =
    sources(annotations, 'allowlist-source-range') ?? sources(annotations, 'whitelist-source-range');
  const deniedSources = sources(annotations, 'denylist-source-range');
  const passwords = readPasswords(annotations, context);
  const login = readLogin(annotations, context);
  if (annotations.flag('enable-global-auth') === true && login === undefined)
    annotations.reject('enable-global-auth', 'there is no global login');
  return {
    ...(allowedSources === undefined ? {} : { allowedSources }),
    ...(deniedSources === undefined ? {} : { deniedSources }),
    ...(passwords === undefined ? {} : { passwords }),
    ...(login === undefined ? {} : { login }),
    ...(annotations.text('satisfy', /^(any|all)$/) === 'any' ? { isAnyGuardEnough: true } : {}),
  };
}

function sources(annotations: Annotations, name: FollowedName): readonly string[] | undefined {
  const text = annotations.text(name, /^/);
  if (text === undefined) return undefined;
  const { ranges, wrong } = readSources(text);
  if (wrong !== undefined) return annotations.reject(name, `"${wrong.slice(0, 80)}" is no address or range`);
  return text === '' && name !== 'denylist-source-range' ? annotations.reject(name, 'it is empty') : ranges;
}

function readPasswords(annotations: Annotations, { namespace, cluster }: GuardContext): Passwords | undefined {
  const [type, named] = [annotations.text('auth-type', /^basic$/i), annotations.text('auth-secret')];
  if (type === undefined && named === undefined) return undefined;
  if (type === undefined || named === undefined)
    return annotations.reject('auth-type', 'a password needs both "auth-type: basic" and "auth-secret"');
  const name = named.startsWith(`${namespace}/`) ? named.slice(namespace.length + 1) : named;
  const secret = /^[-.a-z\d]{1,253}$/.test(name) ? cluster.secret(namespace, name) : undefined;
  if (secret === undefined)
    return annotations.reject('auth-secret', `the namespace ${namespace} has no Secret "${name}"`);
  const texts = new Map(
    Object.entries(secret.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
  const isMap = annotations.text('auth-secret-type', /^auth-(file|map)$/) === 'auth-map';
  const file = isMap ? Array.from(texts, ([user, hash]) => `${user}:${hash.trim()}`).join('\n') : texts.get('auth');
  const { users, faults } = readHtpasswd(file ?? '');
  const why = file === undefined ? 'it has no key "auth"' : faults.slice(0, 3).join(', ') || 'it is empty';
  if (users.length === 0) return annotations.reject('auth-secret', `the Secret "${name}" has no user: ${why}`);
  if (faults.length > 0) annotations.ignored.push(`some users of the Secret "${name}" (${why})`);
  return { realm: annotations.text('auth-realm') ?? 'Authentication required', users };
}

function readLogin(annotations: Annotations, context: GuardContext): Login | undefined {
  const url = annotations.text('auth-url', LOGIN_URL);
  if (url === undefined) {
    if (annotations.text('auth-signin') !== undefined) annotations.reject('auth-url', 'auth-signin needs it');
    return undefined;
  }
  const [, scheme = '', host = '', port, rest = '/'] = LOGIN_URL.exec(url) ?? [];
  const protocol = scheme.toLowerCase() === 'https' ? 'https' : 'http';
  const { servers, problem } = loginServers({ protocol, host: host.toLowerCase().replace(/\.$/, ''), port }, context);
  if (problem !== undefined) return annotations.reject('auth-url', problem);
  const authority = annotations.template('auth-url', port === undefined ? host : `${host}:${port}`);
  const uri = annotations.template('auth-url', rest.startsWith('/') ? rest : `/${rest}`);
  if (authority === undefined || uri === undefined) return undefined;
  const signIn = readSignIn(annotations);
  return {
    backend: { weight: 1, servers, protocol, ...(isIpv4(host) ? {} : { serverName: [{ variable: 'host' }] }) },
    method: annotations.text('auth-method', /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)$/) ?? 'GET',
    authority,
    uri,
    headers: annotations.list('auth-response-headers', /^[-\w]+$/) ?? [],
    ...(signIn === undefined ? {} : { signIn }),
  };
}

/** A login service is a Service by its cluster name, a machine outside, or a host of this very engine. */
function loginServers(
  { protocol, host, port }: { protocol: 'http' | 'https'; host: string; port: string | undefined },
  { cluster, isServed }: GuardContext,
): Servers {
  const number = Number(port ?? (protocol === 'https' ? 443 : 80));
  const engine = { servers: [`${cluster.engineAddress}:${INGRESS_PORTS[protocol]}`] };
  if (OWN_HOST.test(host))
    return isServed === undefined ? { servers: [], problem: 'name the Service, not $host' } : engine;
  const isOwn = isServed?.(host) === true;
  if (isOwn && host.endsWith('.local') && serviceNamed(host, cluster) === undefined) return engine;
  const [name = '', namespace = '', third] = host.split('.');
  const isShortName = third === undefined && cluster.service(namespace, name) !== undefined;
  const service = isShortName ? { namespace, name } : serviceNamed(host, cluster);
  if (service !== undefined) return serviceServers({ ...service, port: number }, cluster);
  // The name server goes first: otherwise anybody could answer for a login service outside by an Ingress with its name.
  const outside = outsideServers(host, number, cluster);
  return outside.problem !== undefined && isOwn ? engine : outside;
}

function readSignIn(annotations: Annotations): Template | undefined {
  const url = annotations.text('auth-signin');
  if (url === undefined) return undefined;
  const name = annotations.text('auth-signin-redirect-param', /^[-\w]+$/) ?? 'rd';
  const back = `${url.includes('?') ? '&' : '?'}${name}=$scheme://$http_host$escaped_request_uri`;
  return annotations.template('auth-signin', new RegExp(`[?&]${name}=`).test(url) ? url : url + back);
}
