import t from 'tap';
import type { EndpointSlice, Service } from '../../../src/api/objects.ts';
import { endpointsOn } from '../../../src/network/load-balancer/holder-plan.ts';
import { TakeoverGate } from '../../../src/network/load-balancer/takeover-gate.ts';

const ADDRESS = '192.168.1.50';
const WEB = { address: '10.244.1.5', port: 80 };

void t.test('a board takes an address once its own endpoint listens, or after a minute', async (t) => {
  let [nowMs, isOpen] = [0, false];
  const gate = new TakeoverGate({ monotonicMs: () => nowMs }, async () => (isOpen ? 'answers' : 'refuses'));
  const wanted = new Map([
    [ADDRESS, [WEB]],
    ['192.168.1.51', []],
  ]);
  t.same(await gate.notYet(wanted), [ADDRESS]);
  t.ok(gate.isWaiting);
  isOpen = true;
  t.same(await gate.notYet(wanted), []);
  t.notOk(gate.isWaiting);

  [nowMs, isOpen] = [100_000, false];
  t.same(await gate.notYet(wanted), [ADDRESS], 'each takeover has a minute of its own');
  nowMs += 59_000;
  t.same(await gate.notYet(wanted), [ADDRESS]);
  nowMs += 1_000;
  t.same(await gate.notYet(wanted), []);
});

void t.test('only the ready TCP endpoints of Local Services on this board are asked', async (t) => {
  const slice: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ port: 80 }, { port: 53, protocol: 'UDP' }],
    endpoints: [
      { addresses: [WEB.address], nodeName: 'a' },
      { addresses: ['10.244.1.6'], nodeName: 'a', conditions: { ready: false } },
      { addresses: ['10.244.2.5'], nodeName: 'b' },
    ],
  };
  const on = (externalTrafficPolicy: string) => {
    const services = [{ metadata: { name: 'web' }, spec: { externalTrafficPolicy } }] as Service[];
    return endpointsOn('a', { address: ADDRESS, boards: ['a', 'b'], services }, () => [slice]);
  };
  t.same(on('Local'), [WEB]);
  t.same(on('Cluster'), []);
});
