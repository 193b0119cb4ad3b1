const PATIENCE_MS = 30_000;

/**
 * Runs a call that an abort cancels only after 30 s, because its server would go on with it unseen. The caller learns of the abort
 * when the call has ended.
 */
export async function finishing<T>(signal: AbortSignal, call: (late: AbortSignal) => Promise<T>): Promise<T> {
  signal.throwIfAborted();
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const onAbort = (): void => {
    timer = setTimeout(() => late.abort(signal.reason), PATIENCE_MS);
  };
  signal.addEventListener('abort', onAbort);
  return call(late.signal).finally(() => {
    signal.removeEventListener('abort', onAbort);
    clearTimeout(timer);
    signal.throwIfAborted();
  });
}
