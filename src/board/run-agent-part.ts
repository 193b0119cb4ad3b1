import { join } from 'node:path';
import { boardIpv6 } from '../api/ipv6-plan.ts';
import { copyLabel } from '../api/mirror-record.ts';
import { ensureServingCertificate, runKubeletCertificates } from '../bootstrap/kubelet-certificates.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import { dnsServiceAddress } from '../bootstrap/publish.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Runtime } from '../host/cri/cri.ts';
import { type LoadBalancerOptions, runLoadBalancer } from '../network/load-balancer/run-load-balancer.ts';
import type { NetworkOptions } from '../network/run-network.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { createInformer } from '../client/informer.ts';
import { nodes, persistentVolumes, serviceCidrs, services } from '../client/resources.ts';
import { HealthMetrics } from '../health/health-metrics.ts';
import { runHealth } from '../health/run-health.ts';
import { readStoreState } from '../health/store-state.ts';
import { systemClock } from '../process/clock.ts';
import { GrpcChannel } from '../wire/grpc/grpc-channel.ts';
import { defaultParts } from '../kubelet/default-parts.ts';
import type { KubeletParts } from '../kubelet/kubelet-parts.ts';
import { parseThresholds } from '../kubelet/eviction/thresholds.ts';
import { runKubeletWith } from '../kubelet/run-kubelet.ts';
import { liveEndpoints } from '../network/live-endpoints.ts';
import { PeerWatch } from '../network/peer-watch.ts';
import { runMirrorUnit } from '../mirror/mirror-unit.ts';
import { PodPolicies } from '../network/policy/pod-policies.ts';
import { runNetwork } from '../network/run-network.ts';
import { runProvisioner } from '../provisioner/run-provisioner.ts';
import { runProxy } from '../proxy/run-proxy.ts';
import { MAINTENANCE_PORT } from '../shelf/lifecycle/board-link.ts';
import { type Board, STORE_STATUS_URL } from './board.ts';
import { consoleAudit } from './console-audit.ts';
import { runMaintenance } from './maintenance/run-maintenance.ts';
import { nodeClient, openApiServers } from './node-client.ts';
import { openAutonomy } from './open-autonomy.ts';
import { openHomeLinks } from './open-home-links.ts';
import { protectServices } from './protect-services.ts';
import { addressWatch } from './watch-address.ts';
import { runFirstToEnd } from '../process/run-first-to-end.ts';

const KUBELET_PORT = 10_250;
const MAINTENANCE = { host: '0.0.0.0', port: MAINTENANCE_PORT };
const RUNTIME = 'unix:///run/containerd/containerd.sock';
const RUNTIME_CONNECT_MS = 5_000;
/** The unit's RuntimeDirectory: in memory. */
const RUN_DIR = '/run/bramble';
const SOFT_GRACE_SECONDS_MAX = 120;
const MIB = 2 ** 20;
/** What Bramble's own processes and containerd need (bench/memory-board.ts), so that pods are not promised it. */
const RESERVED_MEMORY_BYTES = { control: 352 * MIB, worker: 160 * MIB } as const;

/** What every board runs: kubelet, proxy, pod network, DNS and the folders of volumes, as one process over one set of caches. */
export async function runAgentPart(board: Board, signal: AbortSignal): Promise<void> {
  const { config, files, address, log } = board;
  await ensureServingCertificate(files, config.name, Date.now());
  void protectServices(RESERVED_MEMORY_BYTES[config.role], log);
  const servers = await openApiServers(board);
  const client = nodeClient(board, servers);
  const clock = systemClock;
  const autonomy = await openAutonomy(board, client);
  const { informers, client: saving } = autonomy;
  const peers = new PeerWatch({ clock, log: log.part('peers') });
  const known = { endpointSlices: autonomy.endpointSlices, nodes: informers.of(nodes), nodeName: config.name };
  const shared = {
    ...known,
    peers,
    services: informers.of(services),
    endpointSlices: liveEndpoints({ ...known, peers }),
    serviceCidrs: informers.of(serviceCidrs),
    clusterCidr: config.clusterCidr,
    serviceCidr: config.serviceCidr,
    ipv6Prefix: config.ipv6Prefix,
    apiAddress: config.apiAddress,
    clock,
  };
  const channel = new GrpcChannel({ url: RUNTIME, connectTimeoutMs: RUNTIME_CONNECT_MS });
  const rulesLost = new EventTarget();
  const onRulesLost = (): void => void rulesLost.dispatchEvent(new Event('lost'));
  const { promise: rulesReady, resolve: onRulesReady } = Promise.withResolvers<void>();
  const metrics = new HealthMetrics();
  const health = { client, nodes: shared.nodes, nodeName: config.name, metrics, root: '/', clock };
  const policies = new PodPolicies({
    ...shared,
    client: saving,
    correctPods: (pods) => autonomy.correctPods(pods),
    rulesLost,
    log: log.part('policy'),
  });
  const homeLinks = openHomeLinks(board, { client, nodes: shared.nodes.lister, channel });
  const parts: KubeletParts = {
    ...defaultParts(channel, log.part('kubelet')),
    services: shared.services,
    witnesses: autonomy.witnesses,
    nodes: () => shared.nodes.lister.list(),
    boardLink: config.shareImages ? autonomy.boardLink : undefined,
    dropLayers: async (stop) =>
      (await import('../kubelet/image/sharing/content-store.ts')).dropLayers(
        parts.images,
        new URL(RUNTIME).pathname,
        stop,
      ),
    onView: (view) => autonomy.reportFrom(() => view.pods()),
    guardPod: async (pod, addresses, stop) => policies.guard(pod, addresses, stop),
    podLinks: homeLinks.podLinks,
  };
  const mirroredVolumes = createInformer(client, persistentVolumes, {
    labelSelector: copyLabel(config.name),
    clock,
    log,
  });
  const control =
    config.role === 'control' ? (await import('./control-duties.ts')).controlDuties(board, RUN_DIR) : undefined;
  try {
    // Pods that end at a shutdown still need names and Services.
    await runFirstToEnd(
      { run: async (stop) => kubelet({ board, client: saving, parts, metrics }, stop) },
      [
        servers,
        informers,
        autonomy,
        peers,
        policies,
        ...homeLinks.parts,
        { run: async (stop) => runHealth({ ...health, log: log.part('health') }, stop) },
        {
          run: async (stop) =>
            runProxy({ ...shared, nodeAddresses: [address], onRulesLost, onRulesReady, log: log.part('proxy') }, stop),
        },
        {
          run: async (stop) => loadBalancer(board, client, { ...shared, rulesLost, rulesReady }, stop),
        },
        { run: async (stop) => network(board, saving, parts.runtime, { ...shared, rulesLost }, stop) },
        {
          run: async (stop) =>
            runProvisioner({ ...volumeOptions(board, parts.runtime), client, control, mirroredVolumes }, stop),
        },
        ...(control === undefined ? [] : [control]),
        {
          run: async (stop) =>
            runMirrorUnit({ informer: mirroredVolumes, dataDir: files.data, clock, log: log.part('mirror') }, stop),
        },
        ...addressWatch(board),
        { run: async (stop) => runMaintenance({ board, client, listen: MAINTENANCE, root: '/' }, stop) },
        {
          run: async (stop) =>
            runKubeletCertificates({ client, files, nodeName: config.name, address, clock, log }, stop),
        },
      ],
      signal,
    );
  } finally {
    client.close();
    channel.close();
  }
}

function volumeOptions(
  { config, files, address, log }: Board,
  runtime: Runtime,
): Omit<Parameters<typeof runProvisioner>[0], 'client'> {
  const [own, serving] = [keyPair(files, 'kubelet-client'), keyPair(files, 'kubelet-server')];
  const identity = {
    certFile: own.cert,
    keyFile: own.key,
    servingCertFile: serving.cert,
    servingKeyFile: serving.key,
    caFile: join(files.pki, 'ca.crt'),
  };
  const copies = { identity, runDir: RUN_DIR, runtime };
  return { nodeName: config.name, address, copies, clock: systemClock, log: log.part('volumes') };
}

async function loadBalancer(
  { config, address, interfaceName, log: boardLog }: Board,
  client: ApiClient,
  shared: Pick<
    LoadBalancerOptions,
    'services' | 'endpointSlices' | 'nodes' | 'nodeName' | 'peers' | 'rulesLost' | 'rulesReady'
  >,
  signal: AbortSignal,
): Promise<void> {
  const log = boardLog.part('load-balancer');
  const reporter = { component: 'bramble-load-balancer', host: config.name };
  const recorder = createEventRecorder({ ...reporter, client, clock: systemClock, log });
  await runLoadBalancer({ ...shared, nodeAddress: address, device: interfaceName, recorder, log }, signal);
}

type Caches = Pick<NetworkOptions, 'services' | 'endpointSlices' | 'nodes' | 'nodeName' | 'clusterCidr'>;

interface KubeletNeeds {
  readonly board: Board;
  readonly client: ApiClient;
  readonly parts: KubeletParts;
  readonly metrics: HealthMetrics;
}

async function kubelet({ board, client, parts, metrics }: KubeletNeeds, signal: AbortSignal): Promise<void> {
  const { config, files, address } = board;
  const serving = keyPair(files, 'kubelet-server');
  await runKubeletWith(
    parts,
    {
      nodeName: config.name,
      client,
      nodeIps: config.ipv6Prefix === undefined ? [address] : [address, boardIpv6(config.ipv6Prefix, address)],
      labels: config.labels,
      taints: config.taints,
      watchdogSeconds: config.watchdogSeconds,
      reserved: { memoryBytes: RESERVED_MEMORY_BYTES[config.role] },
      imageFallback: config.imageFallback,
      pullAhead: config.pullAhead,
      allowedUnsafeSysctls: config.allowedUnsafeSysctls,
      ...(config.evictionHard === undefined ? {} : { evictionHard: parseThresholds(config.evictionHard) }),
      evictionSoft: {
        thresholds: parseThresholds(config.evictionSoft ?? ''),
        graceMs: () => config.evictionSoftSeconds * 1000,
        podGraceSecondsMax: SOFT_GRACE_SECONDS_MAX,
      },
      hasCloudController: config.cloudProvider === 'external',
      clusterDns: [dnsServiceAddress(config.serviceCidr)],
      clusterDomain: config.clusterDomain,
      rootDir: files.kubelet,
      server: {
        address: '0.0.0.0',
        port: KUBELET_PORT,
        certFile: serving.cert,
        keyFile: serving.key,
        clientCaFile: join(files.pki, 'ca.crt'),
        consoleAudit: config.console ? consoleAudit(board, client) : undefined,
        moreMetrics: async () =>
          `${await metrics.registry.metrics()}\n${config.role === 'control' ? await readStoreState(`${STORE_STATUS_URL}/metrics`) : ''}`,
      },
    },
    signal,
  );
}

async function network(
  board: Board,
  client: ApiClient,
  runtime: Runtime,
  caches: Caches & { readonly rulesLost: EventTarget },
  signal: AbortSignal,
): Promise<void> {
  const { serviceCidr, clusterDomain, ipv6Prefix, podNetwork, dnsServer } = board.config;
  const choices = { podNetwork, dnsServer, nodeAddress: board.address };
  const ipv6 = ipv6Prefix === undefined ? undefined : { prefix: ipv6Prefix, nodeAddress: board.address };
  const log = board.log.part('network');
  // The runtime's sandboxes say which pod addresses are still in use after a pulled plug.
  const liveSandboxes = async (stop: AbortSignal): Promise<ReadonlySet<string>> =>
    new Set((await runtime.listSandboxes(stop)).map(({ id }) => id));
  await runNetwork(
    {
      ...caches,
      ...choices,
      client,
      serviceCidr,
      clusterDomain,
      ipv6,
      uplink: board.interfaceName,
      liveSandboxes,
      log,
    },
    signal,
  );
}
