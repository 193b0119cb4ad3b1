import { fork } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import * as dns from 'dns-packet';
import { systemClock } from '../src/process/clock.ts';
import { silentLog } from '../src/process/log.ts';
import { Answerer } from '../src/network/dns/answerer.ts';
import { ClusterZone } from '../src/network/dns/cluster-zone.ts';
import { runDnsServer } from '../src/network/dns/dns-server.ts';
import { serviceRecord } from '../src/network/dns/service-record.ts';
import { Upstream } from '../src/network/dns/upstream.ts';
import { freePort } from '../test/fake/free-port.ts';
import { cpuSeconds } from './cpu-seconds.ts';

/**
 * Questions to a board's DNS server on loopback at a steady rate, as pods ask them: for each Service that is there, three names
 * of the search path that are not. Says how many were answered and how fast: `node bench/dns.ts [questions a second=2000]
 * [seconds=10]`.
 */
const [rate = 2000, seconds = 10] = process.argv.slice(2).map(Number);
const SERVICES = 200;
const CLIENTS = 32;
const STEP_MS = 5;
/** Resolver libraries ask again after so long. */
const PATIENCE_MS = 5000;
const DOMAIN = 'cluster.local';

if (process.send !== undefined) await serve(Number(process.env['PORT']));
else await ask();

async function serve(port: number): Promise<void> {
  const dnsService = { namespace: 'kube-system', name: 'kube-dns' };
  const zone = new ClusterZone({ domain: DOMAIN, ownCidrs: ['10.244.0.0/16', '10.96.0.0/12'], dnsService });
  for (let i = 0; i < SERVICES; i += 1) {
    const clusterIP = `10.96.1.${i}`;
    const spec = { clusterIP, clusterIPs: [clusterIP], ports: [{ name: 'http', port: 80, protocol: 'TCP' as const }] };
    const metadata = { namespace: 'default', name: `s${i}` };
    zone.set('default', `s${i}`, serviceRecord({ apiVersion: 'v1', kind: 'Service', metadata, spec }, []));
  }
  const upstream = new Upstream({ resolvers: async () => [], clock: systemClock });
  const answerer = new Answerer({ zone, upstream, isReady: () => true, started: Promise.resolve() });
  const running = runDnsServer({ host: '127.0.0.1', port, answerer, log: silentLog }, new AbortController().signal);
  process.send?.('ready');
  await running;
}

async function ask(): Promise<void> {
  const port = await freePort();
  const server = fork(import.meta.filename, { env: { ...process.env, PORT: String(port) } });
  await once(server, 'message');
  await sleep(500);
  const sentMs = new Map<string, number>();
  const tookMs: number[] = [];
  const sockets = Array.from({ length: CLIENTS }, (_, client) => {
    const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
    socket.on('message', (message) => {
      const key = `${client} ${message.readUInt16BE(0)}`;
      const startMs = sentMs.get(key);
      if (startMs !== undefined && sentMs.delete(key)) tookMs.push(performance.now() - startMs);
    });
    return socket;
  });
  const cpuBefore = cpuSeconds(server.pid ?? 0);
  const startMs = performance.now();
  const total = rate * seconds;
  for (let count = 0; count < total; await sleep(STEP_MS)) {
    const due = Math.min(total, Math.floor(((performance.now() - startMs) / 1000) * rate));
    for (; count < due; count += 1) {
      const [client, id] = [count % CLIENTS, Math.floor(count / CLIENTS) % 65_536];
      sentMs.set(`${client} ${id}`, performance.now());
      sockets[client]?.send(question(id, count), port, '127.0.0.1');
    }
  }
  for (const endMs = performance.now() + PATIENCE_MS; sentMs.size > 0 && performance.now() < endMs;) await sleep(50);
  const cpu = cpuSeconds(server.pid ?? 0) - cpuBefore;
  const sorted = tookMs.toSorted((a, b) => a - b);
  const at = (part: number): string => (sorted[Math.floor((sorted.length - 1) * part)] ?? 0).toFixed(1);
  console.log(
    `${rate} questions a second for ${seconds} s: ${total - tookMs.length} of ${total} without an answer,`,
    `p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, ${((cpu / seconds) * 100).toFixed(0)} % of a core`,
  );
  for (const socket of sockets) socket.close();
  server.kill('SIGKILL');
}

function question(id: number, count: number): Buffer {
  const service = `s${count % SERVICES}`;
  const paths = ['default.svc', 'example.org.default.svc', 'example.org.svc', 'example.org'];
  const path = paths[count % paths.length] ?? '';
  const name = path === 'default.svc' ? `${service}.${path}.${DOMAIN}` : `${path}.${DOMAIN}`;
  return dns.encode({ type: 'query', id, flags: dns.RECURSION_DESIRED, questions: [{ type: 'A', name }] });
}
