import t from 'tap';
import { addressAssigned } from '../../../src/api/load-balancer.ts';
import type { Node, Service } from '../../../src/api/objects.ts';
import { AnnouncedNames } from '../../../src/network/dns/announced-names.ts';
import { HomeNames } from '../../../src/network/dns/home-names.ts';
import { fixedInformer } from '../../fake/fixed-informer.ts';

const home = new HomeNames({
  dnsRecords: 'nas.home 192.168.1.5 192.168.1.6 # two ports\n\nbroken nowhere\n',
  dnsForwarders: 'fritz.box 192.168.178.1\nguests.fritz.box 192.168.179.1',
});

void t.test("HomeNames.lookup() knows the home's own names, and says so when they have no such record", (t) => {
  t.same(
    home.lookup('NAS.home', 'A')?.map(({ data }) => data),
    ['192.168.1.5', '192.168.1.6'],
  );
  t.same(home.lookup('nas.home', 'AAAA'), []);
  t.equal(home.lookup('broken', 'A'), undefined);
  t.equal(home.lookup('example.com', 'A'), undefined);
  t.end();
});

void t.test('HomeNames.forwarders() goes by the longest domain', (t) => {
  t.same(home.forwarders('phone.guests.fritz.box'), ['192.168.179.1']);
  t.same(home.forwarders('fritz.box'), ['192.168.178.1']);
  t.equal(home.forwarders('notfritz.box'), undefined);
  t.end();
});

void t.test("HomeNames.lookup() gives pods the names that boards announce, after the owner's own", (t) => {
  const service: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      namespace: 'home',
      name: 'web',
      annotations: { 'bramble/local-names': 'photos.local,nas.local,w2.local' },
    },
    spec: { type: 'LoadBalancer' },
    status: {
      loadBalancer: { ingress: [{ ip: '192.168.1.200' }] },
      conditions: [addressAssigned('192.168.1.200', '')],
    },
  };
  const board: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w2' } };
  const names = new HomeNames(
    { dnsRecords: 'nas.local 192.168.1.5' },
    new AnnouncedNames(fixedInformer([service]).lister, fixedInformer([board]).lister),
  );
  const found = ['Photos.local', 'nas.local', 'w2.local'].map((name) => names.lookup(name, 'A')?.[0]?.data);
  t.same(found, ['192.168.1.200', '192.168.1.5', undefined]);
  t.end();
});
