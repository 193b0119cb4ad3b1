import { setTimeout as sleep } from 'node:timers/promises';
import { startApiServer, startStore, type Maker, type TwinCluster } from '../test/cli/twin/twin-cluster.ts';
import { openReleasedCluster } from './build.ts';
import { ApiLoad, each, makeServiceAccount, PODS_PATH, webPod } from './api-load.ts';
import { processOn, processWith, residentMib } from './cpu-seconds.ts';

/**
 * What many pods cost: memory of API server and store once all is quiet, and how long the API server takes from its start
 * until it has listed them. Beside kube-apiserver with etcd (of the PATH) where BRAMBLE_TWIN_DIR names the folder of it:
 * `node bench/many-pods.ts [pods=20000]`. Five minutes.
 */
const [pods = 20_000] = process.argv.slice(2).map(Number);
/** Until caches and logs have come to rest. */
const QUIET_MS = 30_000;

interface Result {
  readonly apiServerMib: number;
  readonly storeMib: number;
  readonly restartSeconds: number;
}

const ours = await measure('bramble');
const theirs = process.env['BRAMBLE_TWIN_DIR'] === undefined ? undefined : await measure('upstream');
print('memory of the API server', 'MiB', ({ apiServerMib }) => apiServerMib);
print('memory of the store', 'MiB', ({ storeMib }) => storeMib);
print('start of the API server until all pods are listed', 's', ({ restartSeconds }) => restartSeconds);

function print(what: string, unit: string, read: (result: Result) => number): void {
  const ratio =
    theirs === undefined ? '' : `; upstream's ${read(theirs)} ${unit}, ${(read(theirs) / read(ours)).toFixed(2)} ×`;
  console.log(`${pods} pods, ${what}: ${read(ours)} ${unit}${ratio}`);
}

async function measure(maker: Maker): Promise<Result> {
  const cluster = await openReleasedCluster();
  try {
    const store = await startStore(cluster, maker);
    const port = await startApiServer(cluster, maker, store, 'first');
    const first = await ApiLoad.open(cluster, port, () => []);
    await makeServiceAccount(first);
    await each(pods, async (i) => first.ask({ method: 'POST', path: PODS_PATH, body: webPod(`p${i}`) }));
    await sleep(QUIET_MS);
    const apiServerMib = residentMib(processOn(port));
    const storeMib = residentMib(processWith(`--listen-client-urls=${store}`));
    first.close();
    process.kill(processOn(port), 'SIGKILL');
    return { apiServerMib, storeMib, restartSeconds: await restart(cluster, maker, store) };
  } finally {
    await cluster.close();
  }
}

async function restart(cluster: TwinCluster, maker: Maker, store: string): Promise<number> {
  const startMs = performance.now();
  const load = await ApiLoad.open(cluster, await startApiServer(cluster, maker, store), () => []);
  // From the cache, as kubelets and controllers ask when they start.
  await load.ask({ method: 'GET', path: `${PODS_PATH}?resourceVersion=0` });
  load.close();
  return Number(((performance.now() - startMs) / 1000).toFixed(1));
}
