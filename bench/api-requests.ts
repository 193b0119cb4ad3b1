import type { TwinCluster } from '../test/cli/twin/twin-cluster.ts';
import { MAKERS, openReleasedCluster } from './build.ts';
import { installKinds } from './definitions.ts';
import { type ApiLoad, applyDeployment, type Ask, MERGE, PODS_PATH, startServers } from './api-load.ts';
import { residentMib } from './cpu-seconds.ts';

/**
 * Requests per CPU second of store and API server together, beside etcd (of the PATH) and kube-apiserver where
 * BRAMBLE_TWIN_DIR names the folder of it: `node bench/api-requests.ts [pods=1000] [definitions=1,50,200] [seconds=20]`. Both
 * run at once and are asked in turns, in four rounds after one that warms them; three minutes for each number of
 * CustomResourceDefinitions. Before that, each side gets so many seconds of each small request and of watches; with 0 the
 * figures are those of servers that have just started.
 */
const pods = Number(process.argv[2] ?? 1000);
const counts = (process.argv[3] ?? '1,50,200').split(',').map(Number);
const compileMs = Number(process.argv[4] ?? 20) * 1000;
const RUN_MS = 2000;
const WARM_MS = 2000;
const ROUNDS = 4;
const PAGE = 500;
/** Less than the hundred streams that a connection may have. */
const WATCHES = 50;
const FAN_OUT = `event told to ${WATCHES} watches`;
const COMPILED = ['create', 'apply', 'patch', 'get', FAN_OUT];
/** After each event of a watch, and nowhere in it. */
const LINE_END = 10;

/** Each gives requests per CPU second, or events that reached a watch. */
type Case = (load: ApiLoad, runMs: number) => Promise<number>;

let serial = 0;
const anyPod = (): string => `${PODS_PATH}/p${(serial += 1) % pods}`;
const patch = (path: string): Ask => ({
  method: 'PATCH',
  path,
  body: { metadata: { annotations: { changed: String((serial += 1)) } } },
  type: MERGE,
});

const CASES: Readonly<Record<string, Case>> = {
  get: async (load, runMs) => load.perCpuSecond(() => ({ method: 'GET', path: anyPod() }), runMs),
  patch: async (load, runMs) => load.perCpuSecond(() => patch(anyPod()), runMs),
  apply: async (load, runMs) =>
    load.perCpuSecond(() => {
      const name = `a${(serial += 1) % 50}`;
      return applyDeployment(name, serial);
    }, runMs),
  [`list of ${pods}`]: async (load, runMs) => load.perCpuSecond(() => ({ method: 'GET', path: PODS_PATH }), runMs),
  [`page of ${PAGE}`]: async (load, runMs) =>
    load.perCpuSecond(() => ({ method: 'GET', path: `${PODS_PATH}?limit=${PAGE}` }), runMs),
  [FAN_OUT]: fanOut,
  create: async (load, runMs) =>
    load.perCpuSecond(() => {
      const name = `c${(serial += 1)}`;
      return { method: 'POST', path: '/api/v1/namespaces/other/configmaps', body: { metadata: { name } } };
    }, runMs),
};

const clusters: TwinCluster[] = [];
try {
  const loads: ApiLoad[] = [];
  for (const maker of MAKERS) {
    const cluster = await openReleasedCluster();
    clusters.push(cluster);
    const { load } = await startServers(cluster, maker, pods);
    loads.push(load);
    for (const what of COMPILED) await CASES[what]?.(load, compileMs);
  }
  for (const count of counts) {
    for (const load of loads) await installKinds(load, count);
    for (const [what, measure] of Object.entries(CASES))
      console.log(`${count} definitions, ${what}: ${await inTurns(loads, measure)}`);
  }
} finally {
  for (const cluster of clusters) await cluster.close();
}

async function inTurns(loads: readonly ApiLoad[], measure: Case): Promise<string> {
  for (const load of loads) await measure(load, WARM_MS);
  const ratios: string[] = [];
  let own = 0;
  let upstream = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    const found: number[] = [];
    for (const load of loads) found.push(await measure(load, RUN_MS));
    const [ours = 0, theirs] = found;
    own += ours / ROUNDS;
    upstream += (theirs ?? 0) / ROUNDS;
    if (theirs !== undefined) ratios.push((ours / theirs).toFixed(2));
  }
  const beside = ratios.length === 0 ? '' : `; ${(own / upstream).toFixed(2)} × upstream's (${ratios.join(', ')})`;
  const memory = loads.map(({ pids: [apiServer = 0] }) => residentMib(apiServer)).join(' against ');
  return `${Math.round(own)} per CPU second${beside}; API server ${memory} MiB`;
}

/** Some pods change, and all who watch hear of each change. */
async function fanOut(load: ApiLoad, runMs: number): Promise<number> {
  const list = await load.ask({ method: 'GET', path: `${PODS_PATH}?limit=1` });
  const { metadata } = JSON.parse(list) as { metadata: { resourceVersion: string } };
  const path = `${PODS_PATH}?watch=1&resourceVersion=${metadata.resourceVersion}`;
  const { promise, resolve } = Promise.withResolvers<void>();
  let heard = 0;
  let due = Infinity;
  const watches = Array.from({ length: WATCHES }, () => load.watch(path));
  for (const watch of watches)
    watch.on('data', (part: Buffer) => {
      for (let at = part.indexOf(LINE_END); at >= 0; at = part.indexOf(LINE_END, at + 1)) heard += 1;
      if (heard >= due) resolve();
    });
  const taken = await load.cpuSecondsOf(async () => {
    let changes = 0;
    for (const endMs = performance.now() + runMs; performance.now() < endMs; changes += 1)
      await load.ask(patch(anyPod()));
    due = WATCHES * changes;
    if (heard < due) await promise;
  });
  for (const watch of watches) watch.destroy();
  return due / taken;
}
