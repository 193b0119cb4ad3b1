import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiClient } from '../src/client/api-client.ts';
import { runLeaderElection } from '../src/client/leader-election.ts';
import { systemClock } from '../src/process/clock.ts';
import { silentLog } from '../src/process/log.ts';
import { untilAborted } from '../src/process/until-aborted.ts';

export const OPERATORS = 10;
/** controller-runtime's defaults. */
const TIMES = { leaseDurationMs: 15_000, renewDeadlineMs: 10_000, retryPeriodMs: 2000 };

/** Holds ten Leases as so many operators would, each at its own moment, until aborted. */
export async function electLeaders(client: ApiClient, signal: AbortSignal): Promise<void> {
  const operate = async (_: unknown, i: number): Promise<void> => {
    const shiftMs = (i * TIMES.retryPeriodMs) / OPERATORS;
    await sleep(shiftMs);
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + shiftMs };
    const lease = { namespace: 'default', name: `operator-${i}.example.com` };
    const identity = `operator-${i}_${crypto.randomUUID()}`;
    await runLeaderElection({ client, lease, identity, clock, log: silentLog, ...TIMES }, untilAborted, signal);
  };
  await Promise.all(Array.from({ length: OPERATORS }, operate));
}
