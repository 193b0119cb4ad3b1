import * as dns from 'dns-packet';
import t from 'tap';
import { Answerer } from '../../../src/network/dns/answerer.ts';
import { ClusterZone } from '../../../src/network/dns/cluster-zone.ts';
import { Upstream } from '../../../src/network/dns/upstream.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { Empty } from '../../empty.ts';

const NAME = 'hello.default.svc.cluster.local';
const { signal } = new AbortController();

/** What a client that asks at the start gets, when the zone is filled before the end of the wait, or not. */
async function askAtStart(isFilled: boolean): Promise<dns.DecodedPacket> {
  const zone = new ClusterZone({
    domain: 'cluster.local',
    ownCidrs: [],
    dnsService: { namespace: 'kube-system', name: 'kube-dns' },
  });
  const upstream = new Upstream({ resolvers: async () => [], clock: createFakeClock() });
  const started = Promise.withResolvers<void>();
  let isReady = false;
  const answerer = new Answerer({ zone, upstream, isReady: () => isReady, started: started.promise });
  const query = dns.encode({ type: 'query', id: 1, questions: [{ type: 'A', name: NAME }] });
  const answer = answerer.answer(query, false, signal);
  const record = { clusterIps: ['10.96.0.20'], isHeadless: false, ports: [], endpoints: [] };
  if (isFilled) zone.set('default', 'hello', { namespace: 'default', name: 'hello', ...record });
  isReady = isFilled;
  started.resolve();
  return dns.decode((await answer) ?? Buffer.alloc(0));
}

// Most resolver libraries pass a failure on at once, but would have waited for 5 s.
void t.test('Answerer.answer() waits for the zone after a start, and then says what is true', async (t) => {
  t.match((await askAtStart(true)).answers, [{ data: '10.96.0.20' }]);
  t.match(await askAtStart(false), { rcode: 'SERVFAIL', answers: Empty }, 'the API is away');
});
