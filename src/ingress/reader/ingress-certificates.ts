import { SHARE_WITH } from '../../api/load-balancer.ts';
import type { Ingress } from '../../api/objects.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { byAge, type Certificate, type Problem } from '../plan/route-plan.ts';
import { type HostHolders, wildcardOf } from './host-holders.ts';
import { INGRESS_FRONTEND, type ReadIngress } from './ingress-routes.ts';

/** The certificates that `spec.tls` asks for, and the hosts that are served with one. */
export class IngressCertificates {
  readonly certificates: Certificate[] = [];
  readonly problems: Problem[] = [];
  readonly #holders: HostHolders;
  /** The oldest Ingress with a certificate for each host. */
  readonly #askers = new Map<string, Ingress>();

  constructor(all: readonly ReadIngress[], holders: HostHolders, cluster: ClusterView) {
    this.#holders = holders;
    for (const read of all) {
      const { namespace = '' } = read.ingress.metadata ?? {};
      const entries = read.ingress.spec?.tls ?? [];
      const listed = new Set(entries.flatMap(({ hosts = [] }) => hosts));
      const unlisted = read.hosts.filter((host) => !listed.has(host) && !listed.has(wildcardOf(host)));
      for (const { hosts = [], secretName = '' } of entries) {
        const names = secretName === '' ? [] : (cluster.certificateNames(namespace, secretName) ?? []);
        // An entry without hosts is for the hosts of the rules; one with hosts also serves those that its certificate names.
        const more = unlisted.filter(
          (host) => hosts.length === 0 || names.includes(host) || names.includes(wildcardOf(host)),
        );
        const secret = secretName === '' ? '' : `${namespace}/${secretName}`;
        for (const host of hosts.length === 0 ? more : hosts) this.#add(read, { host, secret }, true);
        for (const host of hosts.length === 0 ? [] : more) this.#add(read, { host, secret }, false);
      }
    }
  }

  /** A wildcard of another namespace counts only for hosts that came after it: nobody can send an older host to HTTPS. */
  has(host: string): boolean {
    if (host === '') return false;
    if (this.#askers.has(host)) return true;
    const [asker, holder] = [this.#askers.get(wildcardOf(host)), this.#holders.holderOf(host)];
    if (asker === undefined || holder === undefined) return false;
    return asker.metadata?.namespace === holder.metadata?.namespace || byAge(asker, holder) < 0;
  }

  #add({ ingress, owner }: ReadIngress, { host, secret }: { host: string; secret: string }, isAsked: boolean): void {
    const { namespace = '', annotations = {} } = ingress.metadata ?? {};
    if (this.#holders.tierOf(host, namespace) > 0) {
      const holder = this.#holders.holderOf(host)?.metadata;
      const message = `No certificate for "${host}": it belongs to the Ingress ${holder?.namespace}/${holder?.name}, which may share it by ${SHARE_WITH}`;
      this.problems.push({ owner, reason: 'HostTaken', message });
      return;
    }
    const mayBeOrdered = isAsked && !Object.keys(annotations).some((name) => name.startsWith('cert-manager.io/'));
    this.certificates.push({ owner, frontend: INGRESS_FRONTEND.id, host, secret, mayBeOrdered });
    if (!this.#askers.has(host)) this.#askers.set(host, ingress);
  }
}
