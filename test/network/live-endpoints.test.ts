import t from 'tap';
import type { Service } from '../../src/api/objects.ts';
import { createInformerSet } from '../../src/client/informer-set.ts';
import { endpointSlices, nodes } from '../../src/client/resources.ts';
import { liveEndpoints } from '../../src/network/live-endpoints.ts';
import { PeerWatch } from '../../src/network/peer-watch.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { runTogether } from '../../src/process/run-together.ts';
import { chooseEndpoints } from '../../src/proxy/endpoint-choice.ts';
import type { ProbeResult } from '../../src/wire/tcp-probe.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';

void t.test(
  "a silent board's endpoints get no new connections within a second, unless there is no other",
  async (t) => {
    const [client, clock] = [createFakeApiClient(), createFakeClock()];
    const states: Record<string, ProbeResult> = { w1: 'answers', w2: 'answers' };
    const asked = new Set<string>();
    for (const name of ['c1', 'c2', 'w1', 'w2']) {
      const status = { addresses: [{ type: 'InternalIP', address: `192.0.2.${name[0] === 'w' ? '' : 1}${name[1]}` }] };
      client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name }, status });
    }
    client.seed(endpointSlices, {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { namespace: 'ns', name: 'web' },
      addressType: 'IPv4',
      ports: [{ port: 80 }],
      endpoints: [1, 2].map((i) => ({ addresses: [`10.244.${i}.2`], nodeName: `w${i}`, targetRef: { kind: 'Pod' } })),
    });
    const probe = async (address: string) => (asked.add(address), states[`w${address.at(-1)}`] ?? 'silent');
    const peers = new PeerWatch({ clock, log, probe });
    const informers = createInformerSet(client, { clock, log });
    const caches = { endpointSlices: informers.of(endpointSlices), nodes: informers.of(nodes) };
    const live = liveEndpoints({ ...caches, nodeName: 'c1', peers });
    let told = live.lister.list();
    live.onChange((_, now) => (told = now === undefined ? [] : [now]));
    const stop = new AbortController();
    const running = runTogether([informers, peers], stop.signal);
    t.teardown(async () => {
      stop.abort();
      await running;
    });
    const after = async (changes: Record<string, ProbeResult>): Promise<string> => {
      Object.assign(states, changes);
      await clock.advance(1000);
      const { cluster, serving } = chooseEndpoints({} as Service, { port: 80 }, told, 'ip', { nodeName: 'c1' });
      t.equal(serving.length, 2, 'connections that have begun stay');
      return cluster.map(({ address }) => address).join(' ');
    };

    t.equal(await after({}), '10.244.1.2 10.244.2.2');
    t.same([...asked].toSorted(), ['192.0.2.1', '192.0.2.2'], 'only boards with endpoints are looked at');
    t.equal(await after({ w1: 'refuses' }), '10.244.1.2 10.244.2.2', 'pods outlive their agent');
    t.equal(await after({ w1: 'silent' }), '10.244.2.2');
    t.equal(await after({ w2: 'silent' }), '10.244.1.2 10.244.2.2');
    t.equal(await after({ w1: 'answers' }), '10.244.1.2');
  },
);
