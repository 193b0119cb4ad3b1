import { setTimeout as sleep } from 'node:timers/promises';
import { mock } from 'node:test';
import t from 'tap';
import { runTogether } from '../../src/process/run-together.ts';

const forEver = { run: async (signal: AbortSignal) => sleep(2 ** 30, undefined, { signal }) };
const untilAborted = {
  run: async (signal: AbortSignal) => {
    const { promise, reject } = Promise.withResolvers<void>();
    signal.addEventListener('abort', () => reject(signal.reason as Error));
    await promise;
  },
};

void t.test('runTogether() settles when aborted, also where parts pass the abort on', async (t) => {
  const stop = new AbortController();
  const inner = { run: async (signal: AbortSignal) => runTogether([forEver, untilAborted], signal) };
  const running = runTogether([inner, forEver, untilAborted], stop.signal);
  stop.abort();
  await t.resolves(running);
});

void t.test('runTogether() ends all parts when one ends, and throws only what failed', async (t) => {
  const once = { run: async () => undefined };
  await t.resolves(runTogether([once, forEver, untilAborted], new AbortController().signal));

  const wrong = new Error('wrong');
  const broken = { run: async () => Promise.reject(wrong) };
  const error = await runTogether([broken, forEver, untilAborted], new AbortController().signal).catch(
    (reason: unknown) => reason,
  );
  t.ok(error instanceof AggregateError);
  if (error instanceof AggregateError) t.same(error.errors, [wrong]);
});

void t.test('runTogether() does not wait for ever for a part that hangs when another has failed', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => mock.timers.reset());
  const hanging = { run: async () => new Promise<void>(() => undefined) };
  const failing = { run: async () => Promise.reject(new Error('its disk is gone')) };
  const running = runTogether([hanging, failing], new AbortController().signal);
  await new Promise((resolve) => setImmediate(resolve));
  mock.timers.tick(20_000);
  await t.rejects(running, { errors: [{ message: 'its disk is gone' }] });
});
