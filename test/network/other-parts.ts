/**
 * Another CNI and the real CoreDNS take the places of ours, and give them back. This process is the board, with the real API server and
 * controllers; the other CNI is the reference plugin `ptp`. It needs a network namespace of its own:
 *
 *   sudo unshare --net node test/network/other-parts.ts PATH/coredns
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { publishDnsService } from '../../src/bootstrap/dns-service.ts';
import { createInformer } from '../../src/client/informer.ts';
import { endpointSlices, nodes, pods, services } from '../../src/client/resources.ts';
import { exec, execAny } from '../../src/host/exec.ts';
import { type NetworkOptions, runNetwork } from '../../src/network/run-network.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { runProxy } from '../../src/proxy/run-proxy.ts';
import { clientAs, startRealCluster } from '../controller/real-cluster.ts';
import { eventually, HomeNetwork } from '../fake/home-network.ts';
import type { NetworkNamespace } from '../fake/network-namespace.ts';

const [, , coredns] = process.argv;
if (coredns === undefined || Object.keys(networkInterfaces()).length > 0)
  throw new Error('usage: unshare --net node test/network/other-parts.ts PATH/coredns');
const [BOARD, DNS, API_NAME] = ['192.168.7.1', '10.96.0.10', 'kubernetes.default.svc.cluster.local'];
t.setTimeout(280_000);

/** The name's address, or why there is none. */
async function resolve(from: NetworkNamespace, name: string, server = DNS): Promise<string> {
  const code = `const r = new (require('dns').Resolver)({ timeout: 1500, tries: 1 }); r.setServers(['${server}']);
    r.resolve4('${name}', (error, found) => console.log(error?.code ?? found[0]))`;
  return (await execAny([...from.prefix, process.execPath, '-e', code])).stdout.trim();
}

void t.test('podNetwork and dnsServer', { timeout: 280_000 }, async (t) => {
  const home = new HomeNetwork();
  const laptop = home.namespace('laptop');
  const links = `link set lo up\nlink add eth0 up type veth peer name eth0 netns ${laptop.name}\n`;
  await exec(['ip', '-batch', '-'], { input: `${links}address add ${BOARD}/24 dev eth0\n` });
  laptop.run('ip address add 192.168.7.9/24 dev eth0');
  laptop.run('ip link set eth0 up');
  const { api, admin } = await startRealCluster(t, { boards: [], server: { bindAddress: '0.0.0.0' } });
  const client = clientAs(api, await api.issueClient('system:node:n1', ['system:nodes']));
  const status = { addresses: [{ type: 'InternalIP', address: BOARD }] };
  await admin.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, status });
  const stop = new AbortController();
  const informers = {
    nodes: createInformer(client, nodes),
    services: createInformer(client, services),
    endpointSlices: createInformer(client, endpointSlices),
  };
  const common = { ...informers, nodeName: 'n1', clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/12', log };
  const running = [
    ...Object.values(informers).map(async (one) => one.run(stop.signal)),
    runProxy({ ...common, nodeAddresses: [BOARD] }, stop.signal),
  ];
  const [cniConfigPath, otherConfig] = [join(home.folder, 'ours'), join(home.folder, 'other')];
  let [agent, ended] = [new AbortController(), Promise.resolve()];
  const restart = async (choices: Pick<NetworkOptions, 'podNetwork' | 'dnsServer'>): Promise<void> => {
    agent.abort();
    await ended;
    agent = new AbortController();
    await publishDnsService(admin, DNS, choices.dnsServer ?? 'bramble', stop.signal);
    const own = { client, uplink: 'eth0', nodeAddress: BOARD, cniConfigPath, resolvers: async () => [] };
    ended = runNetwork({ ...common, ...choices, ...own }, AbortSignal.any([stop.signal, agent.signal]));
  };
  t.teardown(async () => {
    stop.abort();
    await Promise.allSettled([...running, ended]);
    client.close();
    home.close();
  });
  const finds = async (pod: NetworkNamespace, name: string, address: string, what: string): Promise<void> => {
    await eventually(what, async () => (await resolve(pod, name)) === address);
    t.pass(what);
  };
  const board = { name: 'board', prefix: [] };

  await restart({});
  await eventually('our configuration', () => existsSync(cniConfigPath));
  await finds(home.pod('old', board, cniConfigPath), API_NAME, '10.96.0.1', 'our network, our DNS');

  await restart({ podNetwork: 'external' });
  await eventually('our configuration goes', () => !existsSync(cniConfigPath));
  t.notMatch((await exec(['nft', 'list', 'table', 'ip', 'bramble-network'])).stdout, 'masquerade');
  const ipam = { type: 'host-local', subnet: '10.244.9.0/24', routes: [{ dst: '0.0.0.0/0' }] };
  writeFileSync(otherConfig, JSON.stringify({ cniVersion: '1.0.0', name: 'other', plugins: [{ type: 'ptp', ipam }] }));
  const [server, asker] = [home.pod('coredns', board, otherConfig), home.pod('asker', board, otherConfig)];
  await finds(asker, API_NAME, '10.96.0.1', 'another CNI, our Services and DNS');
  t.equal(await resolve(laptop, API_NAME, `${BOARD}:10053`), 'ETIMEOUT', 'which does not answer the home');

  const [kubeconfig, corefile] = [join(home.folder, 'kubeconfig'), join(home.folder, 'Corefile')];
  const config = JSON.parse(readFileSync(join(api.folder, 'kubeconfig'), 'utf8')) as {
    clusters: { cluster: object }[];
  };
  const fromPods = { server: api.url.replace('127.0.0.1', BOARD), 'tls-server-name': 'localhost' };
  for (const { cluster } of config.clusters) Object.assign(cluster, fromPods);
  writeFileSync(kubeconfig, JSON.stringify(config));
  writeFileSync(
    corefile,
    `cluster.local {\nkubernetes {\nkubeconfig ${kubeconfig} test\n}\n}\ntest {\nhosts {\n192.0.2.53 coredns.test\n}\n}\n`,
  );
  home
    .start(server, ['sh', '-c', 'exec "$0" -conf "$1" 2>&1', coredns, corefile])
    .stdout?.on('data', (text: Buffer) => t.comment(String(text)));
  const key = { namespace: 'kube-system', name: 'coredns' };
  const spec = { nodeName: 'n1', containers: [{ name: 'coredns', image: 'coredns' }] };
  await admin.create(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...key, labels: { 'k8s-app': 'kube-dns' } },
    spec,
  });
  const body = { status: { phase: 'Running', podIP: '10.244.9.2', conditions: [{ type: 'Ready', status: 'True' }] } };
  await client.patch(pods, key, { type: 'merge', body }, { subresource: 'status' });
  const behind = (): string =>
    informers.endpointSlices.lister
      .list('kube-system')
      .flatMap(({ endpoints }) => endpoints?.[0]?.addresses ?? [])
      .join();
  await restart({ podNetwork: 'external', dnsServer: 'external' });
  await eventually('CoreDNS alone is behind the Service', () => behind() === '10.244.9.2');
  await finds(asker, 'coredns.test', '192.0.2.53', "CoreDNS answers at kube-dns's address");
  await finds(asker, API_NAME, '10.96.0.1', 'with the Services of our API server');

  await restart({});
  await eventually('our server alone is behind the Service', () => behind() === '10.244.0.1');
  await finds(home.pod('new', board, cniConfigPath), API_NAME, '10.96.0.1', 'and back');
});
