import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolume, Pod } from '../../api/objects.ts';
import { isOnOneBoard, isSole, solePodsEndWithin } from '../../api/sole-pod.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { claimedVolumes } from '../../client/claimed-volumes.ts';
import { leases, nodes, pods } from '../../client/resources.ts';
import { uniqueVolumeName } from '../volumes/attach-plan.ts';
import type { ControllerContext } from '../controller.ts';

/** Clocks of boards drift by less, and so do ours. */
const DRIFT = 1.01;
const SLACK_MS = 5_000;

/**
 * Deletes pods that must never run twice from boards that are lost, once their board has ended them for certain (README.md,
 * "Never twice"); from there on their StatefulSet makes them anew elsewhere.
 */
export class SolePodRelease {
  readonly #context: Pick<ControllerContext, 'client' | 'clock' | 'log'>;
  /** By board, the version of its Lease that was read last, and since when it is known. */
  readonly #seen = new Map<string, { readonly version: string; readonly sinceMs: number }>();

  constructor(context: Pick<ControllerContext, 'client' | 'clock' | 'log'>) {
    this.#context = context;
  }

  /** Boards that are back, or gone. */
  forget(board: string): void {
    this.#seen.delete(board);
  }

  /** To be called again and again while the pod is being deleted and its board is lost. @throws StatusError */
  async release(given: Pod, signal: AbortSignal): Promise<void> {
    if (!isSole(given)) return;
    const { client, log } = this.#context;
    const { namespace = '', name = '', uid } = given.metadata ?? {};
    const board = given.spec?.nodeName ?? '';
    // In this order: a board writes to the pod before it starts it, and renews its Lease before that.
    const pod = await client.get(pods, namespace, name, { signal }).catch(notFound);
    if (pod === undefined || pod.metadata?.uid !== uid || !isDeleting(pod)) return;
    const volumes = await claimedVolumes(client, pod, signal);
    if (volumes.some(isOnOneBoard) || !(await this.#hasEnded(board, signal))) return;
    await this.#noteUnmounted(board, volumes, signal);
    const { resourceVersion = '' } = pod.metadata ?? {};
    log.info('a lost board has ended a pod, which may start elsewhere', { pod: `${namespace}/${name}`, board });
    const preconditions = { uid: uid ?? '', resourceVersion };
    await client
      .delete(pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions, signal })
      .catch(ignoring('NotFound', 'Conflict'));
  }

  /** The status of a lost board names its mounted volumes for ever: no other board would get them. */
  async #noteUnmounted(name: string, volumes: readonly PersistentVolume[], signal: AbortSignal): Promise<void> {
    if (volumes.length === 0) return;
    const { client } = this.#context;
    const { metadata, status } = await client.get(nodes, '', name, { signal });
    const unmounted = new Set(volumes.map(uniqueVolumeName));
    const volumesInUse = (status?.volumesInUse ?? []).filter((one) => !unmounted.has(one));
    if (volumesInUse.length === (status?.volumesInUse ?? []).length) return;
    const body = { metadata: { resourceVersion: metadata?.resourceVersion }, status: { volumesInUse } };
    await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { subresource: 'status', signal });
  }

  /** Whether the board has been silent for longer than it lets such pods run without the cluster. */
  async #hasEnded(board: string, signal: AbortSignal): Promise<boolean> {
    const { client, clock } = this.#context;
    const askedMs = clock.monotonicMs(); // what is read is as it was then, or later
    const lease = await client.get(leases, 'kube-node-lease', board, { signal }).catch(notFound);
    const seconds = lease === undefined ? undefined : solePodsEndWithin(lease);
    const version = lease?.metadata?.resourceVersion ?? '';
    const seen = this.#seen.get(board);
    if (seen?.version !== version) {
      this.#seen.set(board, { version, sinceMs: clock.monotonicMs() });
      return false;
    }
    return seconds !== undefined && askedMs - seen.sinceMs >= seconds * 1000 * DRIFT + SLACK_MS;
  }
}

function notFound(error: unknown): undefined {
  if (isReason(error, 'NotFound')) return undefined;
  throw error;
}
