import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { NETWORK_STATUS, NETWORKS } from '../../../src/api/network-attachment.ts';
import type { Pod } from '../../../src/api/objects.ts';
import { notFound } from '../../../src/api/status.ts';
import { createInformer } from '../../../src/client/informer.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { cniConfig } from '../../../src/network/cni-config.ts';
import { type HomeLinkOptions, HomeLinks } from '../../../src/network/home-link/home-links.ts';
import { LinkKeeper } from '../../../src/network/home-link/link-keeper.ts';
import { planLink } from '../../../src/network/home-link/link-plan.ts';
import { readLinkRequests } from '../../../src/network/home-link/link-request.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { eventually, HomeNetwork, LACKS_CNI } from '../../fake/home-network.ts';
import type { NetworkNamespace } from '../../fake/network-namespace.ts';

const { signal } = new AbortController();
const FIXED = { type: 'macvlan', ipam: { type: 'static', addresses: [{ address: '192.168.7.30/24' }] } };
t.setTimeout(240_000);

function plan(config: unknown, annotation = 'home'): ReturnType<typeof planLink> {
  const place = { pod: 'iot/hass-0', uplink: 'end0', isReserved: (address: string) => address === '192.168.7.1' };
  return planLink(JSON.stringify(config), readLinkRequests(annotation, 'iot')[0]!, place);
}

void t.test('both forms of the annotation are read, and a wrong one says why', (t) => {
  const short = readLinkRequests(' home, net/guests@lan0 ', 'iot');
  t.same(
    short.map(({ namespace, name, device }) => `${namespace} ${name} ${device}`),
    ['iot home net1', 'net guests lan0'],
  );
  for (const [annotation, why] of [
    ['[', /not JSON/],
    ['{"name":"home"}', /must be a list/],
    ['a/b/c', /"name"/],
    ['[{"name":"../secrets/x"}]', /"name"/],
    ['[{"name":"a","namespace":".."}]', /"namespace"/],
    ['home@eth0', /"interface"/],
    ['a@x,b@x', /one name/],
    ['a,b,c,d,e', /at most/],
    ['[{"name":"a","ips":["192.168.7.30"]}]', /"ips"/],
    ['[{"name":"a","mac":"01:00:5e:00:00:fb"}]', /unicast/],
  ] as const)
    t.throws(() => readLinkRequests(annotation, 'iot'), why, annotation);
  t.end();
});

void t.test("nothing of a definition's text reaches a plugin but checked values", (t) => {
  const ipam = { type: 'dhcp', daemonSocketPath: '/tmp/mine', dataDir: '/etc' };
  const tuning = { type: 'tuning', dataDir: '/etc', sysctl: { 'net.ipv6.conf.IFNAME.accept_ra': '2' } };
  const { mac, ...rest } = plan({ name: '../x', plugins: [{ type: 'macvlan', ipam }, tuning, { type: 'sbr' }] });
  t.match(mac, /^0e(:[\da-f]{2}){5}$/);
  t.same(rest, {
    network: 'iot/home',
    device: 'net1',
    master: 'end0',
    mode: 'bridge',
    ipam: { type: 'dhcp' },
    routers: [],
    sysctls: ['net.ipv6.conf.net1.accept_ra=2'],
    isRoutedBySource: true,
  });
  for (const [config, why] of [
    [{ type: 'host-device', device: 'end0' }, /must be macvlan/],
    [{ type: '../../bin/sh' }, /must be macvlan/],
    [{ plugins: [FIXED, { type: 'portmap' }] }, /tuning or sbr/],
    [{ plugins: [] }, /must be macvlan/],
    [{ ...FIXED, ipam: { type: 'host-local' } }, /static or dhcp/],
    [{ ...FIXED, ipam: { type: 'static' } }, /no address/],
    [{ ...FIXED, mode: 'passthru' }, /"mode"/],
    [{ ...FIXED, master: 'cni0' }, /"master"/],
    [{ plugins: [FIXED, { type: 'tuning', sysctl: { 'net.core.somaxconn': '1' } }] }, /"sysctl"/],
  ] as const)
    t.throws(() => plan(config), why, JSON.stringify(config));
  t.throws(() => plan(FIXED, '[{"name":"a","ips":["192.168.7.1/24"]}]'), /address of the cluster/);
  t.end();
});

void t.test('pods on the link of a real dnsmasq', { skip: LACKS_CNI, timeout: 240_000 }, async (t) => {
  const home = new HomeNetwork();
  t.teardown(() => home.close());
  const [a, b, router] = [home.machine('a', 1), home.machine('b', 2), home.machine('router', 254)];
  const [leases, socket] = [join(home.folder, 'leases'), join(home.folder, 'dhcp.sock')];
  const flags = '-k -C /dev/null -p 0 -u root --pid-file --no-ping -i eth0 --dhcp-range=192.168.7.100,192.168.7.199';
  home.start(router, ['dnsmasq', ...flags.split(' '), `--dhcp-leasefile=${leases}`]);
  let daemon = home.start(a, ['/usr/lib/cni/dhcp', 'daemon', '-socketpath', socket]);
  await eventually('dnsmasq and the daemon', () => existsSync(socket) && existsSync(leases));
  const client = createFakeApiClient();
  const definitions: Record<string, object> = {
    leased: { type: 'macvlan', ipam: { type: 'dhcp' } },
    fixed: { plugins: [FIXED, { type: 'sbr' }] },
  };
  let isApiAway = false;
  client.onRequest = (_, path) => {
    const config = definitions[path.split('/').at(-1) ?? ''];
    if (isApiAway) throw new Error('connection refused');
    if (config === undefined) throw notFound('network-attachment-definitions', path);
    return { spec: { config: JSON.stringify(config) } };
  };
  const events: string[] = [];
  const sandboxes = new Map<string, { id: string; state: 'ready' | 'notready' }>();
  const optionsOf = (board: NetworkNamespace): HomeLinkOptions => ({
    namespaces: ['iot'],
    client,
    nodes: createInformer(client, nodes).lister,
    runtime: {
      listSandboxes: async (_, uid) => [sandboxes.get(uid) ?? []].flat(),
      sandboxNetwork: async (id) => `/var/run/netns/${id}`,
    },
    uplink: 'eth0',
    nodeAddress: board === a ? '192.168.7.1' : '192.168.7.2',
    clusterRanges: ['10.244.0.0/16', '10.96.0.0/12'],
    folder: join(home.folder, `links-${board.name}`),
    recorder: { record: (_about, _type, _reason, message) => void events.push(message) },
    clock: systemClock,
    log: silentLog,
    dhcp: { socket, ensure: async () => String(daemon.pid) },
    commandPrefix: board.prefix,
  });
  const podOf = (uid: string, name: string, networks: string, namespace = 'iot'): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, uid, annotations: { [NETWORKS]: networks } },
  });
  let made = 0;
  const start = async (links: HomeLinks, board: NetworkNamespace, pod: Pod): Promise<NetworkNamespace> => {
    const path = join(home.folder, 'conflist');
    writeFileSync(path, JSON.stringify(cniConfig({ podCidrs: ['10.244.1.0/24'], mtu: 1500, hasIptables: false })));
    const inside = home.pod(`pod${(made += 1)}`, board, path);
    sandboxes.set(pod.metadata?.uid ?? '', { id: inside.name, state: 'ready' });
    await links.attach(pod, { id: inside.name, addresses: [addressOf(inside, 'eth0')] }, signal);
    return inside;
  };
  const [onA, onB] = [new HomeLinks(optionsOf(a)), new HomeLinks(optionsOf(b))];

  const nowhere = { id: 'none', addresses: [] };
  await t.rejects(onA.attach(podOf('u0', 'spy', 'iot/leased', 'guests'), nowhere, signal), /add guests to the setting/);
  await t.rejects(
    onA.attach(podOf('u0', 'typo', 'lease'), nowhere, signal),
    /no NetworkAttachmentDefinition iot\/lease/,
  );
  await new HomeLinks({ ...optionsOf(a), namespaces: [] }).attach(podOf('u0', 'old', 'leased'), nowhere, signal);
  t.equal(events.length, 3, 'each is an Event, and without the setting a pod still starts');

  client.seed(pods, podOf('u1', 'hass-0', 'leased'));
  const first = await start(onA, a, podOf('u1', 'hass-0', 'leased'));
  const [address, mac] = [addressOf(first, 'net1'), first.run('cat /sys/class/net/net1/address').trim()];
  t.match(readFileSync(leases, 'utf8'), `${mac} ${address} `);
  t.same(JSON.parse((await client.get(pods, 'iot', 'hass-0')).metadata?.annotations?.[NETWORK_STATUS] ?? ''), [
    { name: 'bramble', interface: 'eth0', ips: ['10.244.1.2'], default: true, dns: {} },
    { name: 'iot/leased', interface: 'net1', ips: [address], mac, dns: {} },
  ]);
  const ways = ['192.168.7.254', '192.168.7.254 from 10.244.1.2', '192.168.7.1', '10.96.0.10', '198.51.100.1'];
  t.same(
    ways.map((to) => /dev (\S+)/.exec(first.run(`ip route get ${to}`))?.[1]),
    ['net1', 'eth0', 'eth0', 'eth0', 'eth0'],
    'only the home is behind the link',
  );
  t.equal(first.run('sysctl -n net.ipv6.conf.net1.accept_ra_rt_info_max_plen').trim(), '64');
  const listener = `const s = require('dgram').createSocket('udp4').on('message', (m) => console.log(String(m)));
    s.bind(5353, () => { s.addMembership('224.0.0.251', '${address}'); console.log('ready'); })`;
  const heard = home.start(first, [process.execPath, '-e', listener]);
  await once(heard.stdout!, 'data');
  const hearing = once(heard.stdout!, 'data');
  router.run('ip route add 224.0.0.0/4 dev eth0');
  execFileSync('ip', [...router.prefix.slice(1), 'bash', '-c', 'printf lamp >/dev/udp/224.0.0.251/5353']);
  t.equal(String(await hearing), 'lamp\n', "the home's multicast is heard");

  await onA.release(first.name, signal);
  t.notMatch(first.run('ip link'), 'net1');
  await eventually('the lease is given back', () => !readFileSync(leases, 'utf8').includes(mac));
  const moved = await start(onB, b, podOf('u2', 'hass-0', 'leased'));
  t.equal(addressOf(moved, 'net1'), address, 'on another board it has the same address');

  daemon.kill('SIGKILL');
  await once(daemon, 'exit');
  rmSync(socket);
  daemon = home.start(a, ['/usr/lib/cni/dhcp', 'daemon', '-socketpath', socket]);
  await eventually('the daemon', () => existsSync(socket));
  const index = moved.run('cat /sys/class/net/net1/ifindex');
  const afterCrash = await LinkKeeper.open(optionsOf(b));
  await afterCrash.repairAll(signal);
  t.not(moved.run('cat /sys/class/net/net1/ifindex'), index, 'a daemon that has lost its leases is asked again');
  t.equal(addressOf(moved, 'net1'), address);
  sandboxes.delete('u2');
  await afterCrash.repairAll(signal);
  await eventually(
    'the lease of a pod that ended unseen is given back',
    () => !readFileSync(leases, 'utf8').includes(mac),
  );
  t.same(readdirSync(optionsOf(b).folder), []);

  const fixed = podOf('u3', 'matter', '[{"name":"fixed","mac":"02:00:00:00:00:30"}]');
  (await start(onA, a, fixed)).delete();
  isApiAway = true;
  const rebooted = await start(new HomeLinks(optionsOf(a)), a, fixed);
  t.equal(
    await home.ask(router, '192.168.7.30'),
    'refused',
    'after a pulled plug it is on the link again without the API',
  );
  t.match(router.run('ip neighbour show 192.168.7.30'), '02:00:00:00:00:30');
  await (await LinkKeeper.open({ ...optionsOf(a), namespaces: ['other'] })).repairAll(signal);
  t.notMatch(rebooted.run('ip link'), 'net1', 'a namespace that is no longer named loses its links');
});

function addressOf(pod: NetworkNamespace, device: string): string {
  return /inet ([\d.]+)/.exec(pod.run(`ip address show ${device}`))?.[1] ?? '';
}
