/** Something that lasts: settles when aborted and everything is given back. */
export interface Runnable {
  run(signal: AbortSignal): Promise<void>;
}

/**
 * How long the parts have to give back what they hold once one of them has failed or ended. If one hangs, the process must end
 * all the same: it would do half of its work, and nobody would start it again.
 */
const GIVE_BACK_MS = 20_000;

/**
 * Runs the parts together; the first one to fail or end stops them all. A part that passes the abort on has not failed.
 *
 * @throws AggregateError of what failed
 */
export async function runTogether(parts: readonly Runnable[], signal: AbortSignal): Promise<void> {
  const stop = new AbortController();
  const both = AbortSignal.any([signal, stop.signal]);
  const failures: unknown[] = [];
  const run = async (part: Runnable): Promise<void> => {
    try {
      await part.run(both);
    } catch (reason) {
      if (!isAbort(reason, both)) failures.push(reason);
    } finally {
      stop.abort();
    }
  };
  const late = Promise.withResolvers<void>();
  let timer: NodeJS.Timeout | undefined;
  stop.signal.addEventListener('abort', () => {
    if (!signal.aborted) timer = setTimeout(late.resolve, GIVE_BACK_MS);
  });
  await Promise.race([Promise.all(parts.map(run)), late.promise]);
  clearTimeout(timer);
  if (failures.length > 0) throw new AggregateError(failures, 'A part failed');
}

/** Whether this is how the signal's abort came out of what was waiting: its reason, or one of Node's errors about it. */
function isAbort(reason: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted) return false;
  return reason === signal.reason || (reason instanceof Error && reason.cause === signal.reason);
}
