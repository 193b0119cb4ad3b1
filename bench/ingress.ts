/**
 * The Ingress with 500 HTTPRoutes beside bare HAProxy with one backend, under Debian's `wrk`; then the time from a write of a
 * route to its first answer, while requests and WebSockets go on. All runs in a network namespace of its own.
 *
 *   sudo node bench/ingress.ts [seconds a round=5] [changes of each sort=20]
 */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { Agent, createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket, WebSocketServer } from 'ws';
import { endpointSlices, services } from '../src/client/resources.ts';
import { exec } from '../src/host/exec.ts';
import {
  GATEWAY_RESOURCES,
  GATEWAY_VERSION,
  type GatewayRoute,
  type Rule,
} from '../src/ingress/gateway/gateway-objects.ts';
import { COLUMNS } from '../src/ingress/haproxy/route-metrics.ts';
import { until } from '../test/controller/real-cluster.ts';
import { BOARD_ADDRESS as address, startOneBoard } from '../test/gateway-conformance/one-board.ts';
import { GATEWAY_CLASS } from '../test/gateway-conformance/suite.ts';
import { ask } from '../test/ingress/rig/ask.ts';
import { HAPROXY, startServer } from '../test/ingress/rig/programs.ts';
import { cpuSeconds } from './cpu-seconds.ts';

if (spawnSync('wrk', ['--version']).error !== undefined) throw new Error('this needs wrk: apt-get install wrk');
if (Object.keys(networkInterfaces()).length > 0)
  process.exit(spawnSync('unshare', ['--net', ...process.argv], { stdio: 'inherit' }).status ?? 1);

const [seconds = 5, changes = 20] = process.argv.slice(2).map(Number);
const [ROUTES, ROUNDS] = [500, 3];
const PORTS = { page: 8001, socket: 8002, bare: 8003, dutiful: 8004 };
const { cluster, rig, end } = await startOneBoard('3.0');
const { admin } = cluster;
const named = (name: string): { namespace: string; name: string } => ({ namespace: 'default', name });
const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1] ?? Number.NaN;

async function startBare(port: number, lines: string): Promise<() => Promise<void>> {
  const file = join(rig.folder, `${port}.cfg`);
  const timeouts = 'timeout connect 5s\ntimeout client 1h\ntimeout server 1h';
  await writeFile(
    file,
    `global\nnbthread 2\nmaxconn 1500\ndefaults\nmode http\n${timeouts}\nlisten one\nbind ${address}:${port}\n${lines}\n`,
  );
  return startServer([...HAPROXY['3.0'], '-db', '-f', file], address, port);
}

function routeOf(name: string, rule: Rule = {}, port = PORTS.page): GatewayRoute {
  const spec = {
    parentRefs: [{ name: 'door', sectionName: 'http' }],
    hostnames: [`${name}.test`],
    rules: [{ backendRefs: [{ name: 'app', port }], ...rule }],
  };
  return { apiVersion: GATEWAY_VERSION, kind: 'HTTPRoute', metadata: named(name), spec };
}

const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

/** One round of wrk against the process at this port. */
async function load(port: number, pid: number): Promise<{ rate: number; p99Ms: number; cpuUs: number }> {
  const before = cpuSeconds(pid);
  const argv = [
    'wrk',
    '-t1',
    '-c32',
    `-d${seconds}s`,
    '--timeout',
    '30s',
    '--latency',
    '-H',
    'Host: r250.test',
    `http://${address}:${port}/photos/1`,
  ];
  const { stdout } = await exec(argv, { timeoutMs: (seconds + 60) * 1000 });
  if (/Socket errors|Non-2xx/.test(stdout)) throw new Error(stdout);
  const count = Number(/(\d+) requests in/.exec(stdout)?.[1]);
  const [, p99, unit = ''] = /99%\s+([\d.]+)(\w+)/.exec(stdout) ?? [];
  return {
    rate: count / seconds,
    p99Ms: Number(p99) * ({ us: 0.001, s: 1000 }[unit] ?? 1),
    cpuUs: ((cpuSeconds(pid) - before) * 1e6) / count,
  };
}

const stopPage = await startBare(PORTS.page, 'http-request return status 200 content-type text/plain string hello');
const app = createServer().listen(PORTS.socket, address);
new WebSocketServer({ server: app }).on('connection', (socket) => socket.on('message', (data) => socket.send(data)));
const ports = (['page', 'socket'] as const).map((name) => ({ name, port: PORTS[name] }));
const service = await admin.create(services, {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: named('app'),
  spec: { ports },
});
await admin.create(endpointSlices, {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { ...named('app'), labels: { 'kubernetes.io/service-name': 'app' } },
  addressType: 'IPv4',
  endpoints: [{ addresses: [address] }],
  ports,
});
const server = `server s ${service.spec?.clusterIP}:${PORTS.page}`;
/** The duties of an Ingress apart from routing, as one would write them by hand. */
const DUTIES = [
  ...[
    'Forwarded-For %ci',
    'Real-IP %ci',
    'Forwarded-Host %[req.hdr(host)]',
    'Forwarded-Port 80',
    'Forwarded-Proto http',
    'Forwarded-Scheme http',
  ].map((header) => `http-request set-header X-${header}`),
  `stick-table type string size 10k store ${COLUMNS}`,
  'http-request track-sc0 req.hdr(host)',
  'option httplog',
  'log ring@access local0',
  'ring access',
  'size 524288',
];
const stopBare = await startBare(PORTS.bare, server);
const stopDutiful = await startBare(PORTS.dutiful, [server, ...DUTIES].join('\n'));
const pidAt = (port: number): number =>
  childrenOf(process.pid).find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`${port}.cfg`)) ?? 0;
const listeners = [
  { name: 'http', port: 80, protocol: 'HTTP' },
  { name: 'https', port: 443, protocol: 'HTTPS', tls: { options: { 'bramble.local/certificate': 'home' } } },
];
const door = {
  apiVersion: GATEWAY_VERSION,
  kind: 'Gateway',
  metadata: named('door'),
  spec: { gatewayClassName: GATEWAY_CLASS.metadata.name, listeners },
};
await until(async () => cluster.apply(GATEWAY_CLASS, door).then(Boolean, () => false));
await admin.create(GATEWAY_RESOURCES.httpRoutes, routeOf('socket', {}, PORTS.socket));
await admin.create(GATEWAY_RESOURCES.httpRoutes, routeOf('moving', { matches: [{ path: { value: '/first' } }] }));
for (let i = 0; i < ROUTES; i += 1) await admin.create(GATEWAY_RESOURCES.httpRoutes, routeOf(`r${i}`));
await until(
  async () =>
    sleep(1000).then(async () =>
      (await admin.list(GATEWAY_RESOURCES.httpRoutes)).items.every(({ status }) => status !== undefined),
    ),
  240_000,
);
const [own] = (await admin.list(services, { namespace: 'kube-system' })).items;
const engine = { address, port: Number(own?.spec?.ports?.[0]?.targetPort) };
const tlsPort = Number(own?.spec?.ports?.[1]?.targetPort);
const workers = (): number[] => childrenOf(rig.masterPid);

const rounds: Record<'bare' | 'dutiful' | 'ours', Awaited<ReturnType<typeof load>>>[] = [];
for (let i = 0; i < ROUNDS; i += 1)
  rounds.push({
    bare: await load(PORTS.bare, pidAt(PORTS.bare)),
    dutiful: await load(PORTS.dutiful, pidAt(PORTS.dutiful)),
    ours: await load(engine.port, workers().at(-1) ?? 0),
  });
for (const [key, title] of [
  ['rate', 'requests a second'],
  ['p99Ms', 'p99, ms'],
  ['cpuUs', "HAProxy's processor time a request, µs"],
] as const) {
  const of = (side: 'bare' | 'dutiful' | 'ours'): number => median(rounds.map((round) => round[side][key]));
  const beside = (side: 'bare' | 'dutiful'): string =>
    `${of(side).toFixed(1)} (Bramble: ${(of('ours') / of(side)).toFixed(2)} x)`;
  console.log(
    `${title}: Bramble ${of('ours').toFixed(1)}; bare ${beside('bare')}; bare with headers, log and counters ${beside('dutiful')}`,
  );
}

const header = (name: string, value: string): Rule => ({
  filters: [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { set: [{ name, value }] } }],
});
const shares = (weight: number): Rule => ({
  backendRefs: [weight, 1].map((own) => ({ name: 'app', port: PORTS.page, weight: own })),
});
/** Each change also has a path of its own, whose first answer shows that it has arrived. */
const SORTS: Record<string, (number: number) => Rule & { readonly tlsHost?: string }> = {
  'a new path': () => ({}),
  'a new host with a certificate': (number) => ({ tlsHost: `moving-${number}.test` }),
  'new weights': shares,
  'a new value of a header': (number) => header('x-change', String(number)),
  'a filter that no route has had': (number) => header(`x-change-${number}`, 'yes'),
};
const sockets: WebSocket[] = [];
const agent = new Agent({ keepAlive: true });
for (const [sort, ruleOf] of Object.entries(SORTS)) {
  const [times, reloadsBefore, cpuBefore] = [[] as number[], rig.reloads, process.cpuUsage()];
  let [asked, failed] = [0, 0];
  const over = new AbortController();
  const keepAsking = async (): Promise<void> => {
    for (; !over.signal.aborted; asked += 1, await sleep(5))
      if ((await ask(engine, 'r1.test', '/', { from: address, agent }).catch(() => undefined))?.status !== 200)
        failed += 1;
  };
  const asking = keepAsking();
  for (let i = 0; i < changes; i += 1) {
    const socket = new WebSocket(`ws://${address}:${engine.port}`, { headers: { host: 'socket.test' } });
    await once(socket, 'open');
    sockets.push(socket);
    const path = `/change-${sockets.length}`;
    const { tlsHost, ...rule } = ruleOf(sockets.length);
    const [isTls, host] = [tlsHost !== undefined, tlsHost ?? 'moving.test'];
    const { spec } = routeOf('moving', { ...rule, matches: [{ path: { value: path } }] });
    const parentRefs = [{ name: 'door', sectionName: isTls ? 'https' : 'http' }];
    const body = { spec: { ...spec, hostnames: [host], parentRefs } };
    const hasArrived = async (): Promise<boolean> => {
      const { status, certificate } = await ask(engine, host, path, {
        from: address,
        isTls,
        port: isTls ? tlsPort : engine.port,
      });
      return status === 200 && (!isTls || certificate?.subject.CN === host);
    };
    const startMs = performance.now();
    await admin.patch(GATEWAY_RESOURCES.httpRoutes, named('moving'), { type: 'merge', body });
    while (!(await hasArrived())) await sleep(10);
    times.push(performance.now() - startMs);
    await sleep(500);
  }
  over.abort();
  await asking;
  const { user, system } = process.cpuUsage(cpuBefore);
  const kib = workers().map((pid) =>
    Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0),
  );
  console.log(
    `${sort}, ${changes} times: median ${median(times).toFixed(0)} ms, longest ${Math.max(...times).toFixed(0)} ms; ${rig.reloads - reloadsBefore} reloads; ` +
      `${failed} of ${asked} requests failed; ${sockets.filter(({ readyState }) => readyState === WebSocket.OPEN).length} of ${sockets.length} WebSockets open; ` +
      `${kib.length} processes with ${(kib.reduce((a, b) => a + b) / 1024).toFixed(0)} MiB; ${((user + system) / 1000 / changes).toFixed(0)} ms of Node's processor time each, clients included`,
  );
}
for (const socket of sockets) socket.terminate();
agent.destroy();
app.close();
await Promise.all([stopPage(), stopBare(), stopDutiful(), end()]);
