import { conditionOf } from '../../api/condition.ts';
import type { ContainerStatus, Pod } from '../../api/objects.ts';
import type { Problem } from './shelf-status.ts';

/** Waiting for these is part of a start. */
const STARTING = ['ContainerCreating', 'PodInitializing'];

/** Beginnings of a reason, and what they mean. */
const PLAIN: readonly (readonly [RegExp, string])[] = [
  [/^CrashLoopBackOff/, 'it ends again and again, soon after it starts'],
  [/^(?:ImagePullBackOff|ErrImage|InvalidImageName)/, 'its image cannot be fetched'],
  [/^CreateContainerConfigError/, 'a Secret, ConfigMap or setting that it needs is missing or wrong'],
  [/^(?:CreateContainerError|RunContainerError)/, 'its program cannot be started'],
  [/^no board takes it/, 'no board takes it'],
];

/** One problem for all pods of one owner that do not run for one reason. */
export function podProblems(pods: readonly Pod[]): readonly Problem[] {
  const found = new Map<string, { readonly pod: Pod; readonly why: string; count: number }>();
  for (const pod of pods) {
    const why = whyNotRunning(pod);
    if (why === undefined) continue;
    const owner = pod.metadata?.ownerReferences?.find(({ controller }) => controller === true)?.uid;
    const key = `${owner ?? pod.metadata?.uid} ${why}`;
    const same = found.get(key);
    if (same === undefined) found.set(key, { pod, why, count: 1 });
    else same.count += 1;
  }
  return Array.from(found.values(), ({ pod, why, count }) => {
    const { namespace = '', name = '' } = pod.metadata ?? {};
    const others = count === 1 ? '' : ` and ${count - 1} like it`;
    const command = why.startsWith('CrashLoopBackOff') ? 'logs --previous' : 'describe pod';
    return {
      about: `pod ${namespace}/${name}${others}`,
      text: why,
      plain: PLAIN.find(([reason]) => reason.test(why))?.[1],
      next: `kubectl -n ${namespace} ${command} ${name}`,
    };
  });
}

function whyNotRunning(pod: Pod): string | undefined {
  const { status } = pod;
  if (status?.phase === 'Succeeded' || pod.metadata?.deletionTimestamp !== undefined) return undefined;
  if (status?.phase === 'Failed') return undefined; // its owner has made another, or it was a job
  const scheduled = conditionOf(pod, 'PodScheduled');
  if (scheduled?.status === 'False') return `no board takes it: ${scheduled.message ?? ''}`;
  const all: readonly ContainerStatus[] = [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ];
  for (const { state } of all) {
    const { reason, message } = state?.waiting ?? {};
    if (reason !== undefined && !STARTING.includes(reason)) return [reason, message].filter(Boolean).join(': ');
  }
  return undefined;
}
