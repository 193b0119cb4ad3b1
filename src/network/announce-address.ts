import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import type { NetLinks } from '../host/net-links.ts';
import { pause } from '../process/pause.ts';

export interface Announcement {
  readonly address: string;
  readonly device: string;
  readonly links: Pick<NetLinks, 'announce'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** Pauses between announcements; the last one repeats. Neighbours ignore news about an entry that is younger than a second. */
const ANNOUNCE_MS = [0, 250, 500, 1000, 2000, 10_000] as const;

/** Tells the network who has the address until aborted. Never throws. */
export async function announceAddress(announcement: Announcement, signal: AbortSignal): Promise<void> {
  const { address, device, links, clock, log } = announcement;
  for (let i = 0; !signal.aborted; i += 1) {
    const pauseMs = ANNOUNCE_MS[Math.min(i, ANNOUNCE_MS.length - 1)] ?? 0;
    await pause(clock, pauseMs, signal);
    if (signal.aborted) return;
    await links.announce(address, device, signal).catch((error: unknown) => {
      if (!signal.aborted) log.warn('cannot announce an address', { address, device, error });
    });
  }
}
