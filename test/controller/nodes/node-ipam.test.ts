import t from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import { validateNodeUpdate } from '../../../src/api/validation/node.ts';
import { nodes } from '../../../src/client/resources.ts';
import { createNodeIpamController, firstFreeCidr } from '../../../src/controller/nodes/node-ipam.ts';
import { startCluster } from '../cluster.ts';

void t.test('firstFreeCidr() gives the first network that nobody has, and none when all are given', (t) => {
  t.equal(firstFreeCidr('10.244.0.0/16', []), '10.244.0.0/24');
  t.equal(firstFreeCidr('10.244.0.0/16', ['10.244.0.0/24', '10.244.1.0/24', '10.244.3.0/24']), '10.244.2.0/24');
  t.equal(firstFreeCidr('10.244.0.0/23', ['10.244.0.0/24', '10.244.1.0/24']), undefined);
  t.end();
});

void t.test("a Node's IPv6 network comes, changes and goes with the prefix, and the API lets it", async (t) => {
  const node = (...podCIDRs: string[]): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'n' },
    spec: { podCIDR: podCIDRs[0] ?? '', podCIDRs },
  });
  for (const [prefix, before, after] of [
    ['fd3c::/48', [], ['fd3c:0:0:f403::/64']],
    ['fd4d::/48', ['fd3c:0:0:f403::/64'], ['fd4d:0:0:f403::/64']],
    [undefined, ['fd3c:0:0:f403::/64'], []],
    [undefined, ['fd3c:0:0:7::/64'], ['fd3c:0:0:7::/64']],
  ] as const) {
    const cluster = startCluster(t, [createNodeIpamController('10.244.0.0/16', prefix)]);
    const old = await cluster.client.create(nodes, node('10.244.3.0/24', ...before));
    await cluster.settle();
    const now = await cluster.client.get(nodes, '', 'n');
    t.same(now.spec?.podCIDRs, ['10.244.3.0/24', ...after]);
    t.same(validateNodeUpdate(now, old), []);
  }
  t.equal(validateNodeUpdate(node('10.244.3.0/24', 'fd3c:0:0:7::/64'), node('10.244.3.0/24')).length, 1);
});
