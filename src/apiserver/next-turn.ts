import { setImmediate } from 'node:timers/promises';

let last: Promise<void> = Promise.resolve();

/**
 * Lets other requests run between the slices of a long job. One waiting job goes on per turn of the event loop, so that a
 * turn stays short however many long jobs there are.
 */
export async function nextTurn(): Promise<void> {
  last = last.then(async () => setImmediate());
  return last;
}
