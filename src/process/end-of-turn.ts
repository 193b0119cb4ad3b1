let pending: Promise<void> | undefined;

/**
 * Settles when the event loop has read what its sockets had, for all who ask in this turn at once. From there they go from one
 * `await` to the next side by side, and each finds the step's code in the processor's caches, which cannot hold a whole request's.
 */
export function endOfTurn(): Promise<void> {
  pending ??= new Promise((resolve) => {
    setImmediate(() => {
      pending = undefined;
      resolve();
    });
  });
  return pending;
}
