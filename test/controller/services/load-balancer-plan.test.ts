import t from 'tap';
import { addressAssigned } from '../../../src/api/load-balancer.ts';
import type { Service } from '../../../src/api/objects.ts';
import { parsePool } from '../../../src/api/address-pool.ts';
import { isOurs, planAddress, wishOf, type AddressPlan } from '../../../src/controller/services/load-balancer-plan.ts';

interface Wish {
  readonly port?: number;
  readonly protocol?: 'TCP' | 'UDP';
  readonly annotations?: Record<string, string>;
  readonly spec?: Service['spec'];
  readonly ip?: string;
}

function service(name: string, { port = 80, protocol = 'TCP', annotations = {}, spec, ip }: Wish = {}): Service {
  const status =
    ip === undefined
      ? { loadBalancer: {} }
      : {
          loadBalancer: { ingress: [{ ip }] },
          conditions: [addressAssigned(ip, '')],
        };
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'home', name, annotations },
    spec: { type: 'LoadBalancer', ports: [{ port, protocol }], selector: { app: name }, ...spec },
    status,
  };
}

const plan = (one: Service, others: readonly Service[] = [], pool = '10.0.0.1-10.0.0.3'): AddressPlan =>
  planAddress(one, {
    pool: parsePool(pool),
    services: [one, ...others],
    reserved: new Map([['10.0.0.2', 'the address of board w1']]),
  });
const addresses = (result: AddressPlan): readonly string[] => ('addresses' in result ? result.addresses : []);
const reason = (result: AddressPlan): string => ('reason' in result ? result.reason : '');
const shared = (key: string): Record<string, string> => ({ 'metallb.io/allow-shared-ip': key });

void t.test('isOurs() leaves Services of another class to others', (t) => {
  t.equal(isOurs(service('web')), true);
  t.equal(isOurs(service('web', { spec: { type: 'LoadBalancer', loadBalancerClass: 'bramble/load-balancer' } })), true);
  t.equal(isOurs(service('web', { spec: { type: 'LoadBalancer', loadBalancerClass: 'example.com/other' } })), false);
  t.equal(isOurs(service('web', { spec: { type: 'NodePort' } })), false);
  t.end();
});

void t.test('wishOf() reads an address however people write it', (t) => {
  for (const name of [
    'metallb.io/loadBalancerIPs',
    'metallb.universe.tf/loadBalancerIPs',
    'kube-vip.io/loadbalancerIPs',
  ])
    t.equal(wishOf(service('web', { annotations: { [name]: 'fd00::5, 10.0.0.9' } })).address, '10.0.0.9', name);
  const spec = { type: 'LoadBalancer', loadBalancerIP: '10.0.0.8' } as const;
  t.equal(wishOf(service('web', { spec })).address, '10.0.0.8');
  t.equal(wishOf(service('web')).address, undefined);
  t.end();
});

void t.test('planAddress() keeps what a Service has, and else gives what nobody has', (t) => {
  t.same(addresses(plan(service('web', { ip: '10.0.0.3' })))[0], '10.0.0.3');
  t.same(addresses(plan(service('web'), [service('dns', { ip: '10.0.0.1' })])), ['10.0.0.3']);
  const full = [service('a', { ip: '10.0.0.1' }), service('b', { ip: '10.0.0.3' })];
  t.equal(reason(plan(service('web'), full)), 'AddressPoolUsedUp');
  t.equal(reason(plan(service('web'), [], '')), 'NoAddressPool');
  t.same(addresses(plan(service('web', { ip: '10.0.0.3' }), [], '10.0.0.1')), ['10.0.0.1'], 'the pool has changed');
  t.end();
});

void t.test('planAddress() gives an address asked for, from outside the pool too, unless it is taken', (t) => {
  const wish = (address: string): Service =>
    service('web', { annotations: { 'kube-vip.io/loadbalancerIPs': address } });
  t.same(addresses(plan(wish('10.9.9.9'), [], '')), ['10.9.9.9']);
  t.equal(reason(plan(wish('10.0.0.2'))), 'AddressNotUsable');
  t.equal(reason(plan(wish('0.0.0.0'))), 'AddressNotUsable');
  t.equal(reason(plan(wish('10.0.0.1'), [service('dns', { ip: '10.0.0.1', port: 53 })])), 'AddressInUse');
  t.end();
});

void t.test('planAddress() lets Services share an address that agree on it and differ in their ports', (t) => {
  const udp = service('dns-udp', { port: 53, protocol: 'UDP', annotations: shared('dns'), ip: '10.0.0.1' });
  const tcp = service('dns-tcp', { port: 53, annotations: shared('dns') });
  t.equal(addresses(plan(tcp, [udp]))[0], '10.0.0.1');
  const again = service('dns-again', { port: 53, protocol: 'UDP', annotations: shared('dns') });
  t.same(addresses(plan(again, [udp])), ['10.0.0.3'], 'the same port');
  const local = service('dns-tcp', {
    port: 53,
    annotations: shared('dns'),
    spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports: [{ port: 53 }], selector: { app: 'x' } },
  });
  t.same(addresses(plan(local, [udp])), ['10.0.0.3'], 'no board need have pods of both');
  t.end();
});
