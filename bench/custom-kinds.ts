import { startApiServer, startStore, type Maker } from '../test/cli/twin/twin-cluster.ts';
import { ApiLoad } from './api-load.ts';
import { MAKERS, openReleasedCluster } from './build.ts';
import { cpuSeconds, processOn, residentMib } from './cpu-seconds.ts';
import { installKinds, listKind } from './definitions.ts';

/**
 * What CustomResourceDefinitions cost an API server that starts: time until it answers for the last of them, and memory after
 * each kind was listed once. Beside kube-apiserver where BRAMBLE_TWIN_DIR names the folder of it:
 * `node bench/custom-kinds.ts [definitions=1,50,200]`.
 */
const [counts = '1,50,200'] = process.argv.slice(2);

for (const count of counts.split(',').map(Number)) {
  const results: Readonly<Record<string, number>>[] = [];
  for (const maker of MAKERS) results.push(await measure(maker, count));
  const [ours = {}, theirs] = results;
  const told = Object.entries(ours).map(([unit, own]) => {
    const beside = theirs === undefined ? '' : ` (${(own / (theirs[unit] ?? NaN)).toFixed(2)} of upstream's)`;
    return `${own.toPrecision(3)} ${unit}${beside}`;
  });
  console.log(`${count} definitions: ${told.join(', ')}`);
}

async function measure(maker: Maker, count: number): Promise<Readonly<Record<string, number>>> {
  const cluster = await openReleasedCluster();
  try {
    const store = await startStore(cluster, maker);
    const firstPort = await startApiServer(cluster, maker, store, 'first');
    await installKinds(await ApiLoad.open(cluster, firstPort, () => []), count);
    process.kill(processOn(firstPort), 'SIGKILL');
    const startMs = performance.now();
    const port = await startApiServer(cluster, maker, store);
    const load = await ApiLoad.open(cluster, port, () => []);
    await listKind(load, count - 1);
    const start = { 's to start': (performance.now() - startMs) / 1000, 's of CPU': cpuSeconds(processOn(port)) };
    for (let i = 0; i < count; i += 1) await listKind(load, i);
    return { ...start, MiB: residentMib(processOn(port)) };
  } finally {
    await cluster.close();
  }
}
