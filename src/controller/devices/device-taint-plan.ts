import { type DeviceId, ruleSelects, toleratesDeviceTaint } from '../../api/device-taints.ts';
import type { Condition, DeviceTaint, DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../api/objects.ts';

/** A pod that has to give up a tainted device. */
export interface DeviceEviction {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly dueMs: number;
}

/** The pods that NoExecute taints drive from their devices; a pod is listed once for each such claim. */
export function evictionsBy(
  taintsOf: (device: DeviceId) => readonly DeviceTaint[],
  claims: readonly ResourceClaim[],
): DeviceEviction[] {
  return claims.flatMap(({ metadata: { namespace = '' } = {}, status }) => {
    const times = (status?.allocation?.devices?.results ?? []).flatMap(({ tolerations = [], ...device }) =>
      taintsOf(device)
        .filter(({ effect }) => effect === 'NoExecute')
        .map((taint) => {
          const seconds = tolerations
            .filter((one) => one.effect === 'NoExecute' && toleratesDeviceTaint(one, taint))
            .map(({ tolerationSeconds = Infinity }) => Math.max(tolerationSeconds, 0));
          const graceSeconds =
            seconds.length === 0 || seconds.includes(Infinity) ? Math.max(0, ...seconds) : Math.min(...seconds);
          return (Date.parse(taint.timeAdded ?? '') || 0) + graceSeconds * 1000;
        }),
    );
    const dueMs = Math.min(...times);
    if (dueMs === Infinity) return [];
    const users = (status?.reservedFor ?? []).filter(
      ({ apiGroup = '', resource }) => apiGroup === '' && resource === 'pods',
    );
    return users.map(({ name, uid }) => ({ namespace, name, uid, dueMs }));
  });
}

/** The taints that drivers and rules give each device. */
export function deviceTaints(
  slices: readonly ResourceSlice[],
  rules: readonly DeviceTaintRule[],
): (device: DeviceId) => readonly DeviceTaint[] {
  const own = new Map<string, readonly DeviceTaint[]>();
  // The newest generation of a pool comes last, and wins.
  for (const { spec } of slices.toSorted((a, b) => a.spec.pool.generation - b.spec.pool.generation))
    for (const { name, taints = [] } of spec.devices ?? []) own.set(`${spec.driver} ${spec.pool.name} ${name}`, taints);
  return (id) => [
    ...(own.get(`${id.driver} ${id.pool} ${id.device}`) ?? []),
    ...rules.filter((rule) => ruleSelects(rule, id)).map(({ spec }) => spec.taint),
  ];
}

/**
 * A rule's condition EvictionInProgress, with upstream's reasons.
 * @param podCount pods that the rule would evict if its effect were NoExecute
 * @param reasonBefore of the condition that it has for this generation
 */
export function ruleProgress(
  { spec }: DeviceTaintRule,
  podCount: number,
  reasonBefore: string | undefined,
): Pick<Condition, 'status' | 'reason' | 'message'> {
  const pods = podCount === 1 ? '1 pod' : `${podCount} pods`;
  if (spec.taint.effect === 'None')
    return { status: 'False', reason: 'NoEffect', message: `${pods} would be evicted if the effect was NoExecute.` };
  if (spec.taint.effect !== 'NoExecute')
    return { status: 'False', reason: 'OtherEffect', message: 'Eviction only happens for the NoExecute effect.' };
  if (podCount > 0) return { status: 'True', reason: 'PodsPendingEviction', message: `${pods} to be evicted.` };
  const hasBegun = reasonBefore === 'PodsPendingEviction' || reasonBefore === 'Completed';
  return { status: 'False', reason: hasBegun ? 'Completed' : 'NotStarted', message: '' };
}
