/**
 * Runs Gateway API's conformance suite without boards; README.md says what is real.
 *
 *   sudo unshare --net node test/gateway-conformance/simulated.ts <folder of build.sh> <2.6 or 3.0> [flags of the suite]
 */
import { join, resolve } from 'node:path';
import { createInformer } from '../../src/client/informer.ts';
import { pods } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { until } from '../controller/real-cluster.ts';
import { VERSIONS } from '../ingress/rig/programs.ts';
import { POOL, startOneBoard } from './one-board.ts';
import { SimulatedPods } from './simulated-pods.ts';
import { GATEWAY_CLASS, runSuite } from './suite.ts';

const [, , given, wanted, ...flags] = process.argv;
const version = VERSIONS.find((one) => one === wanted);
if (given === undefined || version === undefined)
  throw new Error(`give the folder that build.sh has filled, and HAProxy's version: ${VERSIONS.join(' or ')}`);
const folder = resolve(given);
const { cluster, rig, end } = await startOneBoard(version);
const programs = new SimulatedPods(cluster.admin, join(folder, 'bin/echo-basic'), rig.folder);
process.on('exit', () => programs.endAll());
cluster.boards.isReady = (pod) => {
  if (pod.status?.podIP === undefined) return false;
  programs.start(pod).catch((error: unknown) => console.error('a pod does not start', error));
  return true;
};
const stop = new AbortController();
const informer = createInformer(cluster.admin, pods, { log: silentLog });
informer.onChange((before, now) => now === undefined && programs.end(before?.metadata?.uid ?? ''));
const watching = informer.run(stop.signal);
await until(async () => cluster.apply(GATEWAY_CLASS).then(Boolean, () => false));
await cluster.kubectl('wait', '--for=condition=Accepted', `gatewayclass/${GATEWAY_CLASS.metadata.name}`);
process.exitCode = await runSuite({
  folder,
  kubeconfig: join(cluster.api.folder, 'kubeconfig'),
  spareAddress: POOL.last,
  flags,
});
stop.abort();
await watching;
programs.endAll();
await end();
