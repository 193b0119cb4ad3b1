import { networkInterfaces } from 'node:os';
import type { Test } from 'tap';
import { NETWORK_SETTINGS } from '../../src/api/load-balancer.ts';
import { createEventRecorder } from '../../src/client/event-recorder.ts';
import { createInformer } from '../../src/client/informer.ts';
import { configMaps, endpointSlices, nodes, services } from '../../src/client/resources.ts';
import { exec } from '../../src/host/exec.ts';
import { installDefinitions } from '../../src/ingress/definitions/install-definitions.ts';
import { runIngress } from '../../src/ingress/run-ingress.ts';
import { NodeLease } from '../../src/kubelet/node/node-lease.ts';
import { systemClock as clock } from '../../src/process/clock.ts';
import { type Log, silentLog } from '../../src/process/log.ts';
import { runTogether } from '../../src/process/run-together.ts';
import { runProxy } from '../../src/proxy/run-proxy.ts';
import { clientAs, type RealCluster, startRealCluster } from '../controller/real-cluster.ts';
import { EngineRig } from '../ingress/rig/engine-rig.ts';
import type { Version } from '../ingress/rig/programs.ts';
import { BRIDGE } from './simulated-pods.ts';

export interface OneBoard {
  readonly cluster: RealCluster;
  readonly rig: EngineRig;
  readonly end: () => Promise<void>;
}

export const BOARD_ADDRESS = '192.0.2.10';
const [nodeName, address, clusterCidr] = ['c1', BOARD_ADDRESS, '10.244.0.0/16'];
/** The pool of LoadBalancer addresses. */
export const POOL = { first: '192.0.2.100', last: '192.0.2.199' };

const say = (message: string, fields?: object): void => console.error(message, fields);
const log: Log = { ...silentLog, warn: say, error: say, part: () => log };

/**
 * Starts the real API server, controllers, proxy, Ingress part and HAProxy in this network namespace, which must be a new one.
 * The Node and its kubelet are simulated.
 */
export async function startOneBoard(version: Version): Promise<OneBoard> {
  if (Object.keys(networkInterfaces()).length > 0)
    throw new Error('this changes the network: run it by "sudo unshare --net"');
  // HAProxy and pods are ended at this process's exit, which a signal would skip.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
  const { name } = BRIDGE;
  const network = [
    'link set lo up',
    `link add ${name} up type bridge`,
    `address add ${address}/24 dev ${name}`,
    `address add ${BRIDGE.address}/16 dev ${name}`,
    `route add default dev ${name}`,
  ];
  for (const command of network) await exec(['ip', ...command.split(' ')]);
  const ends: (() => unknown)[] = [];
  const cluster = await startRealCluster({ teardown: (end: () => unknown) => ends.push(end) } as unknown as Test, {
    boards: [nodeName],
  });
  const { admin, api } = cluster;
  await admin.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: NETWORK_SETTINGS,
    data: { loadBalancerAddresses: `${POOL.first}-${POOL.last}` },
  });
  const client = clientAs(api, await api.issueClient(nodeName, ['system:bramble:control-boards']));
  const rig = await EngineRig.open(version);
  const stop = new AbortController();
  await installDefinitions(client, stop.signal);
  const informers = {
    services: createInformer(admin, services, { log }),
    endpointSlices: createInformer(admin, endpointSlices, { log }),
    nodes: createInformer(admin, nodes, { log }),
  };
  const proxy = { ...informers, nodeName, nodeAddresses: [address], clusterCidr, log };
  const recorder = createEventRecorder({ component: 'bramble-ingress', host: nodeName, client, clock, log });
  const names = {
    clusterDomain: 'cluster.local',
    clusterRanges: [clusterCidr],
    pageName: 'bramble.local',
    identity: nodeName,
  };
  const ingress = { ...names, client, nodeName, address, engine: rig.engine, recorder, clock, log };
  const running = runTogether(
    [
      ...Object.values(informers),
      new NodeLease({
        client: admin,
        clock,
        log,
        node: () => undefined,
        nodeName,
        durationSeconds: 120,
        renewMs: 4000,
      }),
      { run: async (signal) => runProxy(proxy, signal) },
      { run: async (signal) => runIngress(ingress, signal) },
    ],
    stop.signal,
  );
  const end = async (): Promise<void> => {
    stop.abort();
    await running;
    await rig.close();
    client.close();
    for (const one of ends) await one();
  };
  return { cluster, rig, end };
}
