import { assignedAddresses, nameHolders } from '../../api/load-balancer.ts';
import type { Node, Service } from '../../api/objects.ts';
import type { Lister } from '../../client/informer.ts';

/** The `.local` names that boards announce to the home, for pods, which hear no multicast. */
export class AnnouncedNames {
  readonly #services: Lister<Service>;
  readonly #nodes: Lister<Node>;
  /** Undefined after a change, until the next question. */
  #holders: ReadonlyMap<string, Service> | undefined;

  constructor(services: Lister<Service>, nodes: Lister<Node>) {
    this.#services = services;
    this.#nodes = nodes;
  }

  /** To be called when a Service has changed. */
  forget(): void {
    this.#holders = undefined;
  }

  /** Undefined for a name that nobody announces. */
  addressesOf(name: string): readonly string[] | undefined {
    if (!name.endsWith('.local')) return undefined;
    this.#holders ??= nameHolders(this.#services.list(), this.#nodes.list());
    const holder = this.#holders.get(name);
    return holder === undefined ? undefined : assignedAddresses(holder);
  }
}
