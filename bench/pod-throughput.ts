import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NetworkPolicy, Node } from '../src/api/objects.ts';
import { createInformer } from '../src/client/informer.ts';
import { nodes } from '../src/client/resources.ts';
import { silentLog } from '../src/process/log.ts';
import { createNft } from '../src/host/nft.ts';
import { runPodNetwork } from '../src/network/pod-network.ts';
import { planPolicies, type PolicyPod } from '../src/network/policy/policy-plan.ts';
import { policyTable } from '../src/network/policy/policy-table.ts';
import { FragmentTable } from '../src/nft/fragment-table.ts';
import { baseTable } from '../src/proxy/base-table.ts';
import { createFakeApiClient } from '../test/fake/api-client.ts';
import { NetworkNamespace } from '../test/fake/network-namespace.ts';

/**
 * What TCP gets through between pods on two boards, against the bare link between the boards, in turns: `sudo node
 * bench/pod-throughput.ts [megabits of the link=1000]`. Boards and pods are network namespaces with the pod network, the
 * proxy's rules and a NetworkPolicy in them; the link is held to its rate, as a board's is. Half a minute.
 */
const [megabits = '1000', role, address = ''] = process.argv.slice(2);
const PORT = 9000;
const ROUND_MS = 2000;
const ROUNDS = 5;
const CNI = '/usr/lib/cni';
const CLUSTER = '10.244.0.0/16';
const { signal } = new AbortController();

if (role === 'receive') receive();
else if (role === 'send') send();
else await measure();

/** Prints how many megabits a second each connection brought. */
function receive(): void {
  const server = createServer((socket) => {
    let bytes = 0;
    const startMs = performance.now();
    socket.on('data', (part) => (bytes += part.length));
    socket.on('error', () => undefined);
    socket.on('close', () => process.stdout.write(`${(bytes * 8) / 1000 / (performance.now() - startMs)}\n`));
  });
  server.listen(PORT, () => process.stdout.write('ready\n'));
}

function send(): void {
  const part = Buffer.alloc(1 << 16);
  const socket = connect({ host: address, port: PORT }, () => {
    const fill = (): void => {
      while (!socket.destroyed && socket.write(part));
    };
    socket.on('drain', fill);
    fill();
    setTimeout(() => socket.resetAndDestroy(), ROUND_MS);
  });
}

async function measure(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-pods-'));
  const made: NetworkNamespace[] = [];
  const namespace = (name: string): NetworkNamespace => {
    const one = new NetworkNamespace(`bpt${process.pid}-${name}`);
    made.push(one);
    return one;
  };
  try {
    const [a, b] = [namespace('a'), namespace('b')];
    a.connect({ device: 'eth0', address: '192.168.7.1/24' }, b, { device: 'eth0', address: '192.168.7.2/24' });
    for (const one of [a, b]) one.run(`tc qdisc add dev eth0 root tbf rate ${megabits}mbit burst 1mb latency 20ms`);
    a.run('ip route add default via 192.168.7.2');
    b.run('ip route add default via 192.168.7.1');
    await startNetwork(folder, a, b);
    const [podA, podB] = [addPod(folder, namespace('pod-a'), a, 'a'), addPod(folder, namespace('pod-b'), b, 'b')];
    await writeRules(a, []);
    await writeRules(b, [pod('pod-a', '10.244.1.2', false), pod('pod-b', '10.244.2.2', true)]);
    const rates: { bare: number[]; pods: number[] } = { bare: [], pods: [] };
    for (let round = 0; round < ROUNDS; round += 1) {
      rates.bare.push(await transfer(a, b, '192.168.7.2'));
      rates.pods.push(await transfer(podA, podB, '10.244.2.2'));
    }
    const [bare, pods] = [median(rates.bare), median(rates.pods)];
    console.log(
      `a link of ${megabits} Mbit/s: between boards ${bare.toFixed(0)}, between their pods ${pods.toFixed(0)}`,
    );
    console.log(`pods get ${((pods / bare) * 100).toFixed(1)} % of the bare link's`);
  } finally {
    for (const one of made) one.delete();
    rmSync(folder, { recursive: true });
  }
  process.exit(); // the pod network runs until then
}

/** The pod network on both boards, as agents run it. Settles when each has a route to the other's pods. */
async function startNetwork(folder: string, ...boards: readonly NetworkNamespace[]): Promise<void> {
  const client = createFakeApiClient();
  const informer = createInformer(client, nodes);
  void informer.run(signal);
  for (const [i, one] of boards.entries()) {
    const nodeName = 'ab'[i] ?? '';
    client.seed(nodes, board(nodeName, i + 1));
    const cniConfigPath = join(folder, `${nodeName}.conflist`);
    const options = { nodes: informer, nodeName, uplink: 'eth0', clusterCidr: CLUSTER, log: silentLog };
    void runPodNetwork({ ...options, commandPrefix: one.prefix, cniConfigPath, onGateway: () => undefined }, signal);
  }
  const isThere = (one: NetworkNamespace, i: number): boolean =>
    existsSync(join(folder, `${'ab'[i]}.conflist`)) && one.run('ip route show proto 66').includes('10.244.');
  while (!boards.every(isThere)) await sleep(100);
}

function board(name: string, last: number): Node {
  const podCIDR = `10.244.${last}.0/24`;
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDR, podCIDRs: [podCIDR] },
    status: { addresses: [{ type: 'InternalIP', address: `192.168.7.${last}` }] },
  };
}

/** What the runtime does with the configuration that it finds. */
function addPod(folder: string, to: NetworkNamespace, on: NetworkNamespace, nodeName: string): NetworkNamespace {
  const { plugins, ...rest } = JSON.parse(readFileSync(join(folder, `${nodeName}.conflist`), 'utf8')) as {
    plugins: { ipam: object }[];
  };
  const input = JSON.stringify({
    ...rest,
    ...plugins[0],
    ipam: { ...plugins[0]?.ipam, dataDir: join(folder, nodeName) },
  });
  const env = ['CNI_COMMAND=ADD', `CNI_CONTAINERID=${to.name}`, `CNI_NETNS=/var/run/netns/${to.name}`];
  const argv = [...on.prefix, 'env', ...env, 'CNI_IFNAME=eth0', `CNI_PATH=${CNI}`, `${CNI}/bridge`];
  execFileSync('sh', ['-c', `cat | ${argv.join(' ')}`], { input, stdio: ['pipe', 'ignore', 'inherit'] });
  return to;
}

function pod(name: string, address: string, isLocal: boolean): PolicyPod {
  return { namespace: 'home', name, labels: {}, address, isLocal, ports: [] };
}

/** The proxy's table, and where there are pods a policy by which they may talk. */
async function writeRules(on: NetworkNamespace, pods: readonly PolicyPod[]): Promise<void> {
  const nft = createNft(on.prefix);
  const proxy = new FragmentTable(baseTable({ family: 'ip', clusterCidr: CLUSTER, nodeAddresses: [] }));
  await nft.apply(proxy.replacement(), signal);
  const policy: NetworkPolicy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: 'home', name: 'wall' },
    spec: { podSelector: {}, ingress: [{ from: [{ podSelector: {} }], ports: [{ port: PORT }] }] },
  };
  const table = new FragmentTable(policyTable('ip'));
  const plan = planPolicies({ policies: [policy], pods, namespaces: new Map([['home', {}]]) });
  for (const [owner, fragment] of plan) table.set(owner, fragment);
  await nft.apply(table.replacement(), signal);
}

/** Megabits a second that arrive. */
async function transfer(from: NetworkNamespace, to: NetworkNamespace, host: string): Promise<number> {
  const start = (where: NetworkNamespace, ...args: readonly string[]) => {
    const [program = '', ...rest] = [...where.prefix, process.execPath, import.meta.filename, megabits, ...args];
    return spawn(program, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
  };
  const receiver = start(to, 'receive');
  await once(receiver.stdout, 'data');
  const sender = start(from, 'send', host);
  const [rate] = (await once(receiver.stdout, 'data')) as [Buffer];
  sender.kill('SIGKILL');
  receiver.kill('SIGKILL');
  return Number(String(rate));
}

function median(values: readonly number[]): number {
  return values.toSorted((x, y) => x - y)[Math.floor(values.length / 2)] ?? 0;
}
