import { INGRESS_PORTS } from '../../api/load-balancer.ts';
import type { Ingress } from '../../api/objects.ts';
import type { Annotations } from '../annotations/annotations.ts';
import type { RouteOptions } from '../annotations/read-options.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { escapeRegex, literalPrefix } from '../plan/path-text.ts';
import {
  type Backend,
  type Filters,
  type Frontend,
  isGuarded,
  type Match,
  type Owner,
  type Route,
} from '../plan/route-plan.ts';
import { protocolOf, serviceServers } from '../plan/service-servers.ts';

/** The ports that all Ingresses share. */
export const INGRESS_FRONTEND: Frontend = {
  id: 'web',
  ports: [
    { port: INGRESS_PORTS.http, publicPort: 80, isTls: false },
    { port: INGRESS_PORTS.https, publicPort: 443, isTls: true },
  ],
  hasDeepWildcards: false,
};

/** An Ingress with its annotations read. */
export interface ReadIngress {
  readonly ingress: Ingress;
  readonly owner: Owner;
  readonly annotations: Annotations;
  readonly options: RouteOptions;
  /** The hosts that it serves: those of its rules, their aliases, and `` for a rule or default backend without one. */
  readonly hosts: readonly string[];
}

/** A route before it is compared with those of other Ingresses. */
export interface Candidate extends Pick<Route, 'owner' | 'host' | 'match' | 'filters' | 'backends'> {
  /** The path as the Ingress has it. */
  readonly written: string;
  /** `spare`: a default backend for one host. `fallback`: for all. */
  readonly role: 'rule' | 'spare' | 'fallback';
  readonly problem?: string | undefined;
}

type IngressBackend = NonNullable<NonNullable<Ingress['spec']>['defaultBackend']>;

const WHOLE_HOST: Match = { type: 'prefix', path: '/' };

/** The hosts that an Ingress serves. */
export function hostsOf({ spec }: Ingress, { aliases, redirectsWww }: RouteOptions): string[] {
  const named = (spec?.rules ?? []).map(({ host = '' }) => host);
  const others = redirectsWww ? named.flatMap((host) => otherName(host) ?? []) : [];
  return named.length === 0 ? [''] : [...new Set([...named, ...aliases, ...others])];
}

/** The routes that one Ingress asks for. @param guards filters for all of them */
export function candidatesOf(read: ReadIngress, guards: Filters, cluster: ClusterView): Candidate[] {
  const { ingress, owner, options } = read;
  const { rules = [], defaultBackend } = ingress.spec ?? {};
  const filters = { ...options.filters, ...guards };
  const toBackend = (backend: IngressBackend): Pick<Candidate, 'backends' | 'problem'> =>
    filters.redirect === undefined ? backendOf(backend, read, cluster) : { backends: [] };
  const rest = { owner, written: '/', match: WHOLE_HOST, filters };
  const all = rules.flatMap(({ host: named = '', http }) =>
    [named, ...options.aliases].flatMap((host): Candidate[] => [
      ...appRoot(read, host, guards),
      ...(http?.paths ?? []).map(({ path = '', pathType, backend }): Candidate => {
        const written = path === '' ? '/' : path;
        const match = matchOf(written, pathType, options, isGuarded({ filters }));
        return {
          owner,
          host,
          written,
          role: 'rule',
          match,
          filters: { ...filters, ...rewriteOf(match, written, options) },
          ...toBackend(backend),
        };
      }),
      ...(defaultBackend === undefined || host === ''
        ? []
        : [{ ...rest, host, role: 'spare' as const, ...toBackend(defaultBackend) }]),
    ]),
  );
  if (defaultBackend !== undefined && rules.every(({ host = '' }) => host === ''))
    all.push({ ...rest, host: '', role: 'fallback', ...toBackend(defaultBackend) });
  for (const { host = '' } of options.redirectsWww ? rules : []) {
    const other = otherName(host);
    const location = [{ variable: 'scheme' }, `://${host}`, { variable: 'uri' }] as const;
    if (other !== undefined)
      all.push({ ...rest, host: other, role: 'spare', filters: { redirect: { code: 308, location } }, backends: [] });
  }
  return all;
}

function otherName(host: string): string | undefined {
  if (host === '' || host.startsWith('*')) return undefined;
  return host.startsWith('www.') ? host.slice('www.'.length) : `www.${host}`;
}

function appRoot({ owner, options }: ReadIngress, host: string, guards: Filters): Candidate[] {
  if (options.appRoot === undefined) return [];
  const filters = {
    ...guards,
    redirect: { code: 302, location: [{ variable: 'scheme' }, '://', { variable: 'authority' }, ...options.appRoot] },
  } as const;
  return [{ owner, host, written: '/', role: 'rule', match: { type: 'exact', path: '/' }, filters, backends: [] }];
}

function matchOf(path: string, pathType: string, { isRegex }: RouteOptions, hasGuard: boolean): Match {
  if (pathType === 'Exact') return { type: 'exact', path };
  if (isRegex) return { type: 'regex', path };
  if (pathType === 'Prefix' || !hasGuard || path.endsWith('/')) return { type: 'prefix', path };
  // In ingress-nginx such a guard on `/admin` also covers `/admin.php`. And `/admin/.*` is an expression there once any Ingress of
  // the host has `use-regex`, so all that it might mean is guarded.
  return { type: 'regex', path: escapeRegex(/[$(*+?[|]/.test(path) ? literalPrefix({ type: 'regex', path }) : path) };
}

function rewriteOf({ type, path }: Match, written: string, { rewrite, filters }: RouteOptions): Filters {
  // ingress-nginx does not rewrite a path to itself: `/` with the target `/` leaves every request as it is.
  if (rewrite === undefined || rewrite.text === written || filters.redirect !== undefined) return {};
  const dropsQuery = rewrite.text.endsWith('?');
  const target = rewrite.path.map((part, index) =>
    typeof part === 'string' && dropsQuery && index === rewrite.path.length - 1 ? part.slice(0, -1) : part,
  );
  return {
    rewrite: { pattern: type === 'regex' ? path : escapeRegex(path), target, dropsQuery },
    ...(rewrite.origin.length === 0
      ? {}
      : { redirect: { code: 302, location: [...rewrite.origin, { variable: 'uri' }] } }),
  };
}

function backendOf(
  { service, resource }: IngressBackend,
  { owner, options }: ReadIngress,
  cluster: ClusterView,
): Pick<Candidate, 'backends' | 'problem'> {
  if (service === undefined)
    return { backends: [], problem: `A ${resource?.kind ?? 'backend'} cannot be served: only Services can` };
  const port = service.port?.name || (service.port?.number ?? 0);
  const wantsPods = options.filters.affinity !== undefined;
  const found = serviceServers({ namespace: owner.namespace ?? '', name: service.name, port, wantsPods }, cluster);
  const serverName = options.serverName ?? [found.externalName ?? { variable: 'host' as const }];
  const backend: Backend = {
    weight: 1,
    servers: found.servers,
    protocol: options.protocol ?? protocolOf(found) ?? 'http',
    ...(serverName.length === 0 ? {} : { serverName }),
  };
  return { backends: [backend], problem: found.problem };
}
