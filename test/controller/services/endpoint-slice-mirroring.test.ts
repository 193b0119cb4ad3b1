import t from 'tap';
import type { Endpoints } from '../../../src/api/objects.ts';
import { groupsOf } from '../../../src/controller/services/endpoint-slice-mirroring.ts';

function written(...subsets: NonNullable<Endpoints['subsets']>): Endpoints {
  return { apiVersion: 'v1', kind: 'Endpoints', metadata: { namespace: 'ns', name: 'nas' }, subsets };
}

void t.test('groupsOf() puts addresses by family and ports, and takes one that is ready anywhere as ready', (t) => {
  const ports = [{ name: 'nfs', port: 2049 }];
  const groups = groupsOf(
    written(
      { addresses: [{ ip: '192.168.1.5' }, { ip: 'fd00::5' }], ports },
      { notReadyAddresses: [{ ip: '192.168.1.5' }, { ip: '192.168.1.6', hostname: 'six' }], ports },
      { addresses: [{ ip: '192.168.1.5' }], ports: [{ port: 80, protocol: 'TCP' }] },
    ),
  );

  const nfs = [{ name: 'nfs', port: 2049, protocol: 'TCP' }];
  t.same(groups, [
    {
      addressType: 'IPv4',
      ports: nfs,
      endpoints: [
        { addresses: ['192.168.1.5'], conditions: { ready: true } },
        { addresses: ['192.168.1.6'], conditions: { ready: false }, hostname: 'six' },
      ],
    },
    { addressType: 'IPv6', ports: nfs, endpoints: [{ addresses: ['fd00::5'], conditions: { ready: true } }] },
    {
      addressType: 'IPv4',
      ports: [{ name: '', port: 80, protocol: 'TCP' }],
      endpoints: [{ addresses: ['192.168.1.5'], conditions: { ready: true } }],
    },
  ]);
  t.end();
});

void t.test('groupsOf() gives nothing for Endpoints without addresses', (t) => {
  t.same(groupsOf(written({ ports: [{ port: 80 }] })), []);
  t.end();
});
