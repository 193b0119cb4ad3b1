import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createHttpApiClient, type HttpApiClient } from '../src/client/http-api-client.ts';
import { loadKubeconfig } from '../src/client/kubeconfig.ts';
import { nodes } from '../src/client/resources.ts';
import { boardInit } from '../src/rack/board.ts';
import { openRack, until } from '../test/rack/harness.ts';
import { ACTED, actNode, actPods, webApp } from './acted-nodes.ts';
import { cpuSeconds, descendantsOf, residentMib } from './cpu-seconds.ts';

/**
 * Whether cost grows faster than the job: `sudo node bench/scale.ts [homes=10]`, on the rack. It adds one
 * home after the other: five boards, 200 pods, and 50 each of claims, Services and Ingresses. The rack's own boards run every part
 * for real, HAProxy too; the added boards and their pods are acted for by a client.
 */
const [HOMES = 10] = process.argv.slice(2).map(Number);
const [BOARDS, APPS, PODS] = [5, 50, 200];
/** Parts give memory back after 15 quiet seconds, and at most twice a minute. */
const SETTLE_MS = 45_000;
const REST_MS = 20_000;
const PARTS = ['store', 'server', 'agent'] as const;

const { signal } = new AbortController();
const stop = new AbortController();
const rack = await openRack('cluster', signal);
const config = await loadKubeconfig(rack.paths.kubeconfig);
const openClient = (): HttpApiClient => createHttpApiClient({ config, userAgent: 'bench' });
const client = openClient();
const pattern = await client.get(nodes, '', 'w1', { signal });
const running = actPods(client, stop.signal);

/** The parts' processes on all boards. @throws Error later, when one has ended */
const processes = (
  await Promise.all(rack.layout.boards.map(async ({ name }) => descendantsOf((await boardInit(rack.paths, name)) ?? 0)))
)
  .flat()
  .flatMap((pid) => {
    const part = PARTS.find((one) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').endsWith(`main.js\0${one}\0`));
    return part === undefined ? [] : [{ pid, part }];
  });
const pidsOf = (part: string): number[] => processes.filter((one) => one.part === part).map(({ pid }) => pid);
const sum = (all: readonly number[]): number => all.reduce((a, b) => a + b, 0);
const byPart = (figures: readonly number[], digits: number): string =>
  PARTS.map((part, i) => `${part} ${figures[i]?.toFixed(digits)}`).join(', ');

/** Processor seconds of each part on all boards, with the programs that it has run. */
async function cpuOf(work: () => Promise<unknown>): Promise<number[]> {
  const read = (): number[] => PARTS.map((part) => sum(pidsOf(part).map(cpuSeconds)));
  const before = read();
  await work();
  return read().map((seconds, i) => seconds - (before[i] ?? 0));
}

/** Three pods behind a Service and an Ingress, and a database with a claim. */
function appObjects(namespace: string, name: string): object[] {
  const { service, deployment } = webApp(namespace, name, 3, ACTED);
  const database = webApp(namespace, `${name}-db`, 1, ACTED).deployment;
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }];
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
  const rules = [{ host: `${name}.${namespace}.test`, http: { paths } }];
  return [
    service,
    deployment,
    { ...database, kind: 'StatefulSet', spec: { ...database.spec, volumeClaimTemplates } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { namespace, name }, spec: { rules } },
  ];
}

async function addHome(number: number): Promise<void> {
  const [name, wanted] = [`home-${number}`, running() + PODS];
  for (let i = 0; i < BOARDS; i += 1) await actNode(openClient(), `node-${number}-${i}`, pattern, stop.signal);
  const objects = Array.from({ length: APPS }, (_, i) => appObjects(name, `app-${i}`)).flat();
  const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, ...objects];
  await rack.kubectl(
    ['create', '--validate=false', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
  await until(`the pods of ${name} run`, async () => running() >= wanted, { timeoutMs: 300_000, signal });
}

/** Gives the memory of the largest process of each part together, and the processor time of all. */
async function atRest(homes: number): Promise<{ mib: number; percent: number }> {
  await sleep(SETTLE_MS);
  const percents = (await cpuOf(async () => sleep(REST_MS))).map((seconds) => (100_000 * seconds) / REST_MS);
  const mibs = PARTS.map((part) => Math.max(...pidsOf(part).map(residentMib)));
  console.log(
    `at rest with ${homes}: MiB at most: ${byPart(mibs, 0)}; % of a core on all boards: ${byPart(percents, 1)}`,
  );
  return { mib: sum(mibs), percent: sum(percents) };
}

const costs: number[] = [];
const rests = [];
for (let number = 1; number <= HOMES; number += 1) {
  const startMs = performance.now();
  const cost = await cpuOf(async () => addHome(number));
  costs.push(sum(cost));
  console.log(
    `home ${number}: ${((performance.now() - startMs) / 1000).toFixed(1)} s; processor seconds: ${byPart(cost, 1)}`,
  );
  if (number === 1 || number === HOMES) rests.push(await atRest(number));
}
const [first, last] = [rests[0], rests.at(-1)];
const ratio = (a = Number.NaN, b = Number.NaN): string => `${(a / b).toFixed(1)} ×`;
console.log(
  `${HOMES} × the job: ${ratio(sum(costs), costs[0])} the processor time to set it up; ` +
    `at rest ${ratio(last?.mib, first?.mib)} the memory and ${ratio(last?.percent, first?.percent)} the processor time`,
);

const cleaningMs = performance.now();
stop.abort();
await rack.kubectl(['delete', 'nodes', '--wait=false', `--selector=${Object.keys(ACTED).join()}`]);
await rack.kubectl(['delete', 'namespaces', '--wait=false', ...costs.map((_, i) => `home-${i + 1}`)]);
const isClean = async (): Promise<boolean> => !(await rack.kubectl(['get', 'namespaces'])).includes('home-');
await until('the homes are deleted', isClean, { timeoutMs: 600_000, everyMs: 2000, signal });
console.log(`all deleted after ${((performance.now() - cleaningMs) / 1000).toFixed(0)} s`);
process.exit();
