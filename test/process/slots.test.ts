import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { Slots } from '../../src/process/slots.ts';

const never = new AbortController().signal;

void t.test('Slots runs two at once, in order; a job that fails or gives up frees its slot', async (t) => {
  const slots = new Slots(2, 60_000);
  const running = new Map<string, PromiseWithResolvers<void>>();
  const job = async (name: string, signal = never): Promise<unknown> =>
    slots
      .run(async () => running.set(name, Promise.withResolvers()).get(name)?.promise, signal)
      .catch((error: unknown) => error);
  const impatient = new AbortController();
  const jobs = [job('a'), job('b'), job('gives up', impatient.signal), job('c'), job('d')];
  await turn();
  t.same([...running.keys()], ['a', 'b']);
  impatient.abort('gave up');
  running.get('a')?.reject('failed');
  await turn();
  t.same([...running.keys()], ['a', 'b', 'c']);
  running.get('c')?.resolve();
  await turn();
  t.same([...running.keys()], ['a', 'b', 'c', 'd']);
  for (const { resolve } of running.values()) resolve();
  t.same(await Promise.all(jobs), ['failed', undefined, 'gave up', undefined, undefined]);
});

void t.test('a job that hangs loses its slot', async (t) => {
  const slots = new Slots(1, 1);
  void slots.run(async () => new Promise(() => undefined), never);
  t.equal(await slots.run(async () => 'ran', never), 'ran');
});
