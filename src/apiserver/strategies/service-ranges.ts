import { isConditionTrue } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { ServiceCIDR } from '../../api/objects.ts';
import { rangesOf, type ServiceRange } from '../../api/service-range.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';

/** The ServiceCIDR that API servers make of their own setting, and make again when it is gone. */
export const DEFAULT_RANGE = 'kubernetes';

/**
 * Where Services may get addresses now: all ServiceCIDRs that are ready and stay, and the configured range while nobody has
 * made its object yet.
 */
export async function readyRanges(
  registry: RegistryAccess,
  configured: readonly ServiceRange[],
): Promise<readonly ServiceRange[]> {
  const all = await registry.list<ServiceCIDR>('servicecidrs.networking.k8s.io', '', { freshness: 'cache' });
  const ready = all.filter((range) => isConditionTrue(range, 'Ready') && !isDeleting(range)).flatMap(rangesOf);
  const stored = all.find(({ metadata }) => metadata?.name === DEFAULT_RANGE);
  if (stored === undefined) return [...configured, ...ready];
  // The object cannot follow a change of the second range.
  const [, second] = configured;
  return second === undefined || stored.spec?.cidrs?.includes(second.cidr) === true ? ready : [second, ...ready];
}
