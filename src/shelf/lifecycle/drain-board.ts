import { isConditionTrue } from '../../api/condition.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, pods } from '../../client/resources.ts';
import { type Clock, systemClock } from '../../process/clock.ts';
import { lastFreshCopies } from './last-fresh-copies.ts';

const LOOK_MS = 2_000;
const READY_MS = 300_000;
const ANSWER_MS = 60_000;

/** Waits until the board's Node is Ready. @throws Error after five minutes */
export async function untilReady(client: ApiClient, board: string): Promise<void> {
  const endMs = systemClock.monotonicMs() + READY_MS;
  while (!isConditionTrue(await answered(async () => client.get(nodes, '', board), systemClock), 'Ready')) {
    if (systemClock.monotonicMs() >= endMs) throw new Error(`${board} is not Ready: kubectl describe node ${board}`);
    await systemClock.sleepMs(LOOK_MS, new AbortController().signal);
  }
}

/** @returns whether it was otherwise before */
export async function setUnschedulable(client: ApiClient, name: string, unschedulable: boolean): Promise<boolean> {
  const { spec } = await answered(async () => client.get(nodes, '', name), systemClock);
  if ((spec?.unschedulable ?? false) === unschedulable) return false;
  const patch = { type: 'merge', body: { spec: { unschedulable } } } as const;
  await answered(async () => client.patch(nodes, { namespace: '', name }, patch), systemClock);
  return true;
}

/** Asks again while no server answers: the one asked may have started a moment ago. @throws StatusError after a minute */
export async function answered<T>(ask: () => Promise<T>, clock: Clock): Promise<T> {
  const endMs = clock.monotonicMs() + ANSWER_MS;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      const isAway = isReason(error, 'ServiceUnavailable') || isReason(error, 'Timeout');
      if (!isAway || clock.monotonicMs() >= endMs) throw error;
    }
    await clock.sleepMs(LOOK_MS, new AbortController().signal);
  }
}

/**
 * Evicts all that has a controller which makes it anew, and waits until it is gone; first until each mirrored volume has a
 * fresh copy elsewhere. @throws Error that names who is left
 */
export async function drainBoard(
  client: ApiClient,
  board: string,
  { timeoutMs, clock, only }: { timeoutMs: number; clock: Clock; only?: (pod: Pod) => boolean },
): Promise<void> {
  const endMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    // One claim's pods may leave whatever the other claims need: the board stays on.
    if (only === undefined) await untilFreshElsewhere(client, board, { timeoutMs: endMs - clock.monotonicMs(), clock });
    const fieldSelector = `spec.nodeName=${board}`;
    const { items } = await answered(async () => client.list(pods, { fieldSelector }), clock);
    const left = items.filter(moves).filter(only ?? (() => true));
    if (left.length === 0) return;
    const refusals = await Promise.all(left.map(async (pod) => answered(async () => evict(client, pod), clock)));
    if (clock.monotonicMs() >= endMs) {
      const names = left.map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`).join(', ');
      throw new Error(`still on ${board}: ${names}. ${refusals.find((why) => why !== undefined) ?? ''}`.trim());
    }
    await clock.sleepMs(LOOK_MS, new AbortController().signal);
  }
}

/** Waits until no mirrored claim would be away without this board. @throws Error that names those that would */
export async function untilFreshElsewhere(
  client: ApiClient,
  board: string,
  { timeoutMs, clock }: { timeoutMs: number; clock: Clock },
): Promise<void> {
  for (const endMs = clock.monotonicMs() + timeoutMs; ; await clock.sleepMs(LOOK_MS, new AbortController().signal)) {
    const exposed = await answered(async () => lastFreshCopies(client, board), clock);
    if (exposed.length === 0) return;
    if (clock.monotonicMs() >= endMs)
      throw new Error(`${board} has the only fresh copy of ${exposed.join(', ')}: see bramble status`);
  }
}

/** A pod without a controller would be lost, and a restart brings it back; a DaemonSet's goes nowhere else. */
function moves(pod: Pod): boolean {
  const kind = controllerRefOf(pod)?.kind;
  return kind !== undefined && kind !== 'DaemonSet' && kind !== 'Node' && !isPodTerminal(pod);
}

/** @returns why it may not go yet */
async function evict(client: ApiClient, { metadata }: Pod): Promise<string | undefined> {
  if (metadata?.deletionTimestamp !== undefined) return undefined;
  const { namespace = '', name = '', uid = '' } = metadata ?? {};
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid } },
  };
  try {
    await client.create(pods, eviction as unknown as Pod, { subresource: 'eviction' });
  } catch (error) {
    if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return undefined;
    if (isReason(error, 'TooManyRequests')) return (error as Error).message;
    throw error;
  }
  return undefined;
}
