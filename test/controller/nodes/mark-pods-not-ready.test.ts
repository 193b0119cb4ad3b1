import t from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { isPodReady } from '../../../src/api/pod-facts.ts';
import { notFound } from '../../../src/api/status.ts';
import { createInformerSet } from '../../../src/client/informer-set.ts';
import { pods } from '../../../src/client/resources.ts';
import type { ControllerContext } from '../../../src/controller/controller.ts';
import { markPodsNotReady } from '../../../src/controller/nodes/mark-pods-not-ready.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';

const WRITE_MS = 20;

void t.test(
  'markPodsNotReady() takes a hundred pods out in the time of a few, and minds none that is gone',
  async (t) => {
    const clock = createFakeClock();
    const client = createFakeApiClient();
    const { signal } = new AbortController();
    const recorder = { record: () => undefined, run: async () => undefined };
    const context: ControllerContext = {
      client,
      reader: client,
      clock,
      log: silentLog,
      informers: createInformerSet(client, { clock, log: silentLog }),
      recorder: () => recorder,
    };
    client.seed<Pod>(
      pods,
      ...Array.from({ length: 100 }, (_, index): Pod => ({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { namespace: 'default', name: `p${index}` },
        spec: { containers: [{ name: 'a', image: 'a' }] },
        status: { conditions: [{ type: 'Ready', status: index === 0 ? 'False' : 'True' }] },
      })),
    );
    const { items } = await client.list(pods);
    client.onCall = async ({ name }) => {
      await clock.sleepMs(WRITE_MS, signal);
      if (name === 'p1') throw notFound('pods', 'p1');
    };
    const before = client.calls.length;
    const marking = markPodsNotReady(context, items, signal);
    await clock.advance(15 * WRITE_MS);
    await marking;
    client.onCall = () => undefined;
    t.equal(client.calls.length - before, 99, 'one that was not ready is left as it is');
    t.same(
      (await client.list(pods)).items.filter(isPodReady).map(({ metadata }) => metadata?.name),
      ['p1'],
    );
  },
);
