const UNIT_MS: Record<string, number> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 0.001, n: 0.000001 };

/** Node's timers hold 32 bits: one that is longer would end after a millisecond. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/**
 * Milliseconds of a `grpc-timeout` header such as `250m`, at most what a timer can hold; undefined when absent or malformed
 * (gRPC over HTTP/2).
 */
export function parseGrpcTimeoutMs(value: unknown): number | undefined {
  if (typeof value !== 'string') return undefined;
  const match = /^(\d{1,8})([HMSmun])$/.exec(value);
  if (match === null) return undefined;
  return Math.min(TIMER_MAX_MS, Number(match[1]) * (UNIT_MS[match[2] ?? 'm'] ?? 1));
}

/** A `grpc-timeout` header of at most eight digits. */
export function formatGrpcTimeout(timeoutMs: number): string {
  const ms = Math.max(1, Math.ceil(timeoutMs));
  return ms < 100_000_000 ? `${ms}m` : `${Math.min(99_999_999, Math.ceil(ms / 1000))}S`;
}
