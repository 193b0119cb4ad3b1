import { join } from 'node:path';
import type { ObjectReference, Pod } from '../api/objects.ts';
import { isPodTerminal } from '../api/pod-facts.ts';
import { standbyImagesOf } from '../api/standby-images.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import { createInformer } from '../client/informer.ts';
import { nodes, pods, runtimeClasses, serviceAccountTokens, services } from '../client/resources.ts';
import type { Runnable } from '../process/run-together.ts';
import type { Board } from '../host/board.ts';
import type { EvictionManager } from './eviction/eviction-manager.ts';
import { makeEviction, makeImageGarbage } from './eviction/make-eviction.ts';
import { ContainerMetrics } from './container-metrics.ts';
import { DevicePlugins } from './devices/device-plugins.ts';
import { fieldValue, resourceValue } from './container/downward-value.ts';
import type { BoardResources } from './container/downward-value.ts';
import { DeviceDrivers } from './devices/device-drivers.ts';
import { PodDevices } from './devices/pod-devices.ts';
import { GoBackoff } from './go-backoff.ts';
import { ImagePuller } from './image/image-puller.ts';
import { mendingLostBlobs } from './image/lost-blobs.ts';
import { fromRegistry, HOSTS_FOLDERS, type PullRoute, throughBoards } from './image/pull-route.ts';
import { readPullSecrets } from './image/read-pull-secrets.ts';
import { registryAnswers } from './image/registry-reach.ts';
import { Kubelet } from './kubelet.ts';
import type { KubeletDeps } from './kubelet-deps.ts';
import type { CompleteKubeletOptions } from './kubelet-options.ts';
import type { KubeletParts } from './kubelet-parts.ts';
import { ProbeCounts } from './probes/probe-counts.ts';
import type { ProbeHost, ProbeRunner } from './probes/prober.ts';
import { readHostDns } from './sandbox/host-dns.ts';
import { UserNamespaces } from './sandbox/user-namespaces.ts';
import { nodeFactsReader } from './node/node-facts.ts';
import type { RuntimeVersion } from '../host/cri/cri.ts';
import { allocatable } from './node/node-object.ts';
import type { NodeEvent } from './node/node-events.ts';
import { NodeLease } from './node/node-lease.ts';
import { NodeReporter } from './node/node-reporter.ts';
import { solePodRecordsIn } from './node/sole-pod-records.ts';
import { SolePods } from './node/sole-pods.ts';
import { ObjectCache } from './object-cache.ts';
import { labelRefusal, refusal, resizeRefusal } from './pod-admission.ts';
import { PodCgroups } from './sandbox/pod-cgroups.ts';
import { makeSandboxSlots } from './sandbox/start-sandbox.ts';
import { podEventSink } from './pod-event-sink.ts';
import { allContainers, podUid } from './pod-identity.ts';
import { ProbeResultStore } from './probes/probe-result-store.ts';
import type { RuntimeMetrics } from './runtime-metrics.ts';
import { WorkMetrics } from './work-metrics.ts';
import { shrinkRefusal } from './resize-allocation.ts';
import { POD_UID } from './runtime/cri-labels.ts';
import { RuntimeHealth } from './node/runtime-health.ts';
import { sysctlRefusal } from './sysctl-admission.ts';
import type { DownwardItem } from './volumes/volume-plugin.ts';
import { withPodLimits } from './container/container-resources.ts';

/** A container that ended is held back for 10 s, doubling to 5 min; ten minutes of quiet forget it. */
const CRASH_BACKOFF_INITIAL_MS = 10_000;
const CRASH_BACKOFF_MAX_MS = 300_000;
const CGROUP_MOUNT = '/sys/fs/cgroup';

/** What is known before the core is put together. */
export interface KubeletContext {
  readonly parts: KubeletParts;
  readonly options: CompleteKubeletOptions;
  readonly board: Board;
  readonly version: RuntimeVersion;
  readonly recorder: EventRecorder;
  /** Metrics of the runtime among the parts. */
  readonly metrics: RuntimeMetrics;
}

/** The core and what runs beside it. */
export interface AssembledKubelet {
  readonly kubelet: Kubelet;
  readonly deps: KubeletDeps;
  readonly reporter: NodeReporter;
  readonly route: PullRoute;
  /** To be run together with the kubelet. */
  readonly others: readonly Runnable[];
  /** Makes the Node not ready, so that traffic and new pods go elsewhere. */
  readonly announceShutdown: () => void;
}

/** Puts the core together: who needs whom. Nothing runs yet. */
export function assembleKubelet(context: KubeletContext): AssembledKubelet {
  const { parts, options, board, version, recorder } = context;
  const { clock, log, runtime } = parts;
  const { client, nodeName } = options;
  const ownServices = parts.services === undefined ? [createInformer(client, services, { clock, log })] : [];
  const serviceInformer = parts.services ?? ownServices[0];
  const fieldSelector = `spec.nodeName=${nodeName}`;
  const podInformer = createInformer(client, pods, { fieldSelector, clock, log });
  const health: RuntimeHealth = new RuntimeHealth({ runtime, clock, log, onChange: () => reporter.poke() });
  const emit = ({ type, reason, message }: NodeEvent): void =>
    recorder.record(aboutNode(nodeName), type, reason, message);
  let isShuttingDown = false;
  const announceShutdown = (): void => {
    isShuttingDown = true;
    reporter.poke();
  };
  const problems = (): readonly string[] => {
    if (isShuttingDown) return ['node is shutting down'];
    const own = kubelet.problem();
    return own === undefined ? health.problems() : [...health.problems(), own];
  };
  const reporter: NodeReporter = new NodeReporter({
    client,
    nodeName,
    clock,
    log,
    labels: options.labels,
    taints: options.taints,
    facts: nodeFactsReader({
      parts,
      options,
      board,
      version,
      known: async (signal) => health.asked(signal),
      problems,
      pressures: () => eviction.pressures,
      standby: () => standbyImagesOf(reporter.node),
      devices: () => devices.counts(),
    }),
    emit,
    checkMs: options.statusCheckMs,
    reportMs: options.statusReportMs,
  });
  const devices: DevicePlugins = new DevicePlugins({
    rootDir: options.rootDir,
    clock,
    log: log.part('devices'),
    pods: () => kubelet.pods(),
    onChange: () => reporter.poke(),
  });
  const imageGarbage = makeImageGarbage(parts, emit);
  const eviction = makeEviction(context, {
    kubelet: () => kubelet,
    podsMemory: async () => deps.cgroups.podsMemory(),
    imageGarbage,
    emit,
    onChange: () => reporter.poke(),
  });
  const solePods: SolePods = new SolePods({
    client,
    clock,
    log,
    timer: parts.restartTimer,
    records: solePodRecordsIn(join(options.rootDir, 'sole-pods')),
    witnesses: parts.witnesses,
    watchdogSeconds: options.watchdogSeconds,
    podsKnown: async (signal) => podInformer.synced(signal, { fromApi: true }),
    lease: () => lease,
    kubelet: () => kubelet,
  });
  const lease = makeLease(context, reporter, solePods);
  const socket = options.runtimeEndpoint.replace('unix://', '');
  const route = mendingLostBlobs(makePullRoute(context, reporter), parts.images, socket);
  const deps: KubeletDeps = makeDeps(context, {
    route,
    hold: async (pod, signal) => solePods.hold(pod, signal),
    letGo: async (uid) => solePods.letGo(uid),
    health,
    devices,
    refusal: (pod) => eviction.refusal(pod),
    evictions: () => eviction.evictions,
    node: () => reporter.node,
    pods: () => kubelet.pods(),
    podByUid: (uid) => kubelet.podByUid(uid),
    services: (namespace) => serviceInformer?.lister.list(namespace) ?? [],
    servicesSynced: async (signal) => serviceInformer?.synced(signal),
  });
  const { staticPodDir } = options;
  const kubelet: Kubelet = new Kubelet({ deps, client, nodeName, pods: podInformer, staticPodDir });
  const { volumes, probes } = deps;
  // A file system that nobody watches is not the board's alone: others fill it, and images would go for nothing.
  const tidying = options.evictionHard['imagefs.available'] === undefined ? [] : [imageGarbage];
  const others = [...ownServices, health, devices, reporter, lease, solePods, ...tidying, eviction, volumes, probes];
  return { kubelet, deps, reporter, route, others, announceShutdown };
}

function makePullRoute({ parts, options }: KubeletContext, reporter: NodeReporter): PullRoute {
  const { boardLink: link, images, clock, log } = parts;
  const { client, nodeName, rootDir } = options;
  if (link === undefined) return fromRegistry;
  const places = { file: join(rootDir, 'shared-images.json'), hostsFolders: HOSTS_FOLDERS };
  const node = () => reporter.node;
  return throughBoards({ ...places, link, images, client, nodeName, node, clock, log: log.part('images') });
}

function makeLease({ parts, options }: KubeletContext, reporter: NodeReporter, solePods: SolePods): NodeLease {
  const { client, nodeName, leaseDurationSeconds: durationSeconds } = options;
  const { clock, log } = parts;
  return new NodeLease({
    client,
    nodeName,
    clock,
    log,
    node: () => reporter.node,
    durationSeconds,
    renewMs: durationSeconds * 250,
    annotations: () => solePods.leaseAnnotations(),
  });
}

/** Events name the Node by its name for uid too: the object may not be there yet (upstream kubelet.go, nodeRef). */
function aboutNode(name: string): ObjectReference {
  return { apiVersion: 'v1', kind: 'Node', name, uid: name };
}

/** What the dependencies ask back from what is put together after them. */
interface Later extends Pick<
  KubeletDeps,
  'devices' | 'hold' | 'letGo' | 'node' | 'services' | 'servicesSynced' | 'evictions'
> {
  readonly health: RuntimeHealth;
  readonly route: PullRoute;
  readonly pods: () => readonly Pod[];
  readonly podByUid: (uid: string) => Pod | undefined;
  /** Why a board that is short of something takes no such pod. */
  readonly refusal: EvictionManager['refusal'];
}

function makeDeps(context: KubeletContext, later: Later): KubeletDeps {
  const { parts, options, board, version, recorder, metrics } = context;
  const { clock, log, runtime, images } = parts;
  const { client, nodeName, rootDir, podLogsDir, containerLogsDir } = options;
  const forPods = allocatable(board, options.reserved, options.evictionHard);
  const boardResources = { ...forPods, ephemeralStorageBytes: forPods.storageBytes };
  const events = podEventSink(recorder);
  const objects = new ObjectCache(client, clock);
  const probeResults = new ProbeResultStore();
  const probeCounts = new ProbeCounts();
  const elsewhere = (image: string): string | undefined =>
    (parts.boardLink && parts.nodes?.())?.map((node) => standbyImagesOf(node).get(image)).find(Boolean);
  const fallback = { standby: () => standbyImagesOf(later.node()), elsewhere, registryAnswers };
  const puller = new ImagePuller({
    images,
    clock,
    events,
    route: later.route,
    ...(options.imageFallback ? { fallback } : {}),
  });
  const deviceDrivers = new DeviceDrivers();
  const volumes = parts.createVolumes({
    deviceDrivers,
    rootDir,
    nodeName,
    client,
    clock,
    log: log.part('volumes'),
    podsMemoryBytes: forPods.memoryBytes,
    getConfigMap: objects.getConfigMap.bind(objects),
    getSecret: objects.getSecret.bind(objects),
    createToken: async (namespace, serviceAccount, request, signal) => {
      const named = { ...request, metadata: { ...request.metadata, name: serviceAccount, namespace } };
      return client.create(serviceAccountTokens, named, { subresource: 'token', signal });
    },
    ensureImage: async (pod, { reference = '', pullPolicy }, signal) => {
      const secrets = await readPullSecrets({ objects, events, log }, pod, signal);
      // Its Events are about the pod as a whole.
      const asked = {
        name: '',
        image: reference,
        ...(pullPolicy === undefined ? {} : { imagePullPolicy: pullPolicy }),
      };
      return (await puller.ensure(pod, asked, secrets, undefined, signal)).ref;
    },
    warn: (pod, reason, message) => events.emit(pod, { type: 'Warning', reason, message }),
    pods: later.pods,
    downwardValue: (pod, item) => downwardValue(pod, item, boardResources, options.nodeIps),
  });
  return {
    runtime,
    images,
    runtimeName: version.name,
    clock,
    log,
    events,
    paths: { rootDir, podLogsDir, containerLogsDir },
    puller,
    crashBackoff: new GoBackoff(clock, CRASH_BACKOFF_INITIAL_MS, CRASH_BACKOFF_MAX_MS),
    volumes,
    claimedDevices: new PodDevices({ client, drivers: deviceDrivers, rootDir }),
    probes: makeProbes(parts, {
      events,
      results: probeResults,
      counts: probeCounts,
      podStatus: (uid) => later.podByUid(uid)?.status,
    }),
    probeResults,
    probeCounts,
    devices: later.devices,
    hold: later.hold,
    letGo: later.letGo,
    evictions: later.evictions,
    containerMetrics: new ContainerMetrics(metrics.registry),
    workMetrics: new WorkMetrics(metrics.registry, clock),
    runtimeMetrics: async () => metrics.registry.metrics(),
    cgroups: makeCgroups(parts, options, board),
    httpHook: parts.httpHook,
    ...(parts.guardPod === undefined ? {} : { guardPod: parts.guardPod }),
    podLinks: parts.podLinks,
    limits: {
      memoryCapacityBytes: board.memoryBytes,
      cgroupVersion: board.cgroupVersion,
      hasSwapLimit: board.hasSwapLimit,
    },
    clusterDomain: options.clusterDomain,
    board: boardResources,
    userNamespaces: new UserNamespaces(options),
    hostIps: options.nodeIps,
    dns: async () => ({
      clusterDns: options.clusterDns,
      clusterDomain: options.clusterDomain,
      host: await readHostDns(options.resolvConf),
    }),
    sandboxSlots: makeSandboxSlots(board.cpuMilli),
    runtimeHandler: async (pod, signal) => {
      const name = pod.spec?.runtimeClassName;
      return name === undefined
        ? options.runtimeHandler
        : (await client.get(runtimeClasses, '', name, { signal })).handler;
    },
    objects,
    services: later.services,
    servicesSynced: later.servicesSynced,
    networkError: () => later.health.networkError(),
    node: later.node,
    refuseResize: async (pod, signal) => {
      const others = later.pods().filter((one) => podUid(one) !== podUid(pod) && !isPodTerminal(one));
      const refused = resizeRefusal(pod, others, { ...boardResources, pods: options.podsMax });
      if (refused !== undefined) return refused;
      return shrinkRefusal(pod, await runtime.listContainerStats({ labels: { [POD_UID]: podUid(pod) } }, signal));
    },
    admit: (pod, others) =>
      later.refusal(pod) ??
      sysctlRefusal(pod, options.allowedUnsafeSysctls) ??
      refusal(pod, others, { ...boardResources, pods: options.podsMax }),
    refuseByLabels: async (pod, signal) => {
      if (labelRefusal(pod, later.node()?.metadata?.labels) === undefined) return undefined;
      // The scheduler may have seen a label that was set just before the pod came.
      return labelRefusal(pod, (await client.get(nodes, '', nodeName, { signal })).metadata?.labels);
    },
  };
}

function makeProbes(parts: KubeletParts, host: Omit<ProbeHost, 'clock' | 'execSync'>): ProbeRunner {
  const { clock, runtime } = parts;
  return parts.createProbes({
    ...host,
    clock,
    execSync: async (containerId, command, timeoutMs, signal) => {
      const { exitCode, stdout, stderr } = await runtime.execSync(containerId, command, timeoutMs, signal);
      return { exitCode, output: Buffer.concat([stdout, stderr]).toString('utf8') };
    },
  });
}

function makeCgroups({ log, slices }: KubeletParts, options: CompleteKubeletOptions, board: Board): PodCgroups {
  // Eviction keeps pods its threshold away from this limit: taken off here too, it would be kept twice.
  const { cpuMilli, memoryBytes } = allocatable(board, options.reserved, {});
  return new PodCgroups({
    version: board.cgroupVersion,
    driver: options.cgroupDriver,
    slices,
    root: options.cgroupRoot,
    mount: CGROUP_MOUNT,
    allocatableBytes: memoryBytes,
    allocatableCpuMilli: cpuMilli,
    pidsMax: board.pidsMax,
    log,
  });
}

function downwardValue(pod: Pod, item: DownwardItem, board: BoardResources, nodeIps: readonly string[]): string {
  const { fieldRef, resourceFieldRef } = item;
  if (fieldRef !== undefined) {
    const podIps = (pod.status?.podIPs ?? []).map(({ ip }) => ip ?? '');
    return fieldValue(pod, fieldRef.fieldPath, { podIps, hostIps: nodeIps });
  }
  const container = allContainers(pod).find(({ name }) => name === resourceFieldRef?.containerName);
  if (resourceFieldRef === undefined || container === undefined) return '';
  return resourceValue(
    withPodLimits(pod, container),
    resourceFieldRef.resource,
    resourceFieldRef.divisor ?? '0',
    board,
  );
}
