import type { Test } from 'tap';
import type { Pod } from '../../src/api/objects.ts';
import { coreEvents, pods } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { runScheduler } from '../../src/scheduler/run-scheduler.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { createFakeClock, settle } from '../fake/clock.ts';

/** A scheduler before an API server in memory, on a clock of the test's own. Seed first, then start. */
export function arrangeScheduler(t: Test, config?: unknown) {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const stop = new AbortController();
  const start = (): void => {
    const options = { client, clock, log: silentLog, random: () => 0, hasStatefulSets: false };
    const running = runScheduler({ ...options, ...(config === undefined ? {} : { config }) }, stop.signal);
    t.teardown(async () => {
      stop.abort();
      await running;
    });
  };
  const get = async (name: string): Promise<Pod> => client.get(pods, 'ns', name);
  const nodeOf = async (name: string): Promise<string> => (await get(name)).spec?.nodeName ?? '';
  const conditionOf = async (name: string) =>
    (await get(name)).status?.conditions?.find(({ type }) => type === 'PodScheduled');
  const eventsOf = async (name: string): Promise<string[]> => {
    const { items } = await client.list(coreEvents, { fieldSelector: `involvedObject.name=${name}` });
    return items.map(({ reason, message, count }) => `${reason} x${count}: ${message}`);
  };
  const advance = async (ms: number): Promise<void> => {
    await clock.advance(ms);
    for (let i = 0; i < 5; i += 1) await settle();
  };
  return { client, clock, start, get, nodeOf, conditionOf, eventsOf, advance };
}
