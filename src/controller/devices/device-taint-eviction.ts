import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { DeviceTaintRule, Pod } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { deviceTaintRules, pods, resourceClaims, resourceSlices } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController } from '../controller.ts';
import { type DeviceEviction, deviceTaints, evictionsBy, ruleProgress } from './device-taint-plan.ts';

const PROGRESS = 'EvictionInProgress';
const WAIT_MAX_MS = 3_600_000;

/** Deletes the pods that use a device with a NoExecute taint, and reports in each DeviceTaintRule's status (KEP-5055). */
export const createDeviceTaintEviction: CreateController = (context) => {
  const { client, clock, informers } = context;
  const recorder = context.recorder('device-taint-eviction-controller');
  const [allPods, claims] = [informers.of(pods), informers.of(resourceClaims)];
  const [slices, rules] = [informers.of(resourceSlices), informers.of(deviceTaintRules)];

  function podOf({ namespace, name, uid }: DeviceEviction): Pod | undefined {
    const pod = allPods.lister.get(namespace, name);
    return pod?.metadata?.uid === uid && pod.spec?.nodeName && !isDeleting(pod) ? pod : undefined;
  }

  async function evict(pod: Pod, { namespace, name, uid }: DeviceEviction, signal: AbortSignal): Promise<void> {
    recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Normal', 'DeviceTaintManagerEviction', 'Marking for deletion');
    const condition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'DeletionByDeviceTaintManager',
      message: 'Device Taint manager: deleting due to NoExecute taint',
      lastTransitionTime: rfc3339(clock.nowMs()),
    };
    const body = { metadata: { uid }, status: { conditions: [condition] } };
    await client.patch(pods, { namespace, name }, { type: 'strategic', body }, { subresource: 'status', signal });
    await client.delete(pods, { namespace, name }, { preconditions: { uid }, signal });
  }

  async function report(rule: DeviceTaintRule, signal: AbortSignal): Promise<void> {
    const { name = '', generation = 0 } = rule.metadata ?? {};
    const evicting = { ...rule, spec: { ...rule.spec, taint: { ...rule.spec.taint, effect: 'NoExecute' as const } } };
    const hit = evictionsBy(deviceTaints([], [evicting]), claims.lister.list()).filter(
      (one) => podOf(one) !== undefined,
    );
    const found = conditionOf(rule, PROGRESS);
    const before = found?.observedGeneration === generation ? found : undefined;
    const progress = ruleProgress(rule, new Set(hit.map(({ uid }) => uid)).size, before?.reason);
    if (before?.reason === progress.reason && before.message === progress.message) return;
    const condition = {
      type: PROGRESS,
      ...progress,
      observedGeneration: generation,
      lastTransitionTime: rfc3339(clock.nowMs()),
    };
    const patch = { type: 'strategic', body: { status: { conditions: [condition] } } } as const;
    await client.patch(deviceTaintRules, { namespace: '', name }, patch, { subresource: 'status', signal });
  }

  const controller = queuedController({
    name: 'device-taint-eviction-controller',
    context,
    needs: [allPods, claims, slices, rules],
    connect: (queue) => {
      for (const informer of [claims, slices, rules]) informer.onChange(() => queue.add('all'));
      allPods.onChange((before, now) => {
        if ((now ?? before)?.spec?.resourceClaims !== undefined) queue.add('all');
      });
    },
    reconcile: async (key, signal, queue) => {
      for (const rule of rules.lister.list()) await report(rule, signal).catch(ignoring('NotFound'));
      for (const eviction of evictionsBy(
        deviceTaints(slices.lister.list(), rules.lister.list()),
        claims.lister.list(),
      )) {
        const pod = podOf(eviction);
        if (pod === undefined) continue;
        const leftMs = eviction.dueMs - clock.nowMs();
        if (leftMs > 0) queue.addAfter(key, Math.min(leftMs, WAIT_MAX_MS));
        else await evict(pod, eviction, signal).catch(ignoring('NotFound', 'Conflict'));
      }
    },
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};
