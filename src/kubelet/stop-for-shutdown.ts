import type { Pod } from '../api/objects.ts';
import type { KillDeps } from './container/kill-container.ts';
import { hasCriticalPriority } from './eviction/pod-use.ts';
import { killPod } from './kill-pod.ts';
import { describePod, podName, podNamespace, podUid } from './pod-identity.ts';
import { readRuntimePod } from './runtime/read-runtime-pod.ts';

/** Ordinary pods end first, then the critical ones that they may need. `bramble-agent.service` waits longer than both together. */
const STAGES = [
  { isCritical: false, secondsMax: 30 },
  { isCritical: true, secondsMax: 10 },
] as const;
/** The runtime has this long after a grace period to kill what is left. */
const MARGIN_SECONDS = 5;

/**
 * Stops the containers of a board that shuts down as a deletion would: preStop hooks, grace periods, sidecars last (KEP-2000).
 * Upstream also fails the pods. Here they stay, and start again with the board, with or without the API. Never rejects.
 */
export async function stopForShutdown(deps: KillDeps, pods: readonly Pod[]): Promise<void> {
  deps.log.info('the board shuts down: stopping its pods', { count: pods.length });
  for (const { isCritical, secondsMax } of STAGES) {
    const signal = AbortSignal.timeout((secondsMax + MARGIN_SECONDS) * 1000);
    const stop = async (pod: Pod): Promise<void> => {
      try {
        const identity = { uid: podUid(pod), namespace: podNamespace(pod), name: podName(pod) };
        const own = pod.metadata?.deletionGracePeriodSeconds ?? pod.spec?.terminationGracePeriodSeconds ?? secondsMax;
        await killPod(
          deps,
          pod,
          await readRuntimePod(deps.runtime, identity, signal),
          Math.min(own, secondsMax),
          signal,
        );
      } catch (error) {
        deps.log.warn('a pod did not stop in order', { pod: describePod(pod), error });
      }
    };
    await Promise.all(pods.filter((pod) => hasCriticalPriority(pod) === isCritical).map(stop));
  }
}
