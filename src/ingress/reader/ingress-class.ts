import { INGRESS_CONTROLLER } from '../../api/load-balancer.ts';
import type { Ingress, IngressClass } from '../../api/objects.ts';

/** Whether one of our classes, by the field or by the old annotation, gives the Ingress to this engine. */
export function isOurIngress({ metadata, spec }: Ingress, classes: readonly IngressClass[]): boolean {
  const name = spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class'];
  return classes.some((one) => one.spec?.controller === INGRESS_CONTROLLER && one.metadata?.name === name);
}
