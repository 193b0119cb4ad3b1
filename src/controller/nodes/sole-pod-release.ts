import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolume, Pod } from '../../api/objects.ts';
import {
  CLOCK_DRIFT,
  consentsNeeded,
  GIVEN_UP,
  isFencedByMirrors,
  isOnOneBoard,
  isSole,
  listIn,
  RELEASING,
  releasingOf,
  solePodsEndWithin,
  WITNESSES,
} from '../../api/sole-pod.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { claimedVolumes } from '../../client/claimed-volumes.ts';
import { leases, nodes, pods } from '../../client/resources.ts';
import { uniqueVolumeName } from '../volumes/attach-plan.ts';
import type { ControllerContext } from '../controller.ts';

const SLACK_MS = 2_000;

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
    if (volumes.some(isOnOneBoard) || isFencedByMirrors(pod, volumes)) return;
    const { seconds, isOver } = await this.lookAt(board, signal);
    if (seconds === undefined || !(await this.#isGivenUp(pod, seconds, signal)) || !isOver) return;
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

  /** Asks the pod's witnesses to give it up. True when too few are left who could vouch for it. */
  async #isGivenUp(pod: Pod, seconds: number, signal: AbortSignal): Promise<boolean> {
    const { client } = this.#context;
    const witnesses = listIn(pod, WITNESSES);
    if (witnesses === undefined) return true;
    const [uid, name] = [pod.metadata?.uid ?? '', pod.spec?.nodeName ?? ''];
    if (releasingOf(await client.get(nodes, '', name, { signal })).get(uid) !== seconds) {
      const body = { metadata: { annotations: { [`${RELEASING}${uid}`]: `${seconds}` } } };
      await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal });
    }
    const consents = async (witness: string): Promise<boolean> => {
      const lease = await client.get(leases, 'kube-node-lease', witness, { signal }).catch(notFound);
      // A board that was removed vouches for nobody, nor does one whose Lease has no such list.
      if (lease !== undefined) return listIn(lease, GIVEN_UP)?.includes(uid) ?? true;
      return (await client.get(nodes, '', witness, { signal }).catch(notFound)) === undefined;
    };
    return (await Promise.all(witnesses.map(consents))).filter(Boolean).length >= consentsNeeded(witnesses.length);
  }

  /** Reads the board's promise, and whether it has been silent for longer than that since the first look. */
  async lookAt(board: string, signal: AbortSignal): Promise<{ seconds: number | undefined; isOver: boolean }> {
    const { client, clock } = this.#context;
    const askedMs = clock.monotonicMs(); // what is read is as it was then, or later
    const lease = await client.get(leases, 'kube-node-lease', board, { signal }).catch(notFound);
    const seconds = lease === undefined ? undefined : solePodsEndWithin(lease);
    const version = lease?.metadata?.resourceVersion ?? '';
    const seen = this.#seen.get(board);
    if (seen?.version !== version) {
      this.#seen.set(board, { version, sinceMs: clock.monotonicMs() });
      return { seconds, isOver: false };
    }
    return { seconds, isOver: askedMs - seen.sinceMs >= (seconds ?? Infinity) * 1000 * CLOCK_DRIFT + SLACK_MS };
  }
}

function notFound(error: unknown): undefined {
  if (isReason(error, 'NotFound')) return undefined;
  throw error;
}
