import { INGRESS_SERVICE, LOCAL_NAMES } from '../api/load-balancer.ts';
import type { Ingress, Service } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { ingresses } from '../client/resources.ts';
import type { ClusterCaches } from './caches/cluster-caches.ts';
import {
  addressesOf,
  createService,
  engineService,
  type Published,
  publishEngine,
  ServiceAnnotator,
} from './engine-service.ts';
import { planLocalNames } from './plan/local-names.ts';
import { type Owner, ownerOf, type Problem } from './plan/route-plan.ts';
import type { IngressPlan } from './reader/plan-ingresses.ts';
import type { IngressOptions } from './run-ingress.ts';

/** The annotation of the Ingresses' Service that records which namespace holds each host, as JSON. */
const HOST_HOLDERS = 'bramble/host-holders';
/** The Service has an address sooner, unless something is missing. */
const ADDRESS_MS = 20_000;

/** Gives all Ingresses one address by the Service `bramble-ingress`, and writes it into their statuses. */
export class IngressPublisher {
  readonly #options: IngressOptions;
  readonly #caches: ClusterCaches;
  readonly #annotator: ServiceAnnotator;

  constructor(options: IngressOptions, caches: ClusterCaches) {
    this.#options = options;
    this.#caches = caches;
    this.#annotator = new ServiceAnnotator(options.client, options.clock);
  }

  /** The record of which namespace holds each host; empty when it is missing or broken. */
  heldHosts(): Readonly<Record<string, string>> {
    try {
      return {
        ...(JSON.parse(this.#service()?.metadata?.annotations?.[HOST_HOLDERS] ?? '{}') as Record<string, string>),
      };
    } catch {
      return {};
    }
  }

  /** One object's failure holds up no other. */
  async publish(own: readonly Ingress[], plan: IngressPlan, signal: AbortSignal): Promise<Published> {
    const { client, nodeName, address } = this.#options;
    const [service, { frontends, routes, holders }] = [this.#service(), plan];
    const failures: unknown[] = [];
    const attempt = async (step: Promise<unknown>): Promise<unknown> =>
      step.catch((error: unknown) => failures.push(error));
    if (service === undefined) {
      // A Service that is there may have been changed on purpose, so it is only ever created.
      if (own.length > 0) await attempt(createService(client, engineService(INGRESS_SERVICE.name, frontends), signal));
      return { problems: [], failures, isPending: false };
    }
    const node = this.#caches.nodes.lister.get('', nodeName);
    if (node !== undefined)
      await attempt(publishEngine(client, { service: INGRESS_SERVICE.name, frontends, node, address }, signal));
    const wanted = [...new Set(routes.map(({ host }) => host))].flatMap((host) => {
      const holder = holders.holderOf(host);
      return holder === undefined
        ? []
        : { host, owner: ingressOwner(holder), since: holder.metadata?.creationTimestamp ?? '' };
    });
    const { names, problems } = planLocalNames(wanted, service, this.#caches.nameOwners());
    await attempt(
      this.#annotator.write(
        service,
        { [LOCAL_NAMES]: names.join(), [HOST_HOLDERS]: JSON.stringify(holders.record()) },
        signal,
      ),
    );
    for (const ingress of own) await attempt(this.#publishStatus(ingress, service, signal));
    const isPending = own.length > 0 && addressesOf(service).length === 0;
    return { problems: [...problems, ...(isPending ? this.#unreached(own, service) : [])], failures, isPending };
  }

  #service(): Service | undefined {
    return this.#caches.services.lister.get(INGRESS_SERVICE.namespace, INGRESS_SERVICE.name);
  }

  /** Whichever board is first writes it for all. */
  async #publishStatus(ingress: Ingress, service: Service, signal: AbortSignal): Promise<void> {
    const wanted = addressesOf(service).map((ip) => ({ ip }));
    const found = (ingress.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ({ ip }));
    if (JSON.stringify(wanted) === JSON.stringify(found)) return;
    const status = { loadBalancer: wanted.length === 0 ? {} : { ingress: wanted } };
    await this.#options.client
      .update(ingresses, { ...ingress, status }, { subresource: 'status', signal })
      .catch((error: unknown) => {
        if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error; // the change causes another round
      });
  }

  #unreached(own: readonly Ingress[], service: Service): Problem[] {
    const ageMs = this.#options.clock.nowMs() - Date.parse(service.metadata?.creationTimestamp ?? '');
    const message = `No address yet: "kubectl -n ${INGRESS_SERVICE.namespace} describe service ${INGRESS_SERVICE.name}" says why`;
    return ageMs > ADDRESS_MS
      ? own.map((ingress) => ({ owner: ingressOwner(ingress), reason: 'NoAddress', message }))
      : [];
  }
}

function ingressOwner(ingress: Ingress): Owner {
  return ownerOf(ingress, 'networking.k8s.io/v1', 'Ingress');
}
