import { textHash } from '../../api/text-hash.ts';
import { ownerOf, type Route } from '../plan/route-plan.ts';
import { GATEWAY_VERSION } from './gateway-objects.ts';
import { coversHost, listenerFor, type ReadListener, specificity } from './listeners.ts';
import { NOWHERE, type ReadRoute } from './route-rules.ts';
import { ruleFilters } from './rule-filters.ts';

/** A route on a listener, for these hosts. */
export interface Attachment {
  readonly read: ReadRoute;
  readonly listener: ReadListener;
  readonly hosts: readonly string[];
}

/**
 * The routes of one port of a Gateway. A request belongs to the most specific listener alone. There, the routes of the most
 * specific hostname go first, and those of wildcards take what is left.
 *
 * @param attachments oldest route first
 * @param empty makes the route that answers 404 for a host
 */
export function portRoutes(
  frontend: string,
  listeners: readonly ReadListener[],
  attachments: readonly Attachment[],
  empty: (host: string) => Route,
): Route[] {
  const own = attachments.filter(({ listener }) => listener.isServed && listeners.includes(listener));
  const hosts = new Set([...listeners.map(({ host }) => host), ...own.flatMap((one) => one.hosts)]);
  return [...hosts].flatMap((host) => {
    const chosen = listenerFor(host, listeners);
    const entries = own
      .filter(({ listener, hosts: served }) => listener === chosen && served.some((one) => coversHost(one, host)))
      .flatMap(({ read, listener }) => {
        const named = (read.route.spec.hostnames ?? []).filter((one) => coversHost(one, host));
        const byHost = Math.max(0, ...named.map(specificity));
        return read.matches.map((one, index) => ({ read, listener, index, ...one, key: [byHost, ...one.precedence] }));
      })
      .toSorted((a, b) => b.key.map((part, index) => part - (a.key[index] ?? 0)).find((step) => step !== 0) ?? 0);
    // Without any route the host would be unknown, and fall to a less specific listener.
    if (entries.length === 0) return [empty(host)];
    return entries.map(({ read: { route, guards }, listener, index, rule, match, backends, isBroken }): Route => {
      const owner = ownerOf(route, GATEWAY_VERSION, route.kind ?? '');
      const id = `${frontend}_${owner.namespace}_${textHash(`${owner.kind} ${owner.name} ${host} ${index}`).toString(36)}`;
      const place = { id, owner, frontend, host, match };
      if (guards.isClosed === true) return { ...place, filters: guards, backends: [] };
      if (isBroken) return { ...place, filters: {}, backends: [NOWHERE] };
      return { ...place, filters: { ...ruleFilters(rule, match, listener.listener), ...guards }, backends };
    });
  });
}
