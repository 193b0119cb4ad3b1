import type { PodDisruptionBudget, PriorityClass, ResourceQuota } from '../../objects.ts';
import type { Column } from '../kind.ts';
import { AGE, column, NAME } from './column.ts';

export const DISRUPTION_BUDGET_COLUMNS: readonly Column[] = [
  NAME,
  column<PodDisruptionBudget>('Min Available', 'Pods that must stay.', ({ spec }) =>
    String(spec?.minAvailable ?? 'N/A'),
  ),
  column<PodDisruptionBudget>('Max Unavailable', 'Pods that may be missing.', ({ spec }) =>
    String(spec?.maxUnavailable ?? 'N/A'),
  ),
  column<PodDisruptionBudget>(
    'Allowed Disruptions',
    'Pods that may be evicted now.',
    ({ status }) => status?.disruptionsAllowed ?? 0,
    'integer',
  ),
  AGE,
];

export const PRIORITY_CLASS_COLUMNS: readonly Column[] = [
  NAME,
  column<PriorityClass>('Value', 'The priority of its pods.', ({ value }) => value ?? 0, 'integer'),
  column<PriorityClass>(
    'Global-Default',
    'Whether pods without a class are of this one.',
    ({ globalDefault }) => globalDefault ?? false,
    'boolean',
  ),
  AGE,
  column<PriorityClass>(
    'PreemptionPolicy',
    'Whether its pods may push others out.',
    ({ preemptionPolicy }) => preemptionPolicy ?? '',
  ),
];

function quotaCell({ status }: ResourceQuota, isLimit: boolean): string {
  const { hard = {}, used = {} } = status ?? {};
  return Object.keys(hard)
    .filter((name) => name.startsWith('limits.') === isLimit)
    .sort()
    .map((name) => `${name}: ${used[name] ?? 0}/${hard[name]}`)
    .join(', ');
}

export const RESOURCE_QUOTA_COLUMNS: readonly Column[] = [
  NAME,
  column<ResourceQuota>('Request', 'Used, of what may be used.', (quota) => quotaCell(quota, false)),
  column<ResourceQuota>('Limit', 'The same of limits.', (quota) => quotaCell(quota, true)),
  AGE,
];
