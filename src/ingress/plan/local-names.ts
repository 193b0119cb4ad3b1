import { assignedAddresses, isEngineService, isLocalName, localNames } from '../../api/load-balancer.ts';
import type { Node, Service } from '../../api/objects.ts';
import type { Owner, Problem } from './route-plan.ts';

/** A host that its owner wants the home to find. */
export interface WantedName {
  readonly host: string;
  readonly owner: Owner;
  /** The owner's creationTimestamp. */
  readonly since: string;
}

/** Those who have names in the home already. */
export interface NameOwners {
  readonly services: readonly Service[];
  readonly nodes: readonly Node[];
  readonly pageName: string;
}

/**
 * Chooses the hosts under `.local` that are announced with an engine's address. A board's name is nobody else's, and a Service
 * keeps its name against a newer route. A name that is announced already stays.
 *
 * @param own the Service that has the engine's address
 */
export function planLocalNames(
  wanted: readonly WantedName[],
  own: Service | undefined,
  { services, nodes, pageName }: NameOwners,
): { names: string[]; problems: Problem[] } {
  const announced = new Set(own === undefined ? [] : localNames(own));
  const others = services.filter((service) => service !== own && assignedAddresses(service).length > 0);
  const names = new Set<string>();
  const problems: Problem[] = [];
  for (const { host, owner, since } of wanted.filter((one) => one.host.endsWith('.local'))) {
    const older = others.find(
      (service) =>
        localNames(service).includes(host) &&
        (isEngineService(service) || (service.metadata?.creationTimestamp ?? '') <= since),
    )?.metadata;
    let why: string | undefined;
    if (!isLocalName(host)) why = 'devices look up only one word before ".local"';
    else if (nodes.some(({ metadata }) => `${metadata?.name}.local` === host)) why = 'it is the name of a board';
    else if (host === pageName) why = "it is the name of the cluster's page";
    else if (older !== undefined && !announced.has(host))
      why = `the Service ${older.namespace}/${older.name} had it first`;
    if (why === undefined) names.add(host);
    else problems.push({ owner, reason: 'NameNotAnnounced', message: `${host} is not announced to the home: ${why}` });
  }
  return { names: [...names].toSorted(), problems };
}
