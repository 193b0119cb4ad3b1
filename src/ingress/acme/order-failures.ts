import type { Secret } from '../../api/objects.ts';
import { textHash } from '../../api/text-hash.ts';
import { backoffMs } from '../../process/backoff.ts';
import type { AcmeSettings } from './acme-settings.ts';
import type { WantedCertificate } from './certificate-plan.ts';

/** The last failed order of one certificate. All control boards share one account, and so one count. */
export interface Failure {
  /** Stands for the hosts and settings of the order: with others, the failure is void. */
  readonly wish: string;
  readonly count: number;
  readonly atMs: number;
  readonly untilMs: number;
  readonly why: string;
}

/** Failures by `namespace/name` of the certificate's Secret. */
export type Failures = Readonly<Record<string, Failure>>;

/** The annotation of the account's Secret that keeps the failures, as JSON. */
export const FAILURES = 'bramble/order-failures';

/** After 1, 4, 16 minutes and so on: Let's Encrypt takes five failures an hour for each host. */
const RETRY_MS_MIN = 60_000;
const RETRY_MS_MAX = 12 * 3_600_000;
/** Let's Encrypt's longest limit is for a week. */
const TOLD_MS_MAX = 7 * 86_400_000;
const WHY_LENGTH_MAX = 500;

/** The failures that the account's Secret records; none when the annotation is missing or broken. */
export function failuresIn(account: Secret | undefined): Failures {
  try {
    return { ...(JSON.parse(account?.metadata?.annotations?.[FAILURES] ?? '{}') as Failures) };
  } catch {
    return {};
  }
}

export function wishOf({ hosts }: WantedCertificate, settings: AcmeSettings | undefined): string {
  return textHash(JSON.stringify([hosts.toSorted(), settings])).toString(36);
}

/** Whether the pause after the failure still lasts. One from the future was written by a wrong clock. */
export function isResting(failure: Failure | undefined, nowMs: number): boolean {
  return failure !== undefined && nowMs < failure.untilMs && nowMs > failure.atMs - RETRY_MS_MIN;
}

/** One more failure. A rate limit is waited out as the authority says, and does not hide the cause that led to it. */
export function nextFailure(
  before: Failure | undefined,
  { wish, why, limitedMs }: { wish: string; why: string; limitedMs: number | undefined },
  nowMs: number,
): Failure {
  const count = (before?.count ?? 0) + 1;
  const pauseMs = Math.max(backoffMs(count, RETRY_MS_MIN, RETRY_MS_MAX, 4), Math.min(limitedMs ?? 0, TOLD_MS_MAX));
  const cause = limitedMs === undefined ? why : (before?.why ?? why);
  return { wish, count, atMs: nowMs, untilMs: nowMs + pauseMs, why: cause.slice(0, WHY_LENGTH_MAX) };
}
