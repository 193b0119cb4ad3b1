import { INGRESS_SERVICE, isEngineService, LOCAL_NAMES } from '../../api/load-balancer.ts';
import type { KubeObject, Service } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { endpointSlices, services } from '../../client/resources.ts';
import type { ClusterCaches } from '../caches/cluster-caches.ts';
import { planLocalNames, type WantedName } from '../plan/local-names.ts';
import { ownerOf, type Problem } from '../plan/route-plan.ts';
import { addressesOf, createService, engineService, type Published, publishEngine } from '../engine-service.ts';
import type { IngressOptions } from '../run-ingress.ts';
import { GATEWAY_RESOURCES, GATEWAY_VERSION, type GatewayObjects } from './gateway-objects.ts';
import type { GatewayPlan, PlannedGateway } from './plan-gateways.ts';
import { statusesOf } from './plan-statuses.ts';
import { StatusWriter } from './status-writer.ts';

/** On a Gateway's Service: `namespace/name` of the Gateway. */
const GATEWAY = 'bramble/gateway';
/** A Service this young may be that of a Gateway that this board has not heard of yet. */
const YOUNG_MS = 30_000;
const CALLS_AT_ONCE = 16;
const WRITES_MIN = 64;

/** Gives each Gateway an address by a Service of its own in kube-system, and writes the statuses of Gateways and routes. */
export class GatewayPublisher {
  readonly #options: IngressOptions;
  readonly #caches: ClusterCaches;
  readonly #writer: StatusWriter;

  constructor(options: IngressOptions, caches: ClusterCaches) {
    this.#options = options;
    this.#caches = caches;
    this.#writer = new StatusWriter(options.client);
  }

  /**
   * One object's failure holds up no other.
   *
   * @param round the engine's refusals, and whether objects have changed since the plan, so that another round follows
   */
  async publish(
    plan: GatewayPlan,
    objects: GatewayObjects,
    { refused, isOutdated }: { readonly refused: readonly Problem[]; readonly isOutdated: () => boolean },
    signal: AbortSignal,
  ): Promise<Published> {
    const nowMs = this.#options.clock.nowMs();
    const [problems, failures]: [Problem[], unknown[]] = [[], []];
    const attempt = async (step: Promise<unknown>): Promise<unknown> =>
      step.catch((error: unknown) => failures.push(error));
    const addresses = (planned: PlannedGateway): string[] => addressesOf(this.#serviceOf(planned));
    const statuses = statusesOf(plan, objects, { refused, addresses, time: rfc3339(nowMs) });
    const served = plan.gateways.filter(({ ports }) => ports.length > 0).values();
    let written = 0;
    // The workers share both iterators. Serving a change goes before reporting the last one, but each round writes some statuses.
    const work = async (): Promise<void> => {
      for (const planned of served) await attempt(this.#publishService(planned, problems, signal));
      for (const { object, status } of statuses) {
        const resource = Object.values(GATEWAY_RESOURCES).find(({ kind }) => kind === object.kind);
        if (
          resource !== undefined &&
          (await attempt(this.#writer.write<KubeObject>(resource, object, status, signal))) === true
        )
          written += 1;
        if (written >= WRITES_MIN && isOutdated()) break;
      }
    };
    await Promise.all(Array.from({ length: CALLS_AT_ONCE }, work));
    const left = this.#caches.services.lister
      .list(INGRESS_SERVICE.namespace)
      .filter(
        (one) =>
          isEngineService(one) &&
          one.metadata?.annotations?.[GATEWAY] !== undefined &&
          !plan.gateways.some(({ service }) => service === one.metadata?.name),
      );
    const old = left.filter(
      ({ metadata }) => Math.abs(nowMs - Date.parse(metadata?.creationTimestamp ?? '')) > YOUNG_MS,
    );
    await Promise.all(old.map(async ({ metadata }) => attempt(this.#deleteService(metadata?.name ?? '', signal))));
    return { problems, failures, isPending: old.length < left.length };
  }

  #serviceOf({ service }: PlannedGateway): Service | undefined {
    return this.#caches.services.lister.get(INGRESS_SERVICE.namespace, service);
  }

  async #publishService(planned: PlannedGateway, problems: Problem[], signal: AbortSignal): Promise<void> {
    const { client, nodeName, address } = this.#options;
    const { gateway, service: name } = planned;
    const [found, frontends] = [this.#serviceOf(planned), planned.ports.map(({ frontend }) => frontend)];
    const local = planLocalNames(wantedNames(planned), found, this.#caches.nameOwners());
    problems.push(...local.problems);
    const base = engineService(name, frontends);
    const annotations = {
      [GATEWAY]: `${gateway.metadata?.namespace}/${gateway.metadata?.name}`,
      [LOCAL_NAMES]: local.names.join(),
    };
    const loadBalancerIP = gateway.spec.addresses?.[0]?.value ?? '';
    const wanted: Service = {
      ...base,
      metadata: { ...base.metadata, annotations },
      spec: { ...base.spec, loadBalancerIP },
    };
    if (found === undefined) return createService(client, wanted, signal);
    const essence = ({ metadata, spec }: Service): string =>
      JSON.stringify([
        metadata?.annotations?.[LOCAL_NAMES] ?? '',
        spec?.loadBalancerIP ?? '',
        spec?.ports?.map((port) => [port.name, port.port, port.targetPort]),
      ]);
    if (essence(found) !== essence(wanted)) {
      const metadata = { ...found.metadata, annotations: { ...found.metadata?.annotations, ...annotations } };
      await client
        .update(services, { ...found, metadata, spec: { ...found.spec, ...wanted.spec } }, { signal })
        .catch((error: unknown) => {
          if (!isReason(error, 'Conflict')) throw error;
        });
    }
    const node = this.#caches.nodes.lister.get('', nodeName);
    if (node !== undefined) await publishEngine(client, { service: name, frontends, node, address }, signal);
  }

  async #deleteService(name: string, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const { namespace } = INGRESS_SERVICE;
    const unlessGone = (error: unknown): void => {
      if (!isReason(error, 'NotFound')) throw error;
    };
    const slices = await client.list(endpointSlices, {
      namespace,
      labelSelector: `kubernetes.io/service-name=${name}`,
      signal,
    });
    for (const { metadata } of slices.items)
      await client.delete(endpointSlices, { namespace, name: metadata?.name ?? '' }, { signal }).catch(unlessGone);
    await client.delete(services, { namespace, name }, { signal }).catch(unlessGone);
  }
}

function wantedNames({ attachments }: PlannedGateway): WantedName[] {
  return attachments
    .filter(({ listener }) => listener.isServed)
    .flatMap(({ read: { route }, hosts }) => {
      const owner = ownerOf(route, GATEWAY_VERSION, route.kind ?? '');
      return hosts
        .filter((host) => !host.startsWith('*'))
        .map((host) => ({ host, owner, since: route.metadata?.creationTimestamp ?? '' }));
    });
}
