/** `8 s`, `3 min`, `5 h`, `2 days` */
export function spanText(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 90) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} days`;
}

/** The time since then, as `spanText` says it. */
export function ago(thenMs: number, nowMs: number): string {
  return spanText(nowMs - thenMs);
}
