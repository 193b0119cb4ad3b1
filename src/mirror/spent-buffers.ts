const SPENT_BYTES_MAX = 2 * 2 ** 20;

let spentBytes = 0;

/**
 * Counts the bytes that a socket has delivered, and frees their buffers soon. V8 alone lets some 30 MB of them gather, and malloc
 * never gives such a heap back. Needs --expose-gc, and does nothing without.
 */
export function countSpent({ length }: Buffer): void {
  spentBytes += length;
  if (spentBytes < SPENT_BYTES_MAX) return;
  spentBytes = 0;
  globalThis.gc?.({ type: 'minor', execution: 'sync' });
}
