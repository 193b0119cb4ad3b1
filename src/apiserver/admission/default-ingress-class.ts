import { qualifiedResource } from '../../api/kinds/kind.ts';
import type { Ingress, IngressClass } from '../../api/objects.ts';
import { textOrder } from '../../api/text-order.ts';
import type { AdmissionPlugin } from './admission.ts';

const CLASS_ANNOTATION = 'kubernetes.io/ingress.class';
const IS_DEFAULT = 'ingressclass.kubernetes.io/is-default-class';

/** An Ingress that names no class gets the cluster's default, if there is one (plugin/pkg/admission/network/defaultingressclass). */
export const defaultIngressClass: AdmissionPlugin = {
  name: 'DefaultIngressClass',
  handles: (operation, kind, subresource) =>
    operation === 'CREATE' && qualifiedResource(kind) === 'ingresses.networking.k8s.io' && subresource === '',
  async mutate({ object, registry }) {
    const { metadata, spec } = object as Ingress;
    if (spec === undefined || spec.ingressClassName !== undefined) return;
    if (metadata?.annotations?.[CLASS_ANNOTATION] !== undefined) return;
    const classes = await registry.list<IngressClass>('ingressclasses.networking.k8s.io', '', { freshness: 'cache' });
    const madeAt = (one: IngressClass): string => one.metadata?.creationTimestamp ?? '';
    const [newest] = classes
      .filter((one) => one.metadata?.annotations?.[IS_DEFAULT] === 'true')
      .toSorted((a, b) => textOrder(madeAt(b), madeAt(a)) || textOrder(a.metadata?.name, b.metadata?.name));
    if (newest?.metadata?.name !== undefined) spec.ingressClassName = newest.metadata.name;
  },
};
