import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { standbyImagesOf } from '../api/standby-images.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { readBoard } from '../host/board.ts';
import type { RuntimeVersion } from '../host/cri/cri.ts';
import { pause } from '../process/pause.ts';
import { runFirstToEnd } from '../process/run-first-to-end.ts';
import type { Runnable } from '../process/run-together.ts';
import { assembleKubelet } from './assemble-kubelet.ts';
import type { AssembledKubelet } from './assemble-kubelet.ts';
import { runLogRotation } from './container/container-logs.ts';
import { imagesUsage } from './eviction/make-eviction.ts';
import { runPullAhead } from './image/pull-ahead.ts';
import { completeOptions } from './kubelet-options.ts';
import type { CompleteKubeletOptions, KubeletOptions } from './kubelet-options.ts';
import type { KubeletParts } from './kubelet-parts.ts';
import { runPodCidr } from './node/pod-cidr.ts';
import { RuntimeMetrics } from './runtime-metrics.ts';
import { stopForShutdown } from './stop-for-shutdown.ts';

const RUNTIME_RETRY_MS = 1000;
const AMPLE_BYTES = 2 * 2 ** 30;

/**
 * Runs the kubelet of this board until aborted: waits for the runtime, registers the Node, runs the pods bound to it,
 * serves port 10250. Pods go on when it ends, unless the board shuts down, and are taken up again when it starts.
 */
export async function runKubeletWith(own: KubeletParts, given: KubeletOptions, signal: AbortSignal): Promise<void> {
  const metrics = new RuntimeMetrics();
  const parts = { ...own, runtime: metrics.runtime(own.runtime), images: metrics.images(own.images) };
  const { clock, log } = parts;
  const version = await waitForRuntime(parts, signal);
  if (version === undefined) return;
  const options = await withRuntimesDriver(parts, completeOptions(given), signal);
  const { client, nodeName, rootDir } = options;
  // Drivers' manifests mount these with `type: Directory`.
  for (const folder of ['plugins', 'plugins_registry'])
    await mkdir(join(rootDir, folder), { recursive: true, mode: 0o750 });
  const board = await readBoard({ root: '/', storage: rootDir });
  const recorder = createEventRecorder({ client, component: 'kubelet', host: nodeName, clock, log });
  const assembled = assembleKubelet({ parts, options, board, version, recorder, metrics });
  parts.onView?.(assembled.kubelet);
  await assembled.deps.cgroups.ensureRoot();
  log.info('the kubelet starts', { node: nodeName, runtime: `${version.name} ${version.version}` });
  const core = async (stop: AbortSignal): Promise<void> => {
    await assembled.kubelet.run(stop);
    if (!signal.aborted || (await parts.isShuttingDown?.()) !== true) return;
    assembled.announceShutdown();
    await stopForShutdown(assembled.deps, assembled.kubelet.pods());
  };
  // The Lease is renewed while pods end: no StatefulSet's pod may start elsewhere before.
  await runFirstToEnd({ run: core }, [recorder, ...assembled.others, ...loops(parts, options, assembled)], signal);
}

/** What the runtime is, once it answers; undefined when aborted before. */
async function waitForRuntime(
  { runtime, clock, log }: KubeletParts,
  signal: AbortSignal,
): Promise<RuntimeVersion | undefined> {
  let hasComplained = false;
  while (!signal.aborted) {
    try {
      return await runtime.version(signal);
    } catch (error) {
      if (!hasComplained && !signal.aborted) log.warn('waiting for the container runtime', { error });
      hasComplained = true;
    }
    await pause(clock, RUNTIME_RETRY_MS, signal);
  }
  return undefined;
}

/** The runtime's own word on how cgroups are named goes before the setting, as upstream has it: the two must agree. */
async function withRuntimesDriver(
  { runtime, log }: KubeletParts,
  options: CompleteKubeletOptions,
  signal: AbortSignal,
): Promise<CompleteKubeletOptions> {
  const found = await runtime.cgroupDriver(signal).catch((error: unknown) => {
    log.debug('the runtime does not say which cgroup driver it has', { error, taken: options.cgroupDriver });
    return undefined;
  });
  return found === undefined ? options : { ...options, cgroupDriver: found };
}

function loops(
  parts: KubeletParts,
  options: CompleteKubeletOptions,
  { kubelet, reporter, route }: AssembledKubelet,
): readonly Runnable[] {
  const { runtime, clock, log } = parts;
  const { client, containerLogSizeMax: sizeMax, containerLogFilesMax: filesMax, podLogsDir } = options;
  const ahead = {
    images: parts.images,
    route,
    standby: () => standbyImagesOf(options.pullAhead ? reporter.node : undefined),
    usedShare: async (signal: AbortSignal) => {
      const { usedShare, totalBytes } = await imagesUsage(parts, signal);
      // Where others fill the disk too, no images are removed for its share: free bytes count.
      const isShared = options.evictionHard['imagefs.available'] === undefined;
      return isShared && (1 - usedShare) * totalBytes > AMPLE_BYTES ? 0 : usedShare;
    },
  };
  return [
    { run: async (signal) => runPullAhead({ ...ahead, clock, log: log.part('images') }, signal) },
    { run: async (signal) => runLogRotation({ runtime, clock, log, sizeMax, filesMax, podLogsDir }, signal) },
    { run: async (signal) => runPodCidr({ runtime, clock, log, node: () => reporter.node }, signal) },
    { run: async (signal) => parts.runServer(kubelet, options.server, client, signal) },
  ];
}
