import type { Board } from '../../host/board.ts';
import type { RuntimeImage, RuntimeVersion } from '../../host/cri/cri.ts';
import type { CompleteKubeletOptions } from '../kubelet-options.ts';
import type { PressureType } from '../eviction/thresholds.ts';
import { withStandbyNames } from '../image/pull-ahead.ts';
import type { KubeletParts } from '../kubelet-parts.ts';
import { uniqueVolumesInUse } from '../volumes/csi/volume-data.ts';
import type { NodeFacts } from './node-object.ts';

interface NodeFactsOptions {
  readonly parts: KubeletParts;
  readonly options: CompleteKubeletOptions;
  readonly board: Board;
  readonly version: RuntimeVersion;
  /** Settles when `problems` says more than that nothing is known yet: a Node must not blink when its kubelet starts. */
  readonly known: (signal: AbortSignal) => Promise<void>;
  readonly problems: () => readonly string[];
  readonly pressures: () => readonly PressureType[];
  readonly standby: () => ReadonlyMap<string, string>;
  readonly devices: () => NodeFacts['devices'];
}

/** How often images are listed: they change seldom, and the list is long. */
const IMAGES_MS = 60_000;

/** Returns a function that reads how the board is now. A runtime that does not answer is one of its problems. */
export function nodeFactsReader(from: NodeFactsOptions): (signal: AbortSignal) => Promise<NodeFacts> {
  const { parts, options, board, version } = from;
  let images: readonly RuntimeImage[] = [];
  let imagesMs = Number.NEGATIVE_INFINITY;
  return async (signal) => {
    await from.known(signal);
    const nowMs = parts.clock.monotonicMs();
    if (nowMs - imagesMs >= IMAGES_MS) {
      images = await parts.images.list(signal).catch(() => images);
      imagesMs = nowMs;
    }
    return {
      name: options.nodeName,
      board,
      pressures: from.pressures(),
      thresholds: options.evictionHard,
      reserved: options.reserved,
      podsMax: options.podsMax,
      devices: from.devices(),
      addresses: options.nodeIps,
      hasCloudController: options.hasCloudController,
      providerId: options.providerId,
      port: options.server.port,
      runtimeVersion: `${version.name}://${version.version}`,
      images: withStandbyNames(images, from.standby()),
      volumesInUse: await uniqueVolumesInUse(options.rootDir),
      problems: from.problems(),
      nowMs: parts.clock.nowMs(),
    };
  };
}
