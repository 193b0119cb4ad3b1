import { SHARE_WITH } from '../../api/load-balancer.ts';
import type { Ingress } from '../../api/objects.ts';
import { Annotations } from '../annotations/annotations.ts';
import { readGuards } from '../annotations/read-guards.ts';
import { readOptions } from '../annotations/read-options.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { byAge, isGuarded, ownerOf, type Problem, type Route, type RoutePlan } from '../plan/route-plan.ts';
import { HostHolders, wildcardOf } from './host-holders.ts';
import { IngressCertificates } from './ingress-certificates.ts';
import { type Candidate, candidatesOf, hostsOf, INGRESS_FRONTEND, type ReadIngress } from './ingress-routes.ts';
import { closedCandidates, limitPassed } from './ingress-limits.ts';
import { inPrecedence, type Loss } from './precedence.ts';

/** The plan of all Ingresses, and who holds their hosts. */
export interface IngressPlan extends RoutePlan {
  readonly holders: HostHolders;
}

/** Plans the routes of all Ingresses. @param heldBefore `holders.record()` of the last plan */
export function planIngresses(
  ingresses: readonly Ingress[],
  cluster: ClusterView,
  heldBefore: Readonly<Record<string, string>> = {},
): IngressPlan {
  const all = ingresses.toSorted(byAge).map((ingress): ReadIngress => {
    const annotations = new Annotations(ingress.metadata?.annotations);
    const options = readOptions(annotations);
    return {
      ingress,
      owner: ownerOf(ingress, 'networking.k8s.io/v1', 'Ingress'),
      annotations,
      options,
      hosts: hostsOf(ingress, options),
    };
  });
  const claims = all.map(({ ingress, hosts }) => ({
    ingress,
    hosts: [...hosts, ...(ingress.spec?.tls ?? []).flatMap((one) => one.hosts ?? [])],
  }));
  const holders = new HostHolders(claims, heldBefore);
  const tls = new IngressCertificates(all, holders, cluster);
  const served = new Set(all.flatMap(({ hosts }) => hosts));
  const isServed = (host: string): boolean => served.has(host) || served.has(wildcardOf(host));
  const problems = [...tls.problems];
  const candidates = all.flatMap((read) => {
    const guards = readGuards(read.annotations, { namespace: read.owner.namespace ?? '', cluster, isServed });
    const isClosed = read.annotations.unmet.length > 0;
    const limit = limitPassed(read, guards);
    problems.push(...readingProblems(read, limit));
    if (read.options.isCanary) return [];
    if (limit !== undefined) return isClosed || isGuarded({ filters: guards }) ? closedCandidates(read) : [];
    const own = candidatesOf(read, isClosed ? { isClosed } : guards, cluster);
    const { httpsRedirect } = read.options;
    return own.map((one): Candidate => {
      const redirectsToHttps =
        httpsRedirect === 'always' || (httpsRedirect === 'with-certificate' && tls.has(one.host));
      return { ...one, filters: { ...one.filters, redirectsToHttps } };
    });
  });
  const routes = Array.from(
    Map.groupBy(candidates, ({ host }) => host),
    ([host, own]) => {
      const tierOf = ({ owner }: Pick<Candidate, 'owner'>): number => holders.tierOf(host, owner.namespace ?? '');
      const tiers = new Map(own.map((one) => [one, tierOf(one)]));
      const { kept, losses } = inPrecedence(own, (one) => tiers.get(one) ?? 0);
      const closers = all.filter(({ annotations, hosts }) => annotations.closesHosts && hosts.includes(host));
      problems.push(...losses.flatMap((loss) => lossProblem(loss, tierOf(loss.loser) > tierOf(loss.winner))));
      return kept.map((one) => {
        if (one.problem !== undefined)
          problems.push({ owner: one.owner, reason: 'BackendNotFound', message: one.problem });
        const closer = closers.find((read) => tierOf(read) === tierOf(one))?.owner;
        if (closer === undefined || one.filters.isClosed === true) return routeOf(one);
        const message = `Closed, since a guard of the Ingress ${closer.namespace}/${closer.name} for all of "${host}" cannot be followed`;
        problems.push({ owner: one.owner, reason: 'AnnotationNotSupported', message });
        return routeOf({ ...one, filters: { isClosed: true } });
      });
    },
  ).flat();
  return { frontends: [INGRESS_FRONTEND], routes, certificates: tls.certificates, problems, holders };
}

function readingProblems(
  { owner, annotations: { ignored, unmet }, options }: ReadIngress,
  limit: string | undefined,
): Problem[] {
  const why = options.isCanary ? 'canary Ingresses are not supported; an HTTPRoute can weigh backends' : limit;
  const messages = {
    AnnotationIgnored: ignored.length > 0 && `No effect here: ${ignored.join(', ')}`,
    AnnotationNotSupported: unmet.length > 0 && `Closed (503), since this cannot be followed: ${unmet.join(', ')}`,
    RouteNotUsable: why !== undefined && `Not served: ${why}`,
  };
  return Object.entries(messages).flatMap(([reason, message]) => (message === false ? [] : { owner, reason, message }));
}

function lossProblem({ loser, winner }: Loss, isOtherNamespace: boolean): Problem[] {
  if (loser.owner === winner.owner || (loser.role === 'spare' && !isOtherNamespace)) return [];
  const place = loser.role === 'fallback' ? 'The default backend' : `${loser.host}${loser.written}`;
  const guardOrAge = isGuarded(winner) && !isGuarded(loser) ? 'guards it' : 'is older';
  const why = isOtherNamespace ? `had the host first, and may share it by the annotation ${SHARE_WITH}` : guardOrAge;
  const message = `${place} belongs to the Ingress ${winner.owner.namespace}/${winner.owner.name}, which ${why}`;
  return [{ owner: loser.owner, reason: 'RouteTaken', message }];
}

function routeOf({ owner, host, match, role, filters, backends }: Candidate): Route {
  const served = filters.isClosed === true ? { filters: { isClosed: true }, backends: [] } : { filters, backends };
  return { owner, frontend: INGRESS_FRONTEND.id, host, isFallback: role === 'fallback', match, ...served };
}
