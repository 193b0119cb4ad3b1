import t from 'tap';
import { parseYaml } from '../../../src/api/yaml.ts';
import { connectionFiles, netplanFile } from '../../../src/shelf/card/card-network.ts';

const wifi = { name: 'home', password: 'ab'.repeat(32), country: 'NO' };
const board = { address: '192.168.4.51', network: '192.168.4.0/22' };

void t.test('a card takes the address that is written down for its board', (t) => {
  const eth0 = {
    dhcp4: false,
    optional: true,
    addresses: ['192.168.4.51/22'],
    routes: [{ to: 'default', via: '192.168.4.1' }],
    nameservers: { addresses: ['192.168.4.1'] },
  };
  const routed = { ...board, router: '192.168.4.1' };
  t.same(parseYaml(netplanFile(routed)), { network: { version: 2, ethernets: { eth0 } } });
  t.same(connectionFiles(routed), {
    'cable.nmconnection':
      '[connection]\nid=cable\ntype=ethernet\ninterface-name=eth0\n[ipv4]\nmethod=manual\naddress1=192.168.4.51/22,192.168.4.1\ndns=192.168.4.1;\n',
    'wifi.nmconnection': '',
  });
  t.end();
});

void t.test('with Wi-Fi the radio has it, unless the board names its cable; without a router DHCP stays on', (t) => {
  const holders = (files: Readonly<Record<string, string>>): string[] =>
    Object.keys(files).filter((name) => files[name]?.includes('method=auto\naddress1=192.168.4.51/22\n'));
  t.same(holders(connectionFiles({ ...board, wifi })), ['wifi.nmconnection']);
  t.same(holders(connectionFiles({ ...board, wifi, interface: 'eth0' })), ['cable.nmconnection']);
  t.same(holders(connectionFiles({ wifi })), []);
  const wlan0 = {
    dhcp4: true,
    optional: true,
    addresses: ['192.168.4.51/22'],
    'regulatory-domain': 'NO',
    'access-points': { home: { password: wifi.password } },
  };
  t.same(parseYaml(netplanFile({ ...board, wifi })), {
    network: { version: 2, ethernets: { eth0: { dhcp4: true, optional: true } }, wifis: { wlan0 } },
  });
  t.end();
});
