import t from 'tap';
import type { Node, Service } from '../../src/api/objects.ts';
import { guardExternalIps } from '../../src/proxy/external-ips.ts';
import { serviceRules } from '../../src/proxy/ruleset.ts';
import { fixedInformer } from '../fake/fixed-informer.ts';

function service(namespace: string, year: number, externalIPs: string[], ip?: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace, name: `web-${year}`, creationTimestamp: `${year}-01-01T00:00:00Z` },
    spec: { clusterIP: `10.96.0.${year - 2000}`, externalIPs, ports: [{ port: 80 }] },
    status: { loadBalancer: { ingress: ip === undefined ? [] : [{ ip }] } },
  };
}

void t.test("an editor's externalIPs take no address of a board, the API, a pod or another namespace", (t) => {
  const board: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'w2' },
    status: { addresses: [{ type: 'InternalIP', address: '192.168.1.22' }] },
  };
  const others = [
    '192.168.1.22',
    '192.168.1.50',
    '10.96.0.1',
    '10.244.3.4',
    '192.168.1.200',
    '192.168.1.70',
    '127.0.0.53',
  ];
  const editors = service('editor', 2026, [...others, '192.168.1.201', '192.168.1.99']);
  const all = [
    editors,
    service('home', 2027, [], '192.168.1.200'),
    service('home', 2025, ['192.168.1.70']),
    service('editor', 2024, [], '192.168.1.201'),
  ];
  const ranges = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/12', apiAddress: '192.168.1.50' };
  const { isRefused } = guardExternalIps({ ...ranges, services: fixedInformer(all), nodes: fixedInformer([board]) });
  const addressesOf = (one: Service): unknown[] =>
    serviceRules(one, [], { family: 'ip', nodeName: 'w1', podCidr: '10.244.1.0/24', isRefused }).frontends.map(
      ({ address }) => address,
    );
  t.same(addressesOf(editors), ['10.96.0.26', '192.168.1.201', '192.168.1.99']);
  t.same(
    addressesOf(service('kube-system', 2028, ['192.168.1.22'])),
    ['10.96.0.28', '192.168.1.22'],
    "an administrator's may",
  );
  t.end();
});
