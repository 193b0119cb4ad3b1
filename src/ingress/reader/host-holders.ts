import { isSharedWith } from '../../api/load-balancer.ts';
import type { Ingress } from '../../api/objects.ts';

/** An Ingress, and every host that it names. */
export interface HostClaim {
  readonly ingress: Ingress;
  readonly hosts: readonly string[];
}

/**
 * Decides which namespace holds each host: the one that held it before, for as long as it names the host, else the one with the
 * oldest Ingress. Age alone would let an old Ingress take a host by an edit.
 */
export class HostHolders {
  /** The claims of each host, the holder's first and then by age. */
  readonly #claims = new Map<string, Ingress[]>();

  /** @param claims oldest first @param before the namespace that held each host when it was last recorded */
  constructor(claims: readonly HostClaim[], before: Readonly<Record<string, string>>) {
    const all = claims.flatMap(({ ingress, hosts }) => hosts.map((host) => ({ host, ingress })));
    for (const [host, own] of Map.groupBy(all, (claim) => claim.host)) {
      const hasHeld = ({ metadata }: Ingress): number => Number(metadata?.namespace === before[host]);
      this.#claims.set(
        host,
        own.map(({ ingress }) => ingress).toSorted((a, b) => hasHeld(b) - hasHeld(a)),
      );
    }
  }

  /** The oldest Ingress of the namespace that holds the host. */
  holderOf(host: string): Ingress | undefined {
    return this.#claims.get(host)?.[0];
  }

  /** 0 for the holder and for the namespaces that it shares the host with; above that for others, the later the higher. */
  tierOf(host: string, namespace: string): number {
    const claims = this.#claims.get(host) ?? [];
    const holder = claims[0]?.metadata?.namespace;
    const isShared = claims.some(
      (ingress) => ingress.metadata?.namespace === holder && isSharedWith(ingress, namespace),
    );
    return isShared
      ? 0
      : Math.max(
          0,
          claims.findIndex(({ metadata }) => metadata?.namespace === namespace),
        );
  }

  /** The holder's namespace by host, to be given to the next plan. */
  record(): Record<string, string> {
    const hosts = [...this.#claims.keys()].toSorted();
    return Object.fromEntries(hosts.map((host) => [host, this.holderOf(host)?.metadata?.namespace ?? '']));
  }
}

/** The wildcard that covers the host: `*.example.org` for `a.example.org`. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]*/, '*');
}
