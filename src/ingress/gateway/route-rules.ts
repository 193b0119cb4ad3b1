import { Annotations } from '../annotations/annotations.ts';
import { readGuards } from '../annotations/read-guards.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { escapeRegex } from '../plan/path-text.ts';
import type { Backend, Filters, Match, ValueMatch } from '../plan/route-plan.ts';
import { protocolOf, serviceServers } from '../plan/service-servers.ts';
import type { BackendPolicies, ReadPolicy } from './backend-policies.ts';
import {
  type BackendReference,
  type Fault,
  type GatewayRoute,
  isGranted,
  type NamedValue,
  type ReferenceGrant,
  type Rule,
  type RuleMatch,
} from './gateway-objects.ts';
import { headerFilters, unknownFilters } from './rule-filters.ts';

/** One match of one rule. */
export interface ReadMatch {
  readonly rule: Rule;
  readonly match: Match;
  /** Compared from the left; the higher goes first. */
  readonly precedence: readonly number[];
  readonly backends: readonly Backend[];
  /** The rule cannot be followed, and answers 500. */
  readonly isBroken: boolean;
}

/** A route of any kind, apart from the Gateways that it is attached to. */
export interface ReadRoute {
  readonly route: GatewayRoute;
  readonly matches: readonly ReadMatch[];
  /** Sources, passwords and login, by the annotations that an Ingress would have. */
  readonly guards: Filters;
  /** The BackendTLSPolicies that name its backends. */
  readonly policies: readonly ReadPolicy[];
  readonly unresolved: Fault | undefined;
  /** Some rules cannot be followed. */
  readonly unsupported: Fault | undefined;
}

/** The specification's answer where a rule leads nowhere. */
export const NOWHERE: Backend = { weight: 1, servers: [], statusWithoutServers: 500, protocol: 'http' };

/** Where a route's references are looked up. */
interface RouteContext {
  readonly grants: readonly ReferenceGrant[];
  readonly policies: BackendPolicies;
  readonly cluster: ClusterView;
}

/** Reads a route's rules, and finds its backends and guards. */
export function readRoute(route: GatewayRoute, context: RouteContext): ReadRoute {
  const isGrpc = route.kind === 'GRPCRoute';
  const faults: Fault[] = [];
  const policies: ReadPolicy[] = [];
  const backendOf = (reference: BackendReference): Backend => {
    const read = readBackend(route, reference, context);
    if (read.fault !== undefined) faults.push(read.fault);
    policies.push(...read.policies);
    return read.backend;
  };
  const { rules = isGrpc ? [] : [{}] } = route.spec;
  const matches = rules.flatMap((rule) => {
    const weighed = (rule.backendRefs ?? []).map(backendOf).filter(({ weight }) => weight > 0);
    const own = {
      rule,
      backends: weighed.length === 0 ? [NOWHERE] : weighed,
      isBroken: unknownFilters(rule).length > 0,
    };
    return (rule.matches?.length ? rule.matches : [{}]).map((one) => ({
      ...own,
      ...(isGrpc ? grpcMatch(one) : httpMatch(one)),
    }));
  });
  const unknown = [...new Set(rules.flatMap(unknownFilters))];
  if (unknown.includes('ExtensionRef'))
    faults.push({ reason: 'InvalidKind', message: 'No kind of ExtensionRef is supported' });
  const annotations = new Annotations(route.metadata?.annotations);
  const guards = readGuards(annotations, { cluster: context.cluster, namespace: route.metadata?.namespace ?? '' });
  const needsHttp = !isGrpc && route.kind !== 'HTTPRoute' && (guards.passwords ?? guards.login) !== undefined;
  const unmet = [...annotations.unmet, ...(needsHttp ? ['a password or login needs HTTP'] : [])];
  const isClosed = unmet.length > 0;
  const message = isClosed
    ? `Closed, since this cannot be followed: ${unmet.join(', ')}`
    : `Dropped Rule: rules with these filters answer 500: ${unknown.join(', ')}`;
  const unsupported = isClosed || unknown.length > 0 ? { reason: 'UnsupportedValue', message } : undefined;
  return { route, matches, guards: isClosed ? { isClosed } : guards, policies, unresolved: faults[0], unsupported };
}

function readBackend(
  route: GatewayRoute,
  reference: BackendReference,
  { grants, policies: known, cluster }: RouteContext,
): { backend: Backend; policies: readonly ReadPolicy[]; fault?: Fault } {
  const {
    group = '',
    kind = 'Service',
    namespace = route.metadata?.namespace ?? '',
    name,
    port = 0,
    weight = 1,
  } = reference;
  const isGrpc = route.kind === 'GRPCRoute';
  const nowhere = { ...NOWHERE, weight, statusWithoutServers: isGrpc ? 503 : 500 };
  const broken = (reason: string, message: string) => ({ backend: nowhere, policies: [], fault: { reason, message } });
  if (group !== '' || kind !== 'Service') return broken('InvalidKind', `A ${kind} cannot be served: only Services can`);
  if (!isGranted(route, { kind, namespace, name }, grants))
    return broken('RefNotPermitted', `No ReferenceGrant allows the use of ${namespace}/${name}`);
  const found = serviceServers({ namespace, name, port, isUdp: route.kind === 'UDPRoute' }, cluster);
  if (found.problem !== undefined) return broken('BackendNotFound', found.problem);
  const protocol = isGrpc ? 'h2c' : (protocolOf(found) ?? 'http');
  const backend: Backend = {
    weight,
    servers: found.servers,
    protocol,
    serverName: [found.externalName ?? { variable: 'host' }],
    ...headerFilters(reference.filters),
  };
  const policies =
    route.kind === 'TCPRoute' || route.kind === 'UDPRoute' ? [] : known.of(namespace, name, found.portName);
  if (policies.length === 0) return { backend, policies };
  const check = policies[0]?.check;
  if (check === undefined) return { backend: nowhere, policies };
  return {
    backend: { ...backend, protocol: protocol === 'h2c' ? 'h2' : 'https', serverName: [check.hostname], check },
    policies,
  };
}

/** Exact paths first, then expressions, then the longest prefix; then a method, the most headers, the most query parameters. */
function httpMatch({ path, method, headers, queryParams }: RuleMatch): Pick<ReadMatch, 'match' | 'precedence'> {
  const { type = 'PathPrefix', value = '/' } = path ?? {};
  const [named, queries] = [valuesOf(headers, true), valuesOf(queryParams, false)];
  const byPath: Match =
    type === 'RegularExpression'
      ? { type: 'regex', path: `(?-i)(?:${value})$` }
      : { type: type === 'Exact' ? 'exact' : 'prefix', path: value };
  return {
    match: {
      ...byPath,
      ...(typeof method === 'string' ? { method } : {}),
      ...(named.length === 0 ? {} : { headers: named }),
      ...(queries.length === 0 ? {} : { queries }),
    },
    precedence: [
      ['prefix', 'regex', 'exact'].indexOf(byPath.type),
      value.length,
      Number(method !== undefined),
      named.length,
      queries.length,
    ],
  };
}

/** The longest service first, then the longest method, then the most headers. */
function grpcMatch({ method: named, headers }: RuleMatch): Pick<ReadMatch, 'match' | 'precedence'> {
  const { type = 'Exact', service = '', method = '' } = typeof named === 'object' ? named : {};
  const part = (text: string): string => (text === '' ? '[^/]+' : type === 'Exact' ? escapeRegex(text) : `(?:${text})`);
  const own = valuesOf(headers, true);
  const byPath: Match =
    service + method === ''
      ? { type: 'prefix', path: '/' }
      : { type: 'regex', path: `(?-i)/${part(service)}/${part(method)}$` };
  return {
    match: { ...byPath, ...(own.length === 0 ? {} : { headers: own }) },
    precedence: [0, service.length, method.length, own.length, 0],
  };
}

/** The first of several entries with one name counts. */
function valuesOf(all: readonly NamedValue[] = [], ignoresCase: boolean): ValueMatch[] {
  const byName = Map.groupBy(all, ({ name }) => (ignoresCase ? name.toLowerCase() : name)).values();
  return Array.from(byName, (same) => same.slice(0, 1))
    .flat()
    .map(({ type, name, value }) => ({ name, value, isRegex: type === 'RegularExpression' }));
}
