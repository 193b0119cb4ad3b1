import type { Ingress, IngressClass, NetworkPolicy, ServiceCIDR } from '../objects.ts';

/** Fills in an Ingress. */
export function defaultIngress(ingress: Ingress): void {
  ingress.status ??= {};
  ingress.status.loadBalancer ??= {};
}

/** Parameters of an IngressClass are cluster-wide unless they say otherwise. */
export function defaultIngressClass({ spec }: IngressClass): void {
  if (spec?.parameters !== undefined) spec.parameters.scope ??= 'Cluster';
}

/** A NetworkPolicy is about what comes in, and about what goes out if it has rules for that (SetDefaults_NetworkPolicy). */
export function defaultNetworkPolicy({ spec }: NetworkPolicy): void {
  if (spec === undefined) return;
  // Upstream's field has no omitempty.
  spec.podSelector ??= {};
  if ((spec.policyTypes ?? []).length === 0)
    spec.policyTypes = (spec.egress ?? []).length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
  for (const { ports } of [...(spec.ingress ?? []), ...(spec.egress ?? [])])
    for (const port of ports ?? []) port.protocol ??= 'TCP';
}

/** Fills in a ServiceCIDR. */
export function defaultServiceCidr(range: ServiceCIDR): void {
  range.status ??= {};
}
