import { durationMs } from '../../board/flags/flag-values.ts';
import { parseThresholds, type SoftEviction } from '../../kubelet/eviction/thresholds.ts';

/** Reads upstream's three flags of soft eviction. @throws Error when a threshold has no grace period */
export function readSoftEviction(flags: {
  readonly evictionSoft: string;
  readonly evictionSoftGracePeriod: string;
  readonly evictionMaxPodGracePeriod: string;
}): SoftEviction {
  const flag = '--eviction-soft-grace-period';
  const thresholds = parseThresholds(flags.evictionSoft);
  const pairs = flags.evictionSoftGracePeriod.split(',').filter((pair) => pair !== '');
  const periods = new Map(
    pairs.map((pair) => pair.split('=')).map(([signal = '', time = '']) => [signal, durationMs(time, flag)]),
  );
  const bare = Object.keys(thresholds).find((signal) => !periods.has(signal));
  if (bare !== undefined) throw new Error(`${flag} must name ${bare}`);
  const seconds = Number(flags.evictionMaxPodGracePeriod);
  if (!Number.isInteger(seconds)) throw new Error('--eviction-max-pod-grace-period must be a number of seconds');
  return {
    thresholds,
    // The threshold of the board's memory also holds for the memory of all pods.
    graceMs: (signal) => periods.get(signal) ?? periods.get('memory.available') ?? 0,
    podGraceSecondsMax: seconds < 0 ? Infinity : seconds,
  };
}
