import { type Runnable, runTogether } from './run-together.ts';

/**
 * As runTogether(), but an abort reaches the first part alone: the others go on until it has ended, so that it can use them
 * for its last work.
 */
export async function runFirstToEnd(first: Runnable, others: readonly Runnable[], signal: AbortSignal): Promise<void> {
  const ended = new AbortController();
  const run = async (stop: AbortSignal): Promise<void> =>
    first.run(AbortSignal.any([signal, stop])).finally(() => {
      if (signal.aborted) ended.abort(signal.reason);
    });
  await runTogether([{ run }, ...others], ended.signal);
}
