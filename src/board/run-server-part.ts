import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ipv6Ranges } from '../api/ipv6-plan.ts';
import { userAgent } from '../api/version.ts';
import { runApiServer } from '../apiserver/run-apiserver.ts';
import { type ControlKeys, readControlKeys, ringKeyFile, ROTATION_FILES } from '../bootstrap/authorities.ts';
import { sharedApiNames } from '../bootstrap/board-certificates.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import { keepControlLabel } from '../bootstrap/control-label.ts';
import { announcementOf } from '../bootstrap/discovery.ts';
import { readHeardBoards } from '../bootstrap/heard-boards.ts';
import {
  memberUrls,
  promoteWhenReady,
  readStoreMember,
  type StoreMember,
  writeStoreMember,
} from '../bootstrap/join-store.ts';
import { storeClientTls } from '../bootstrap/join.ts';
import { runSettingsPublisher } from '../bootstrap/publish-settings.ts';
import { publishCluster } from '../bootstrap/publish.ts';
import { runCertificateRenewal } from '../bootstrap/renew-certificates.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { runLeaderElection } from '../client/leader-election.ts';
import { createLeaderMetrics } from '../client/leader-metrics.ts';
import { leadingClient } from '../client/leading-client.ts';
import { runControllers } from '../controller/run-controllers.ts';
import { runAnnouncer } from '../host/mdns.ts';
import { createNetLinks } from '../host/net-links.ts';
import { publicKeyHash } from '../pki/pki.ts';
import { systemClock } from '../process/clock.ts';
import { collectProcessMetrics, MetricRegistry } from '../process/metrics.ts';
import { pause } from '../process/pause.ts';
import { runTogether, type Runnable } from '../process/run-together.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { runFloatingAddress } from '../network/floating-address.ts';
import { ACCESS_LOG } from '../api/load-balancer.ts';
import { runInstaller } from '../ingress/definitions/install-definitions.ts';
import { Haproxy } from '../ingress/haproxy/engine.ts';
import { runIngress } from '../ingress/run-ingress.ts';
import { runScheduler } from '../scheduler/run-scheduler.ts';
import { EtcdClient } from '../store/client/etcd-client.ts';
import { boardMemoryBytes } from './memory-limits.ts';
import { API_PORT, type Board, serverIdentity } from './board.ts';
import { parseServerFlags } from './flags/api-server-flags.ts';
import { localClient } from './local-client.ts';
import { followFormerNetworks, untilAddressIsFree } from './new-router.ts';
import { liftOwnRemoval } from './own-removal.ts';
import { HEALTH_PATHS, runPartServer } from './part-server.ts';
import { runPage } from './run-page.ts';
import { addressWatch } from './watch-address.ts';

const LOCAL_STORE = 'https://127.0.0.1:2379';
/** Upstream's: `kube-scheduler --secure-port`, and that of kube-controller-manager. */
const SCHEDULER_PORT = 10_259;
const CONTROLLERS_PORT = 10_257;
const LISTEN_AGAIN_MS = 30_000;
const PUBLISH_AGAIN_MS = 1_000;
const VOTE_TIMEOUT_MS = 2_000;
const VOTE_PATIENCE_MS = 10_000;

/**
 * What a control board runs besides its store: API server, scheduler, controllers, the floating address, its
 * announcement to other boards and the renewal of its certificates.
 */
export async function runServerPart(board: Board, signal: AbortSignal): Promise<void> {
  const { files, config, address, log } = board;
  const keys = await readControlKeys(files);
  if (keys === undefined) throw new Error('this board has no control keys yet: `bramble join` fetches them');
  const member = await readStoreMember(files.storeMember, address);
  if (member === undefined) throw new Error('this board is no member of a store yet: `bramble join` makes it one');
  const clock = systemClock;
  // Not after the vote: certificates that were made while the clock was ahead are what keeps the member from its peers.
  const renewal: Runnable = {
    run: async (stop) => runCertificateRenewal({ files, config, keys, address, clock, log }, stop),
  };
  const serving: Runnable = { run: async (stop) => serve(board, keys, member, stop) };
  await runTogether([renewal, serving, ...addressWatch(board)], signal);
}

async function serve(board: Board, keys: ControlKeys, member: StoreMember, signal: AbortSignal): Promise<void> {
  // Pages are served from the last good configuration while the store has no majority.
  await ingressEngine(board)
    .resume(board.address, signal)
    .catch((error: unknown) => board.log.warn('Ingresses wait for the API', { error }));
  await waitForVote(board, member, signal);
  const { apiAddress } = board.config;
  const names = serverIdentity(board);
  const metrics = { scheduler: new MetricRegistry(), controllers: new MetricRegistry() };
  const parts: Runnable[] = [
    { run: async (stop) => promote(board, member, stop).then(async () => untilAborted(stop)) },
    { run: async (stop) => apiServer(board, member, metrics.scheduler, stop) },
    { run: async (stop) => scheduler(board, names, metrics.scheduler, stop) },
    { run: async (stop) => controllers(board, { ...names, keys, metrics: metrics.controllers }, stop) },
    { run: async (stop) => publish(board, keys, stop) },
    ...(board.config.page ? [{ run: async (stop: AbortSignal) => runPage(board, stop) }] : []),
    { run: async (stop) => announce(board, keys, stop) },
    { run: async (stop) => networkSettings(board, stop) },
    { run: async (stop) => ingress(board, names.identity, stop) },
    ...(apiAddress === undefined ? [] : [floatingAddress(board, apiAddress, names.identity)]),
  ];
  await runTogether(parts, signal);
}

/** Waits until the member on this board can serve the API server; not for long when there are other members to turn to. */
async function waitForVote(board: Board, member: StoreMember, signal: AbortSignal): Promise<void> {
  const patience = member.otherClientUrls.length === 0 ? [] : [AbortSignal.timeout(VOTE_PATIENCE_MS)];
  await promote(board, member, AbortSignal.any([signal, ...patience])).catch(async (error: unknown) => {
    signal.throwIfAborted();
    if (await (await import('./member-calls.ts')).isRemoved(board, signal)) {
      board.log.warn('this board was removed from the cluster, and serves nothing: give it a new card');
      await untilAborted(signal);
      signal.throwIfAborted();
    }
    board.log.warn('the store member here does not vote yet: the API is served from the others meanwhile', { error });
  });
}

/** Settles when this board's member of the store votes. */
async function promote({ config, files, log }: Board, member: StoreMember, signal: AbortSignal): Promise<void> {
  const open = (endpoints: readonly string[]): EtcdClient =>
    new EtcdClient({ endpoints, tls: () => storeClientTls(files), timeoutMs: VOTE_TIMEOUT_MS });
  const local = open([LOCAL_STORE]);
  let last: { urls: string; client: EtcdClient | undefined } = { urls: '', client: undefined };
  // Boards that were heard of come first: the others may have new addresses too.
  const others = (): EtcdClient | undefined => {
    const heard = Array.from(readHeardBoards(files.heardBoards).values(), (address) => memberUrls(address).clientUrl);
    const urls = member.otherClientUrls.length === 0 ? [] : [...new Set([...heard, ...member.otherClientUrls])];
    if (urls.join() !== last.urls) {
      last.client?.close();
      last = { urls: urls.join(), client: open(urls) };
    }
    return last.client;
  };
  try {
    await promoteWhenReady({ local, others }, { name: config.name, peerUrl: member.peerUrl }, log, signal);
  } finally {
    local.close();
    last.client?.close();
  }
}

async function apiServer(
  { files, config, address, log }: Board,
  member: StoreMember,
  moreMetrics: MetricRegistry,
  signal: AbortSignal,
): Promise<void> {
  const pki = (name: string): string => join(files.pki, name);
  const [serving, kubelet, store, frontProxy] = [
    keyPair(files, 'apiserver'),
    keyPair(files, 'apiserver-kubelet-client'),
    keyPair(files, 'store-client'),
    keyPair(files, 'front-proxy-client'),
  ];
  // Where the others are, for a start at which the member here cannot say.
  const remember = async (otherClientUrls: readonly string[]): Promise<void> =>
    writeStoreMember(files.storeMember, { ...member, otherClientUrls }).catch((error: unknown) =>
      log.warn('cannot write down where the other members of the store are', { error }),
    );
  const chosen = parseServerFlags(config.apiServerFlags);
  await runApiServer(
    {
      ...chosen,
      etcdServers: [LOCAL_STORE, ...member.otherClientUrls],
      etcdMembers: { ownUrl: member.clientUrl, onChange: (urls) => void remember(urls) },
      etcdTls: { caFile: pki('store-ca.crt'), certFile: store.cert, keyFile: store.key },
      encryption: { ...chosen.encryption, clusterKeyFile: ringKeyFile(files) },
      bindAddress: '0.0.0.0',
      securePort: API_PORT,
      tlsCertFile: serving.cert,
      tlsPrivateKeyFile: serving.key,
      clientCaFile: pki('ca.crt'),
      renewsExpiredBoards: true,
      serviceAccountIssuer: `https://kubernetes.default.svc.${config.clusterDomain}`,
      serviceAccountSigningKeyFile: pki('sa.key'),
      serviceAccountKeyFiles: [pki(ROTATION_FILES.otherTokenKey)].filter((path) => existsSync(path)),
      apiAudiences: [],
      kubelet: { caFile: pki('ca.crt'), certFile: kubelet.cert, keyFile: kubelet.key },
      proxyClient: { certFile: frontProxy.cert, keyFile: frontProxy.key },
      requestHeader: { clientCaFile: pki('front-proxy-ca.crt'), allowedNames: ['front-proxy-client'] },
      advertiseAddress: address,
      serviceClusterIpRange: [
        config.serviceCidr,
        ...(config.ipv6Prefix === undefined ? [] : [ipv6Ranges(config.ipv6Prefix).services]),
      ].join(),
      moreMetrics,
    },
    signal,
  );
}

/**
 * Health and metrics of a part where a cluster's Prometheus looks for them (0.1 MB each at rest). A port that another
 * program holds must not cost the board its API server: tried again.
 */
async function sayHow(
  { files, log }: Board,
  {
    client,
    metrics,
    securePort,
    engine,
  }: { client: ApiClient; metrics: MetricRegistry; securePort: number; engine?: Haproxy },
  signal: AbortSignal,
): Promise<void> {
  const { cert: certFile, key: keyFile } = keyPair(files, 'apiserver');
  const options = {
    bindAddress: '0.0.0.0',
    securePort,
    alwaysAllowPaths: HEALTH_PATHS,
    serving: { certFile, keyFile },
    clientCaFile: join(files.pki, 'ca.crt'),
  };
  const ofProcess = new MetricRegistry(); // the API server's /metrics shows the scheduler's, and has its own
  collectProcessMetrics(ofProcess);
  const ofRoutes = { metrics: async (): Promise<string> => engine?.metrics(signal) ?? '' };
  const pages = new Map(engine && [[ACCESS_LOG.path, async (): Promise<string> => engine.accessLog(signal)]]);
  while (!signal.aborted) {
    await runPartServer(
      options,
      { metrics: [metrics, ofProcess, ofRoutes], pages, checks: [] },
      { client, log },
      signal,
    ).catch((error: unknown) => {
      if (!signal.aborted) log.warn('health and metrics are not served', { securePort, error });
    });
    await pause(systemClock, LISTEN_AGAIN_MS, signal);
  }
}

type Names = ReturnType<typeof serverIdentity>;

async function scheduler(board: Board, names: Names, metrics: MetricRegistry, signal: AbortSignal): Promise<void> {
  const client = localClient(board, 'scheduler', userAgent('scheduler'));
  const log = board.log.part('scheduler');
  const lease = { namespace: 'kube-system', name: 'kube-scheduler' };
  const onLeading = createLeaderMetrics(metrics, lease.name);
  const election = { ...names, client, lease, onLeading, isGated: true, clock: systemClock, log };
  const part = async (stop: AbortSignal): Promise<void> =>
    runLeaderElection(
      election,
      async (leading, gate) => runScheduler({ client: leadingClient(client, gate), log, metrics }, leading),
      stop,
    );
  try {
    const told = { client, metrics, securePort: SCHEDULER_PORT };
    await runTogether([{ run: part }, { run: async (stop) => sayHow(board, told, stop) }], signal);
  } finally {
    client.close();
  }
}

async function controllers(
  board: Board,
  { keys, metrics, ...names }: Names & { keys: ControlKeys; metrics: MetricRegistry },
  signal: AbortSignal,
): Promise<void> {
  const client = localClient(board, 'controller-manager', userAgent('controller-manager'));
  const { clusterCidr, ipv6Prefix } = board.config;
  const log = board.log.part('controller-manager');
  try {
    const apiNames = new Set(sharedApiNames(board.config));
    const links = createNetLinks();
    const whoHas = async (address: string, stop: AbortSignal): Promise<string | undefined> =>
      links.whoHas(address, board.interfaceName, stop);
    const cluster = { authority: keys.cluster, apiNames, whoHas, clusterCidr, ipv6Prefix, networks: board.networks };
    const chosen = board.config.cloudProvider === 'external' ? ['*', '-service-lb-controller'] : ['*'];
    const own = { ...names, ...cluster, controllers: chosen, client, metrics, clock: systemClock, log };
    const told = { client, metrics, securePort: CONTROLLERS_PORT, engine: ingressEngine(board) };
    const parts = [
      { run: async (stop: AbortSignal) => runControllers(own, stop) },
      { run: async (stop: AbortSignal) => sayHow(board, told, stop) },
    ];
    await runTogether(parts, signal);
  } finally {
    client.close();
  }
}

/** Publishes what boards need, once; then keeps the role on this board's Node. */
async function publish(board: Board, keys: ControlKeys, signal: AbortSignal): Promise<void> {
  const { files, config } = board;
  const log = board.log.part('publish');
  const client = localClient(board, 'admin', userAgent('publish'));
  try {
    for (let done = false; !done && !signal.aborted;) {
      done = await publishCluster(client, { files, config, keys, log }, signal).then(
        () => true,
        (error: unknown) => {
          log.debug('the API does not take what boards need yet', { error });
          return false;
        },
      );
      if (!done) await pause(systemClock, PUBLISH_AGAIN_MS, signal);
    }
    if (!signal.aborted) await liftOwnRemoval(client, board, signal);
    if (!signal.aborted) await keepControlLabel(client, config.name, log, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    client.close();
  }
}

async function networkSettings(board: Board, signal: AbortSignal): Promise<void> {
  const client = localClient(board, 'admin', userAgent('settings'));
  const log = board.log.part('settings');
  try {
    const publisher = async (stop: AbortSignal): Promise<void> =>
      runSettingsPublisher({ client, files: board.files, clock: systemClock, log }, stop);
    await runTogether([{ run: publisher }, { run: async (stop) => followFormerNetworks(client, board, stop) }], signal);
  } finally {
    client.close();
  }
}

function ingressEngine({ files, log }: Board): Haproxy {
  return new Haproxy({
    savedFile: join(files.data, 'ingress.json'),
    memoryBytes: boardMemoryBytes,
    log: log.part('ingress'),
  });
}

async function ingress(board: Board, identity: string, signal: AbortSignal): Promise<void> {
  const { config, address } = board;
  const { name: nodeName, clusterDomain, clusterCidr, serviceCidr, apiAddress, pageName } = config;
  const clusterRanges = [clusterCidr, serviceCidr, ...(apiAddress === undefined ? [] : [`${apiAddress}/32`])];
  const engine = ingressEngine(board);
  const client = localClient(board, 'floating-address', userAgent('ingress'));
  const log = board.log.part('ingress');
  const clock = systemClock;
  const recorder = createEventRecorder({ component: 'bramble-ingress', host: config.name, client, clock, log });
  try {
    const options = {
      client,
      nodeName,
      identity,
      address,
      clusterDomain,
      clusterRanges,
      pageName,
      engine,
      recorder,
      clock,
      log,
    };
    await runTogether(
      [{ run: async (stop) => runInstaller(options, stop) }, { run: async (stop) => runIngress(options, stop) }],
      signal,
    );
  } finally {
    client.close();
  }
}

async function announce({ config, address, log }: Board, keys: ControlKeys, signal: AbortSignal): Promise<void> {
  const onError = (error: unknown): void => log.warn('multicast DNS failed', { error });
  const server = { address, port: API_PORT, caHash: publicKeyHash(keys.cluster.certPem) };
  await runAnnouncer(announcementOf(config, server), { address, onError }, signal);
}

function floatingAddress(board: Board, address: string, identity: string): Runnable {
  return {
    run: async (signal) => {
      const client = localClient(board, 'floating-address', userAgent('floating-address'));
      const log = board.log.part('floating-address');
      try {
        const isAlone = async (): Promise<boolean> =>
          (await readStoreMember(board.files.storeMember, board.address))?.otherClientUrls.length === 0;
        if (board.networks.former.length > 0)
          await untilAddressIsFree(board, { address, links: createNetLinks() }, signal);
        await runFloatingAddress({ client, address, device: board.interfaceName, identity, isAlone, log }, signal);
      } finally {
        client.close();
      }
    },
  };
}
