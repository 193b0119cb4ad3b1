import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';
import type { NetworkPolicy, Pod } from '../../../src/api/objects.ts';
import { createInformer } from '../../../src/client/informer.ts';
import { endpointSlices, namespaces, networkPolicies, pods } from '../../../src/client/resources.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createNft } from '../../../src/host/nft.ts';
import { createNetLinks } from '../../../src/host/net-links.ts';
import { prepareHost } from '../../../src/network/prepare-host.ts';
import { PodPolicies } from '../../../src/network/policy/pod-policies.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { canMakeNamespaces, NetworkNamespace } from '../../fake/network-namespace.ts';

/* Real packets between pods on the bridge of one node. */
const ECHO = fileURLToPath(new URL('../../fake/echo.ts', import.meta.url));
const ADDRESS = { db: '10.244.1.11', web: '10.244.1.12', late: '10.244.1.13' } as const;
type Name = keyof typeof ADDRESS;
const skip = canMakeNamespaces() ? false : 'needs root, ip and nft';

// tap gives a file 30 s unless told otherwise.
t.setTimeout(110_000);

function pod(name: Name, podIP: string | undefined = ADDRESS[name]): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'home', name, uid: name, labels: { app: name } },
    spec: { nodeName: 'n1', containers: [] },
    status: podIP === undefined ? {} : { podIP },
  };
}

function policy(name: string, spec: NetworkPolicy['spec']): NetworkPolicy {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { namespace: 'home', name }, spec };
}

void t.test('PodPolicies on the packets of one node', { skip, timeout: 110_000 }, async (t) => {
  const node = new NetworkNamespace(`bpp${process.pid}-node`);
  const hosts = new Map<Name, NetworkNamespace>();
  const servers: ChildProcess[] = [];
  const stop = new AbortController();
  const { signal } = stop;
  const client = createFakeApiClient();
  const nft = createNft(node.prefix);
  const slices = createInformer(client, endpointSlices);
  const informing = slices.run(signal);
  const policies = new PodPolicies({ client, endpointSlices: slices, nodeName: 'n1', log: silentLog, nft });
  const running = policies.run(signal);
  t.teardown(async () => {
    stop.abort();
    await Promise.all([running, informing]);
    for (const server of servers) server.kill('SIGKILL');
    for (const one of [node, ...hosts.values()]) one.delete();
  });
  node.run('sysctl -qw net.ipv4.ip_forward=1');
  node.run('sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0');
  node.run('ip link add cni0 type bridge');
  node.run('ip address add 10.244.1.1/24 dev cni0');
  node.run('ip link set cni0 up');
  await prepareHost(createNetLinks(node.prefix), { uplink: 'cni0', log: silentLog });
  for (const name of ['db', 'web', 'late'] as const) {
    const one = new NetworkNamespace(`bpp${process.pid}-${name}`);
    hosts.set(name, one);
    node.connect({ device: `veth-${name}` }, one, { device: 'eth0', address: `${ADDRESS[name]}/24` });
    node.run(`ip link set veth-${name} master cni0`);
    one.run(`ip address add fe80::${ADDRESS[name].slice(-2)}/64 dev eth0 nodad`);
    one.run('ip route add default via 10.244.1.1');
    const [program = '', ...args] = [
      ...one.prefix,
      process.execPath,
      ECHO,
      'serve',
      name,
      '8080',
      ...(name === 'db' ? ['::'] : []),
    ];
    const server = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    servers.push(server);
    await once(server.stdout, 'data');
  }

  const askAt = async (from: Name | 'node', transport: 'tcp' | 'udp', address: string): Promise<string> => {
    const prefix = (from === 'node' ? node : hosts.get(from))?.prefix ?? [];
    const [program, ...args] = [...prefix, process.execPath, ECHO, 'ask', transport, address, '8080', '1'];
    return (await promisify(execFile)(program, args)).stdout.trim().replace('::ffff:', '');
  };
  const ask = async (from: Name | 'node', to: Name): Promise<string> => askAt(from, 'tcp', ADDRESS[to]);
  /** The answer once it is that one, or the last of many: the rules follow the API within a moment. */
  const askUntil = async (from: Name, to: Name, wanted: string): Promise<string> => {
    let last = '';
    for (let i = 0; i < 20 && last !== wanted; i += 1) last = await ask(from, to);
    return last;
  };

  client.seed(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'home' } });
  client.seed(pods, pod('db'), pod('web'));

  await t.test('without a policy everyone answers, and there is no table', async (t) => {
    t.equal(await ask('web', 'db'), 'db 10.244.1.12');
    t.notMatch(node.run('nft list tables'), /bramble-policy/);
  });

  await t.test('a policy closes its pods to others, and not to their own board', async (t) => {
    await client.create(networkPolicies, policy('wall', { podSelector: { matchLabels: { app: 'db' } } }));
    t.equal(await askUntil('web', 'db', 'timeout'), 'timeout');
    t.equal(await ask('node', 'db'), 'db 10.244.1.1');
    t.equal(await ask('db', 'web'), 'web 10.244.1.11', 'what it asks itself is answered');
  });

  await t.test('a board keeps no table for policies that select none of its pods', async (t) => {
    await client.create(networkPolicies, policy('elsewhere', { podSelector: { matchLabels: { app: 'other' } } }));
    await client.delete(networkPolicies, { namespace: 'home', name: 'wall' });
    t.equal(await askUntil('web', 'db', 'db 10.244.1.12'), 'db 10.244.1.12');
    t.match(await askAt('web', 'tcp', 'fe80::11%eth0'), /^db fe80/);
    t.notMatch(node.run('nft list tables'), /bramble-policy/);
    await client.create(networkPolicies, policy('wall', { podSelector: { matchLabels: { app: 'db' } } }));
    t.equal(await askUntil('web', 'db', 'timeout'), 'timeout');
  });

  await t.test('addresses that no policy can name are no way around it', async (t) => {
    t.equal(await askAt('web', 'tcp', 'fe80::11%eth0'), 'timeout');
    t.match(await askAt('node', 'tcp', 'fe80::11%cni0'), /^db fe80/, 'the board gets there');
    // The open pods would answer a broadcast too.
    for (const name of ['web', 'late'] as const)
      hosts
        .get(name)
        ?.run(
          'nft add table inet deaf ; add chain inet deaf in { type filter hook input priority 0 ; } ; add rule inet deaf in udp dport 8080 drop',
        );
    for (const address of ['10.244.1.255', '255.255.255.255'])
      t.equal(await askAt('web', 'udp', address), 'timeout', address);
  });

  await t.test('another policy opens a way', async (t) => {
    const from = [{ podSelector: { matchLabels: { app: 'web' } } }];
    await client.create(networkPolicies, policy('way', { podSelector: {}, ingress: [{ from }] }));
    const answer = 'db 10.244.1.12';
    t.equal(await askUntil('web', 'db', answer), answer);
  });

  await t.test('engines of Ingresses are pods of kube-system', async (t) => {
    const labels = { 'kubernetes.io/service-name': 'bramble-ingress' };
    await client.create(endpointSlices, {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { namespace: 'kube-system', name: 'bramble-ingress-c1', labels },
      addressType: 'IPv4',
      endpoints: [{ addresses: [ADDRESS.late] }],
    });
    t.equal(await ask('late', 'db'), 'timeout');
    const podSelector = { matchLabels: { 'app.kubernetes.io/name': 'bramble-ingress' } };
    const from = [{ namespaceSelector: {}, podSelector }];
    await client.create(networkPolicies, policy('pages', { podSelector: {}, ingress: [{ from }] }));
    const answer = 'db 10.244.1.13';
    t.equal(await askUntil('late', 'db', answer), answer);
  });

  await t.test('guard() settles when a pod that the API shows without an address has its walls', async (t) => {
    client.seed(pods, pod('late', undefined));
    await policies.guard(pod('late', undefined), [ADDRESS.late], signal);
    t.equal(await ask('db', 'late'), 'timeout');
    t.equal(await ask('web', 'late'), 'late 10.244.1.12');
  });
});
