import { type Backend, type Frontend, ownerOf, type Route, type Stream } from '../plan/route-plan.ts';
import { type Gateway, GATEWAY_VERSION } from './gateway-objects.ts';
import { coversHost, listenerFor, type ReadListener, specificity } from './listeners.ts';
import { NOWHERE, type ReadRoute } from './route-rules.ts';
import { ruleFilters } from './rule-filters.ts';

/** A route on a listener, for these hosts. */
export interface Attachment {
  readonly read: ReadRoute;
  readonly listener: ReadListener;
  readonly hosts: readonly string[];
}

/** One port of a Gateway. */
interface Port {
  readonly gateway: Gateway;
  /** The certificate and key that the Gateway shows to backends. */
  readonly identity: string | undefined;
  /** The engine's own port. */
  readonly port: number;
  /** Their protocols can share the port. Those that are not served still keep their hosts from the others. */
  readonly listeners: readonly ReadListener[];
  /** Oldest route first. */
  readonly attachments: readonly Attachment[];
}

export interface PlannedPort {
  readonly listeners: readonly ReadListener[];
  readonly frontend: Frontend;
  readonly routes: readonly Route[];
}

/** A host that some listener or route names, with the routes that may serve it, the most specific hostname first. */
interface Site {
  readonly host: string;
  readonly chosen: ReadListener;
  readonly candidates: readonly { readonly read: ReadRoute; readonly byHost: number }[];
}

/**
 * Plans one port. A request belongs to the most specific listener alone. There, the routes of the most specific hostname go
 * first, and those of wildcards take what is left.
 */
export function planPort(port: Port): PlannedPort {
  const { listeners } = port;
  const id = `gateway-${port.port}`;
  const protocols = new Set(listeners.map(({ listener }) => listener.protocol));
  const sites = sitesOf(port);
  const isHttp = ({ listener }: ReadListener): boolean => listener.protocol.startsWith('HTTP');
  const clientCheck = listeners.find((one) => one.clientCheck !== undefined)?.clientCheck;
  // HTTPS takes its hosts through the streams too, when it shares the port. Its routes need no stream of their own.
  const streams = sites
    .filter(({ host, chosen }) => !isHttp(chosen) || host === chosen.host)
    .map((site) => streamOf(site, port));
  const frontend: Frontend = {
    id,
    ports: [
      {
        port: port.port,
        publicPort: listeners[0]?.listener.port ?? 0,
        isTls: protocols.has('HTTPS') || protocols.has('TLS'),
        isUdp: protocols.has('UDP'),
      },
    ],
    hasDeepWildcards: true,
    ...(listeners.every(isHttp) ? {} : { streams }),
    ...(clientCheck === undefined ? {} : { clientCheck }),
    ...(protocols.has('HTTPS') && listeners.length > 1 ? { listenerHosts: listeners.map(({ host }) => host) } : {}),
  };
  return {
    listeners,
    frontend,
    routes: sites.filter(({ chosen }) => isHttp(chosen)).flatMap((site) => routesOf(site, id, port)),
  };
}

function sitesOf({ listeners, attachments }: Port): Site[] {
  const own = attachments.filter(({ listener }) => listener.isServed && listeners.includes(listener));
  const byHost = Map.groupBy(
    own.flatMap((one, age) => one.hosts.map((host) => ({ ...one, host, age }))),
    ({ host }) => host,
  );
  const wide = [...byHost.keys()].filter((host) => host === '' || host.startsWith('*'));
  return [...new Set([...listeners.map(({ host }) => host), ...byHost.keys()])].flatMap((host) => {
    const chosen = listenerFor(host, listeners);
    const reads = [host, ...wide.filter((one) => coversHost(one, host))]
      .flatMap((one) => byHost.get(one) ?? [])
      .filter(({ listener }) => listener === chosen)
      .toSorted((a, b) => a.age - b.age)
      .map(({ read }) => read);
    const candidates = Array.from(new Set(reads), (read) => {
      const named = (read.route.spec.hostnames ?? []).filter((one) => coversHost(one, host));
      return { read, byHost: Math.max(0, ...named.map(specificity)) };
    });
    return chosen === undefined ? [] : { host, chosen, candidates: candidates.toSorted((a, b) => b.byHost - a.byHost) };
  });
}

function routesOf({ host, chosen, candidates }: Site, frontend: string, { gateway, identity }: Port): Route[] {
  const entries = candidates
    .flatMap(({ read, byHost }) => read.matches.map((one) => ({ read, ...one, key: [byHost, ...one.precedence] })))
    .toSorted((a, b) => b.key.map((part, index) => part - (a.key[index] ?? 0)).find((step) => step !== 0) ?? 0);
  // Without any route the host would be unknown, and fall to a less specific listener.
  if (entries.length === 0) {
    const owner = ownerOf(gateway, GATEWAY_VERSION, 'Gateway');
    return [
      {
        owner,
        frontend,
        host,
        match: { type: 'prefix', path: '/' },
        filters: {},
        backends: [{ ...NOWHERE, statusWithoutServers: 404 }],
      },
    ];
  }
  return entries.map(({ read: { route, guards }, rule, match, backends, isBroken }): Route => {
    const place = { owner: ownerOf(route, GATEWAY_VERSION, route.kind ?? ''), frontend, host, match };
    if (guards.isClosed === true) return { ...place, filters: guards, backends: [] };
    if (isBroken) return { ...place, filters: {}, backends: [NOWHERE] };
    return {
      ...place,
      filters: { ...ruleFilters(rule, match, chosen.listener), ...guards },
      backends: backends.map((one) => shownTo(one, identity)),
    };
  });
}

function streamOf({ host, chosen, candidates: [first] }: Site, { identity }: Port): Stream {
  if (chosen.listener.protocol === 'HTTPS' && chosen.isServed) return { host, handling: 'https', backends: [] };
  const endsTls = chosen.isServed && chosen.secrets.length > 0;
  if (first === undefined || first.read.guards.isClosed === true) return { host, handling: 'forward', backends: [] };
  const { route, guards, matches } = first.read;
  return {
    host,
    owner: ownerOf(route, GATEWAY_VERSION, route.kind ?? ''),
    handling: endsTls ? 'decrypt' : 'forward',
    guards,
    backends: matches.flatMap(({ backends }) => backends.map((one) => shownTo(one, identity))),
  };
}

/** The Gateway's own certificate goes to checked servers alone. */
function shownTo(backend: Backend, identity: string | undefined): Backend {
  return backend.check === undefined || identity === undefined
    ? backend
    : { ...backend, check: { ...backend.check, identity } };
}
