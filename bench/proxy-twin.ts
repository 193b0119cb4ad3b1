import { type ChildProcess, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Service } from '../src/api/objects.ts';
import {
  openTwinCluster,
  startApiServer,
  startStore,
  twin,
  type Maker,
  type TwinCluster,
} from '../test/cli/twin/twin-cluster.ts';
import { ApiLoad, each, MERGE } from './api-load.ts';
import { isApart } from './apart.ts';
import { build } from './build.ts';
import { cpuSeconds } from './cpu-seconds.ts';

/**
 * Our proxy among many Services, and kube-proxy in its nftables mode where BRAMBLE_TWIN_DIR names the folder of it: from its
 * start until a first packet reaches a pod, then from the change of an endpoint until packets go to the new one, and the
 * processor time of that, programs that it runs included, and its memory. `sudo node bench/proxy-twin.ts [services=5000]`, in a network
 * namespace of its own; both get their Services from an API server of ours. Three minutes.
 */
const [services = 5000] = process.argv.slice(2).map(Number);
const PORT = 8080;
/** Both are this machine's own, with a server on each that says which it is. */
const PODS = ['10.244.1.2', '10.244.1.3'] as const;
const CHANGES = 10;
/** A change that comes while the last one is still being written would be measured with it. */
const PAUSE_MS = 3000;
const WITHIN_MS = 120_000;
/** Longer than until ours has given back what the start took. */
const REST_MS = 45_000;
const UNIT = join(import.meta.dirname, '../systemd/bramble-agent.service');
const SERVICES = '/api/v1/namespaces/default/services';
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';

interface Result {
  readonly startMs: number;
  readonly changeMs: number;
  readonly changeCpuMs: number;
  readonly megabytes: number;
}

if (isApart()) {
  makeNetwork();
  const cluster = await openTwinCluster();
  try {
    await run(cluster);
  } finally {
    await cluster.close();
  }
  process.exit(); // the servers of the pods
}

/** Addresses of a node and two pods. The default route leads nowhere: Services are caught before. */
function makeNetwork(): void {
  const commands = [
    'link set lo up',
    'link add eth0 type veth peer name peer0',
    'link set eth0 up',
    'link set peer0 up',
    'address add 10.9.0.1/24 dev eth0',
    ...PODS.map((address) => `address add ${address}/32 dev eth0`),
    'route add default via 10.9.0.254',
  ];
  for (const command of commands) execFileSync('ip', command.split(' '));
  for (const address of PODS)
    createServer((socket) => {
      socket.on('error', () => undefined); // its client did not wait
      socket.end(address);
    }).listen(PORT, address);
}

async function run(cluster: TwinCluster): Promise<void> {
  const port = await startApiServer(cluster, 'bramble', await startStore(cluster, 'bramble'));
  const load = await ApiLoad.open(cluster, port, () => []);
  const addresses = await makeServices(load);
  const kubeconfig = await cluster.kubeconfig('proxy', port, {
    commonName: 'admin',
    organizations: ['system:masters'],
  });
  const ours = await measure(startProxy(cluster, 'bramble', kubeconfig), load, addresses);
  const hasTwin = process.env['BRAMBLE_TWIN_DIR'] !== undefined;
  const theirs = hasTwin ? await measure(startProxy(cluster, 'upstream', kubeconfig), load, addresses) : undefined;
  const print = (what: string, read: (result: Result) => number, unit = 'ms'): void => {
    const beside = theirs === undefined ? '' : `; kube-proxy ${Math.round(read(theirs))} ${unit}`;
    const ratio = theirs === undefined ? '' : `, ${(read(theirs) / read(ours)).toFixed(1)} ×`;
    console.log(`${what}: ${Math.round(read(ours))} ${unit}${beside}${ratio}`);
  };
  print(`start with ${services} Services until the first packet`, ({ startMs }) => startMs);
  print(`a changed endpoint reaches packets (median of ${CHANGES})`, ({ changeMs }) => changeMs);
  print('processor time of a change', ({ changeCpuMs }) => changeCpuMs);
  print('memory', ({ megabytes }) => megabytes, 'MB');
  load.close();
}

/** Each with one endpoint. Gives their addresses. */
async function makeServices(load: ApiLoad): Promise<string[]> {
  const node = { metadata: { name: 'n1' }, spec: { podCIDR: '10.244.1.0/24', podCIDRs: ['10.244.1.0/24'] } };
  await load.ask({ method: 'POST', path: '/api/v1/nodes', body: node });
  await each(services, async (i) => {
    const service = { metadata: { name: `s${i}` }, spec: { ports: [{ name: 'http', port: 80, targetPort: PORT }] } };
    await load.ask({ method: 'POST', path: SERVICES, body: service });
    const metadata = { name: `s${i}`, labels: { 'kubernetes.io/service-name': `s${i}` } };
    const ports = [{ name: 'http', port: PORT, protocol: 'TCP' }];
    await load.ask({
      method: 'POST',
      path: SLICES,
      body: { metadata, addressType: 'IPv4', ports, endpoints: endpointsAt(PODS[0]) },
    });
  });
  const { items } = JSON.parse(await load.ask({ method: 'GET', path: SERVICES })) as { items: readonly Service[] };
  const byName = new Map(items.map(({ metadata, spec }) => [metadata?.name, spec?.clusterIP ?? '']));
  return Array.from({ length: services }, (_, i) => byName.get(`s${i}`) ?? '');
}

function endpointsAt(address: string): object[] {
  return [{ addresses: [address], nodeName: 'n1', conditions: { ready: true } }];
}

function startProxy(cluster: TwinCluster, maker: Maker, kubeconfig: string): ChildProcess {
  const common = [`--kubeconfig=${kubeconfig}`, '--hostname-override=n1', '--cluster-cidr=10.244.0.0/16'];
  if (maker === 'bramble') {
    // As a board's unit runs it.
    process.env['NODE_OPTIONS'] = /NODE_OPTIONS="([^"]*)"/.exec(readFileSync(UNIT, 'utf8'))?.[1] ?? '';
    const child = cluster.start('proxy', process.execPath, [build(cluster.folder), 'proxy', ...common]);
    delete process.env['NODE_OPTIONS'];
    return child;
  }
  // Settings of the whole machine, which a network namespace cannot change.
  const conntrack = ['max-per-core', 'tcp-timeout-established', 'tcp-timeout-close-wait'];
  const kept = conntrack.map((name) => `--conntrack-${name}=0`);
  return cluster.start('kube-proxy', twin('kube-proxy'), ['--proxy-mode=nftables', ...common, ...kept]);
}

async function measure(proxy: ChildProcess, load: ApiLoad, addresses: readonly string[]): Promise<Result> {
  const { pid = 0 } = proxy;
  const startMs = await timed(async () => until(addresses.at(-1), PODS[0]));
  await sleep(PAUSE_MS);
  const tookMs: number[] = [];
  const cpuBefore = cpuSeconds(pid);
  for (let i = 0; i < CHANGES; i += 1) {
    const index = (i * 487) % addresses.length;
    const body = { endpoints: endpointsAt(PODS[1]) };
    await load.ask({ method: 'PATCH', path: `${SLICES}/s${index}`, body, type: MERGE });
    tookMs.push(await timed(async () => until(addresses[index], PODS[1])));
    await sleep(PAUSE_MS);
  }
  const changeCpuMs = ((cpuSeconds(pid) - cpuBefore) * 1000) / CHANGES;
  await sleep(REST_MS);
  const resident = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  const gone = new Promise((resolve) => proxy.once('exit', resolve));
  proxy.kill('SIGKILL');
  await gone;
  execFileSync('nft', ['flush', 'ruleset']);
  await each(CHANGES, async (i) =>
    load.ask({
      method: 'PATCH',
      path: `${SLICES}/s${(i * 487) % addresses.length}`,
      body: { endpoints: endpointsAt(PODS[0]) },
      type: MERGE,
    }),
  );
  return {
    startMs,
    changeMs: tookMs.toSorted((a, b) => a - b)[CHANGES / 2] ?? 0,
    changeCpuMs,
    megabytes: Number(resident) / 1024,
  };
}

async function timed(work: () => Promise<void>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** Settles when a connection to the Service reaches that pod. */
async function until(service: string | undefined, pod: string): Promise<void> {
  for (const endMs = performance.now() + WITHIN_MS; performance.now() < endMs;) {
    if ((await reached(service ?? '')) === pod) return;
    await sleep(2);
  }
  throw new Error(`no packet to ${service} has reached ${pod}`);
}

async function reached(address: string): Promise<string> {
  const socket = connect({ host: address, port: 80, timeout: 250 });
  socket.on('timeout', () => socket.destroy());
  return new Promise((resolve) => {
    let text = '';
    socket.on('data', (part) => (text += part.toString()));
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(text));
  });
}
