import t from 'tap';
import type { EndpointSlice, Node, Pod } from '../../src/api/objects.ts';
import { correctPod, correctSlice, makeReport, readReport } from '../../src/autonomy/pod-report.ts';

const node: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  spec: { podCIDR: '10.244.1.0/24', podCIDRs: ['10.244.1.0/24', 'fd3c:0:0:f401::/64'] },
};
const pod = (...ips: string[]): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { uid: 'u' },
  spec: { nodeName: 'w1', containers: [] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    podIP: ips[0] ?? '',
    podIPs: ips.map((ip) => ({ ip })),
  },
});
const slice: EndpointSlice = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  addressType: 'IPv6',
  endpoints: [{ addresses: ['fd3c:0:0:f401::2'], nodeName: 'w1', targetRef: { kind: 'Pod', uid: 'u' } }],
};

void t.test("without the API, a board's word corrects IPv6 addresses too, within its own network", (t) => {
  const corrected = (...ips: string[]): unknown => {
    const report = readReport(JSON.parse(JSON.stringify(makeReport([pod(...ips)], false))), node);
    const [endpoint] = correctSlice(slice, () => report, false).endpoints ?? [];
    const { status } = correctPod(pod('10.244.1.2', 'fd3c:0:0:f401::2'), () => report);
    return [endpoint?.addresses[0], endpoint?.conditions?.ready, status?.podIPs?.[1]?.ip];
  };
  t.same(corrected('10.244.1.7', 'fd3c:0:0:f401::7'), ['fd3c:0:0:f401::7', true, 'fd3c:0:0:f401::7']);
  t.same(corrected('10.244.1.7', 'fd3c:0:0:f402::7'), ['fd3c:0:0:f401::2', false, undefined], "another board's");
  t.same(corrected('10.244.1.7'), ['fd3c:0:0:f401::2', false, undefined], 'a board without IPv6');
  t.end();
});
