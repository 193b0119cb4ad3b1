import { controllerRefOf } from '../../api/object-facts.ts';
import type { Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { systemClock } from '../../process/clock.ts';
import { drainBoard, setUnschedulable } from '../lifecycle/drain-board.ts';
import type { Progress } from '../progress.ts';
import { usersOf } from './volume-ahead.ts';

interface StopOptions {
  readonly namespace: string;
  readonly name: string;
  readonly boards: readonly string[];
  readonly progress: Progress;
}

const STOP_MS = 600_000;

/** A pod without a controller would not come back, and a DaemonSet's comes back on a cordoned board. */
export async function whyPodsStay(client: ApiClient, namespace: string, name: string): Promise<string | undefined> {
  const staying = (await usersOf(client, namespace, name)).find((pod) => {
    const kind = controllerRefOf(pod)?.kind;
    return !isPodTerminal(pod) && (kind === undefined || kind === 'DaemonSet');
  });
  return staying && `pod ${namespace}/${staying.metadata?.name} uses claim ${name} and cannot move: delete it first`;
}

/** Evicts the claim's pods from these boards, and keeps the boards cordoned during `work`, so that the pods do not return. */
export async function withPodsStopped(
  client: ApiClient,
  { namespace, name, boards, progress }: StopOptions,
  work: () => Promise<void>,
): Promise<void> {
  const only = (pod: Pod): boolean =>
    pod.metadata?.namespace === namespace && [...claimNamesOf(pod).values()].includes(name);
  const cordoned: string[] = [];
  try {
    for (const board of boards) if (await setUnschedulable(client, board, true)) cordoned.push(board);
    await progress.stage(`stop the pods of ${name}`, async () => {
      for (const board of boards) await drainBoard(client, board, { timeoutMs: STOP_MS, clock: systemClock, only });
    });
    await work();
  } finally {
    for (const board of cordoned) await setUnschedulable(client, board, false);
  }
}
