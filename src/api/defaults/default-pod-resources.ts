import type { Pod } from '../objects.ts';
import { containersNeed } from '../pod-requests.ts';
import { compareQuantity } from '../quantity.ts';

/**
 * Completes the resources of a pod as a whole, when it is created or resized and admission is done (DefaultPodLevelResources).
 * It requests what its containers do, else its limit. Where all containers have a limit, so has the pod.
 */
export function defaultPodResources({ spec }: Pod): void {
  const whole = spec?.resources;
  if (spec === undefined || whole === undefined || (whole.limits ?? whole.requests) === undefined) return;
  whole.requests = { ...whole.limits, ...containersNeed(spec), ...whole.requests };
  const containers = [...spec.containers, ...(spec.initContainers ?? [])];
  for (const [name, limit] of Object.entries(containersNeed(spec, 'limits'))) {
    const request = whole.requests[name];
    if (request === undefined || containers.some(({ resources }) => resources?.limits?.[name] === undefined)) continue;
    whole.limits = { [name]: compareQuantity(request, limit) > 0 ? request : limit, ...whole.limits };
  }
}
