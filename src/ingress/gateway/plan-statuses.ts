import type { KubeObject } from '../../api/objects.ts';
import type { Problem } from '../plan/route-plan.ts';
import { GATEWAY_CONTROLLER, type GatewayObjects } from './gateway-objects.ts';
import { gatewayStatus, listenerSetStatus, policyStatus, routeStatus } from './gateway-status.ts';
import type { GatewayPlan, PlannedGateway } from './plan-gateways.ts';

interface Outcome {
  /** The engine's refusals. */
  readonly refused: readonly Problem[];
  /** The addresses of the Gateway's Service. */
  readonly addresses: (planned: PlannedGateway) => readonly string[];
  /** Now, as RFC 3339. */
  readonly time: string;
}

/** The status of each object that concerns our Gateways, or that still has an entry of ours. */
export function* statusesOf(
  plan: GatewayPlan,
  objects: GatewayObjects,
  { refused, addresses, time }: Outcome,
): Generator<{ object: KubeObject; status: object }> {
  const hasOurs = (entries: readonly { readonly controllerName: string }[] = []): boolean =>
    entries.some(({ controllerName }) => controllerName === GATEWAY_CONTROLLER);
  for (const planned of plan.gateways) {
    yield { object: planned.gateway, status: gatewayStatus(planned, addresses(planned), time) };
    for (const { set } of planned.sets)
      yield { object: set, status: listenerSetStatus(planned, set, addresses(planned), time) };
  }
  const attached = new Map(plan.attached.map((planned) => [planned.route, planned]));
  for (const route of objects.routes) {
    const refusal = refused.find(({ owner }) => owner.uid === route.metadata?.uid);
    if (attached.has(route) || hasOurs(route.status?.parents))
      yield { object: route, status: routeStatus(route, attached.get(route), refusal, time) };
  }
  const uses = plan.gateways.flatMap(({ gateway, attachments }) =>
    Array.from(new Set(attachments.flatMap(({ read }) => read.policies)), (read) => ({ gateway, read })),
  );
  for (const policy of objects.policies) {
    const own = uses.filter(({ read }) => read.policy === policy);
    if (own.length > 0 || hasOurs(policy.status?.ancestors))
      yield { object: policy, status: policyStatus(policy, own, time) };
  }
}
