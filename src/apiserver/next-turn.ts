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

const SLICE_MS = 20;
let sliceStartMs = 0;

/** Stands between the steps of a job that is short for most objects: waits a turn only if none has for a while. */
export async function breathe(): Promise<void> {
  if (performance.now() - sliceStartMs < SLICE_MS) return;
  await nextTurn();
  sliceStartMs = performance.now();
}
