import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Node, Pod } from '../../src/api/objects.ts';
import { createInformer } from '../../src/client/informer.ts';
import { endpointSlices, namespaces, networkPolicies, nodes, pods, services } from '../../src/client/resources.ts';
import { createConntrack } from '../../src/host/conntrack.ts';
import { createNetLinks } from '../../src/host/net-links.ts';
import { createNft } from '../../src/host/nft.ts';
import { AddressHolder } from '../../src/network/load-balancer/address-holder.ts';
import { runPodNetwork } from '../../src/network/pod-network.ts';
import { PodPolicies } from '../../src/network/policy/pod-policies.ts';
import { systemClock } from '../../src/process/clock.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { runProxy } from '../../src/proxy/run-proxy.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { eventually, HomeNetwork, LACKS_CNI } from '../fake/home-network.ts';
import type { NetworkNamespace } from '../fake/network-namespace.ts';

/* Real packets: two boards and a laptop in a home whose own IPv6 network is fd00::/64, and a board behind a router. */
const PREFIX = 'fd3c:91a7:5e02::/48';
const [WEB, OTHER, CLIENT] = ['fd3c:91a7:5e02:f402::2', 'fd3c:91a7:5e02:f402::3', 'fd3c:91a7:5e02:f401::2'];
const [SERVICE, BALANCED] = ['fd3c:91a7:5e02:1::50', 'fd00::200'];
t.setTimeout(240_000);

void t.test('IPv6 from switching it on to switching it off', { skip: LACKS_CNI, timeout: 240_000 }, async (t) => {
  const home = new HomeNetwork();
  const client = createFakeApiClient();
  const stop = new AbortController();
  const informers = {
    nodes: createInformer(client, nodes),
    services: createInformer(client, services),
    endpointSlices: createInformer(client, endpointSlices),
  };
  const running = Object.values(informers).map(async (one) => one.run(stop.signal));
  t.teardown(async () => {
    stop.abort();
    await Promise.allSettled(running);
    home.close();
  });
  const configOf = (name: string): string => join(home.folder, `${name}.conflist`);
  /** Starts a board's network, proxy and policies; gives how to end them. */
  const agent = async (
    nodeName: string,
    where: NetworkNamespace,
    nodeAddress: string,
    ipv6Prefix?: string,
  ): Promise<() => Promise<unknown>> => {
    const own = new AbortController();
    const signal = AbortSignal.any([stop.signal, own.signal]);
    const [nft, conntrack] = [createNft(where.prefix), createConntrack(where.prefix)];
    const common = { ...informers, nodeName, clusterCidr: '10.244.0.0/16', ipv6Prefix, log };
    const ipv6 = ipv6Prefix === undefined ? undefined : { prefix: ipv6Prefix, nodeAddress };
    const parts = [
      runPodNetwork(
        { ...common, ipv6, uplink: 'eth0', commandPrefix: where.prefix, cniConfigPath: configOf(nodeName) },
        signal,
      ),
      runProxy(
        { ...common, nodeAddresses: [nodeAddress], nft, conntrack, healthAddress: null, metricsAddress: null },
        signal,
      ),
      new PodPolicies({ ...common, client, nft }).run(signal),
    ];
    running.push(...parts);
    await eventually(
      'the CNI configuration',
      () =>
        existsSync(configOf(nodeName)) &&
        readFileSync(configOf(nodeName), 'utf8').includes('::/0') === (ipv6 !== undefined),
    );
    return async () => (own.abort(), Promise.allSettled(parts));
  };
  const node = (name: string, number: number, address: string): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDR: `10.244.${number}.0/24` },
    status: { addresses: [{ type: 'InternalIP', address }] },
  });
  const [a, b, laptop] = [home.machine('a', 1), home.machine('b', 2), home.machine('laptop', 9)];
  for (const [one, last] of [
    [a, 1],
    [b, 2],
    [laptop, 9],
  ] as const)
    one.run(`ip address add fd00::${last}/64 dev eth0`);
  const far = home.namespace('far');
  laptop.run('sysctl -qw net.ipv4.ip_forward=1');
  laptop.connect({ device: 'eth1', address: '172.16.0.254/24' }, far, { device: 'eth0', address: '172.16.0.4/24' });
  far.run('ip route add default via 172.16.0.254');
  for (const one of [a, b]) one.run('ip route add default via 192.168.7.9');
  client.seed(nodes, node('a', 1, '192.168.7.1'), node('b', 2, '192.168.7.2'), node('far', 4, '172.16.0.4'));
  client.seed(services, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'home', name: 'web' },
    spec: { type: 'LoadBalancer', clusterIP: SERVICE, clusterIPs: [SERVICE], ports: [{ port: 80, nodePort: 30_080 }] },
    status: { loadBalancer: { ingress: [{ ip: BALANCED }] } },
  });
  client.seed(endpointSlices, {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'home', name: 'web', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv6',
    ports: [{ port: 8080 }],
    endpoints: [{ addresses: [WEB], nodeName: 'b' }],
  });

  const endWithout = await agent('a', a, '192.168.7.1');
  await eventually('both IPv4 tables', () => a.run('nft list tables').trim().split('\n').length === 2);
  const clean = (): string[] => [
    a.run('nft list tables ip6'),
    a.run('ip -6 route show proto 66'),
    a.run(`ip address show to ${PREFIX}`),
  ];
  t.same(clean(), ['', '', ''], 'without the setting, nothing of IPv6');
  t.equal(a.run('sysctl -n net.ipv6.conf.all.forwarding').trim(), '0');
  await endWithout();
  a.run('ip -6 route add default via fd00::9 proto ra');
  const [endWith, endOfB] = await Promise.all([
    agent('a', a, '192.168.7.1', PREFIX),
    agent('b', b, '192.168.7.2', PREFIX),
    agent('far', far, '172.16.0.4', PREFIX),
  ]);
  await eventually('routes and rules', () =>
    [a, b, far].every(
      (one) =>
        one.run('ip -6 route show proto 66').split('via').length >= 4 && one.run('nft list ruleset ip6').includes(WEB),
    ),
  );
  t.equal(a.run('sysctl -n net.ipv6.conf.eth0.accept_ra').trim(), '2', 'the board goes on hearing routers');
  const [web, other] = [home.pod('web', b, configOf('b')), home.pod('other', b, configOf('b'))];
  const [asker, farPod] = [home.pod('client', a, configOf('a')), home.pod('far-pod', far, configOf('far'))];
  await Promise.all([home.serve(web, 'web'), home.serve(laptop, 'laptop')]);

  t.equal(await home.ask(asker, WEB), `web ${CLIENT}`, 'pod to pod');
  t.equal(await home.ask(asker, '10.244.2.2'), 'web 10.244.1.2', 'and by IPv4');
  t.equal(await home.ask(farPod, WEB), 'web fd3c:91a7:5e02:f404::2', 'through the tunnel');
  t.equal(await home.ask(asker, 'fd00::9'), 'laptop fd00::1', "outwards by the board's address of the home");
  t.match(
    a.run('ip -6 route get fd3c:ffff::1'),
    'src fd00::1',
    'which the board itself uses too, however near our prefix is',
  );
  t.equal(await home.ask(asker, SERVICE, 80), `web ${CLIENT}`, 'a Service');
  t.equal(await home.ask(asker, SERVICE, 81), 'refused');
  t.match(await home.ask(far, SERVICE, 80), /^web /, 'from a board without any IPv6 of the home');
  t.match(await home.ask(web, SERVICE, 80), /^web /, 'from its own pod');
  t.match(await home.ask(other, 'fd3c:91a7:5e02::c0a8:701', 30_080), /^web /, 'a NodePort of the other board');

  const [first, second] = [a, b].map(
    (one) => new AddressHolder({ device: 'eth0', links: createNetLinks(one.prefix), clock: systemClock, log }),
  );
  const macOf = (one: NetworkNamespace): string => one.run('cat /sys/class/net/eth0/address').trim();
  const links = createNetLinks(b.prefix);
  t.equal(await links.whoHas(BALANCED, 'eth0', stop.signal), undefined, 'a free address');
  await eventually(
    "the laptop's address is found taken",
    async () => (await links.whoHas('fd00::9', 'eth0', stop.signal)) === macOf(laptop),
  );
  await first?.claim(new Map([[BALANCED, 'hold']]), stop.signal);
  t.match(await home.ask(laptop, BALANCED, 80), /^web /, 'a LoadBalancer address');
  await first?.claim(new Map([[BALANCED, 'yield']]), stop.signal);
  await second?.claim(new Map([[BALANCED, 'hold']]), stop.signal);
  await eventually(
    'the laptop is told of the move',
    () => first?.addresses.length === 0 && laptop.run(`ip neighbour show ${BALANCED}`).includes(macOf(b)),
  );
  running.push(...[first, second].map(async (one) => one?.ended()));

  const pod = (name: string, nodeName: string, ...ips: string[]): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'home', name, uid: name, labels: { app: name } },
    spec: { nodeName, containers: [] },
    status: { podIPs: ips.map((ip) => ({ ip })) },
  });
  const linkLocal = `${/fe80::[\da-f:]+/.exec(web.run('ip address show eth0'))?.[0]}%eth0`;
  t.match(await home.ask(other, linkLocal), /^web fe80/);
  client.seed(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'home' } });
  client.seed(
    pods,
    pod('web', 'b', '10.244.2.2', WEB),
    pod('other', 'b', '10.244.2.3', OTHER),
    pod('client', 'a', '10.244.1.2', CLIENT),
  );
  client.seed(networkPolicies, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: 'home', name: 'web' },
    spec: {
      podSelector: { matchLabels: { app: 'web' } },
      ingress: [
        {
          from: [{ podSelector: { matchLabels: { app: 'other' } } }, { ipBlock: { cidr: 'fd3c:91a7:5e02:f404::/64' } }],
        },
      ],
    },
  });
  await eventually('the policy', () => b.run('nft list ruleset ip6').includes('home/web"'));
  for (const one of [web, other]) one.run('ip -6 neighbour flush all');
  t.same(
    await Promise.all([
      home.ask(other, WEB),
      home.ask(farPod, WEB),
      home.ask(asker, WEB, 8080, 1),
      home.ask(other, linkLocal, 8080, 1),
    ]),
    [`web ${OTHER}`, 'web fd3c:91a7:5e02:f404::2', 'silent', 'silent'],
    'a policy admits a pod and a block, and has no way around it on the link',
  );

  await endWith();
  await agent('a', a, '192.168.7.1');
  await eventually('the tables of IPv6 go', () => a.run('nft list tables ip6') === '');
  t.same(clean(), ['', '', ''], 'switched off, nothing stays on a board without an isolated pod');
  t.equal(await home.ask(a, 'fd00::9'), 'laptop fd00::1');

  await endOfB();
  await agent('b', b, '192.168.7.2');
  await eventually('the policy closes IPv6', () => !b.run('nft list ruleset ip6').includes('map'));
  t.equal(b.run('nft list tables ip6'), 'table ip6 bramble-policy\n', 'a board with an isolated pod keeps IPv6 closed');
});
