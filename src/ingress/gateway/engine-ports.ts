import { INGRESS_SERVICE } from '../../api/load-balancer.ts';
import { textHash } from '../../api/text-hash.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { socketOf } from './listeners.ts';

/** The engine listens for Gateways at ports of this range on its board. */
const PORTS = { first: 10_500, count: 500 };

/** Gives each port of a Gateway a port of the engine. One that its Service names already stays, so that all boards agree. */
export class EnginePorts {
  readonly #known = new Map<string, number>();
  readonly #taken = new Set<number>();

  /** @param services the names of the Gateways' Services, oldest Gateway first */
  constructor(services: readonly string[], cluster: ClusterView) {
    for (const service of services)
      for (const { port, protocol = 'TCP', targetPort } of cluster.service(INGRESS_SERVICE.namespace, service)?.spec
        ?.ports ?? []) {
        const isOurs =
          typeof targetPort === 'number' && targetPort >= PORTS.first && targetPort < PORTS.first + PORTS.count;
        if (!isOurs || this.#taken.has(targetPort)) continue;
        this.#known.set(`${service} ${socketOf({ port, protocol })}`, targetPort);
        this.#taken.add(targetPort);
      }
  }

  /** Undefined when all are in use. */
  of(service: string, socket: string): number | undefined {
    const key = `${service} ${socket}`;
    const start = Number(textHash(key) % BigInt(PORTS.count));
    const all = Array.from({ length: PORTS.count }, (_, step) => PORTS.first + ((start + step) % PORTS.count));
    const port = this.#known.get(key) ?? all.find((one) => !this.#taken.has(one));
    if (port !== undefined) this.#taken.add(port);
    return port;
  }
}
