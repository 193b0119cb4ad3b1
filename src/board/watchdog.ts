import { exec } from '../host/exec.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';

/** Signs of life within the watchdog's time: two may be late or lost. */
const SIGNS = 3;

/**
 * Tells systemd that the event loop turns, for as long as it does; does nothing in a unit without `WatchdogSec`. Node has no
 * unix datagram socket, so each sign of life is a run of systemd-notify.
 */
export async function feedWatchdog(clock: Clock, log: Log, signal: AbortSignal): Promise<void> {
  const limitMs = Number(process.env['WATCHDOG_USEC'] ?? 0) / 1000;
  if (!(limitMs > 0)) return;
  for (;;) {
    await pause(clock, limitMs / SIGNS, signal);
    if (signal.aborted) return;
    // Not awaited: one that hangs must not hold up the next.
    exec(['systemd-notify', 'WATCHDOG=1'], { timeoutMs: limitMs }).catch((error: unknown) =>
      log.warn('the watchdog could not be fed', { error }),
    );
  }
}
