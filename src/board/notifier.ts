import { readyControlBoards } from '../api/control-boards.ts';
import { errorText } from '../api/error-text.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import { findObject } from '../client/find-object.ts';
import { nodes, secrets } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import type { ProblemSet } from '../shelf/status/notice-plan.ts';
import { NOTIFY_SECRET, webhookOf } from '../shelf/status/webhook.ts';

interface NotifierOptions {
  readonly client: ApiClient;
  readonly board: string;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
}

const LOOK_MS = 120_000;

/** Tells the owner's webhook of problems that come and go, until aborted. The first control board that is up does it. */
export async function runNotifier(
  { client, board, recorder, clock }: NotifierOptions,
  signal: AbortSignal,
): Promise<void> {
  const node = { kind: 'Node', apiVersion: 'v1', name: board, uid: board };
  const look = async (before: ProblemSet | undefined): Promise<ProblemSet | undefined> => {
    const secret = await findObject(client, secrets, NOTIFY_SECRET);
    if (secret === undefined) return undefined;
    if (readyControlBoards((await client.list(nodes, { signal })).items)[0]?.metadata?.name !== board) return undefined;
    const { lookForProblems, notifyOwner } = await import('../shelf/status/notify-owner.ts');
    const now = await lookForProblems(client);
    if (before !== undefined)
      await notifyOwner(client, webhookOf(secret), { before, now }).catch((error: unknown) =>
        recorder.record(node, 'Warning', 'NotifyFailed', errorText(error)),
      );
    return now;
  };
  let last: ProblemSet | undefined;
  while (!signal.aborted) {
    await pause(clock, LOOK_MS, signal);
    // Without an API there is nothing to judge by.
    if (!signal.aborted) last = await look(last).catch(() => undefined);
  }
}
