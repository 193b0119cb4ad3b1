import { conditionOf } from '../api/condition.ts';
import { isMirrored } from '../api/mirror-record.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { KubeObject, Node, PersistentVolume, Pod } from '../api/objects.ts';
import { isPodTerminal } from '../api/pod-facts.ts';
import { isOnOneBoard } from '../api/sole-pod.ts';

/** Decides which objects a board saves, and which of their changes are worth a write. Pure. */

export interface SavedKind {
  readonly isSaved?: (object: KubeObject) => boolean;
  /** The parts of an object that a start without the API depends on. */
  readonly essence: (object: KubeObject) => unknown;
}

function whole({ metadata, ...rest }: KubeObject): unknown {
  return [metadata?.uid, metadata?.labels, metadata?.annotations, rest];
}

function withoutAnnotations({ metadata, ...rest }: KubeObject): unknown {
  return [metadata?.uid, metadata?.labels, rest];
}

function nodeEssence(object: KubeObject): unknown {
  const { metadata, spec, status } = object as Node;
  return [metadata?.uid, metadata?.labels, spec, status?.addresses, conditionOf(object as Node, 'Ready')?.status];
}

/** Lists of the whole cluster, by their plurals. Pods and ConfigMaps are those that policies and DNS look at. */
export const SAVED_LISTS: Readonly<Record<string, SavedKind>> = {
  services: { essence: whole },
  endpointslices: { essence: withoutAnnotations },
  nodes: { essence: nodeEssence },
  servicecidrs: { essence: whole },
  networkpolicies: { essence: whole },
  namespaces: { essence: withoutAnnotations },
  pods: { essence: withoutAnnotations },
  configmaps: { essence: withoutAnnotations },
};

/**
 * The board's own pods. Only those are saved that are to run for ever: a Job's pod may have finished or been replaced since the
 * last write, and only the API knows.
 */
export const OWN_PODS: SavedKind = {
  isSaved: (object) => {
    const pod = object as Pod;
    return (pod.spec?.restartPolicy ?? 'Always') === 'Always' && !isPodTerminal(pod) && !isDeleting(pod);
  },
  essence: (object) => {
    const { metadata, spec, status } = object as Pod;
    return [metadata?.uid, metadata?.labels, metadata?.annotations, spec, status?.startTime];
  },
};

/**
 * Whether a volume may be mounted on an old word of the API's. A mirrored one asks its other copies. Any other may have been
 * attached to another board since.
 */
export function needsNoAttaching(volume: PersistentVolume): boolean {
  return isOnOneBoard(volume) || volume.spec?.nfs !== undefined || isMirrored(volume);
}

/** The object without its version, so that the API's next word replaces it whatever version that has. */
export function withoutVersion<T extends KubeObject>(object: T): T {
  const { resourceVersion: _, managedFields: __, ...metadata } = object.metadata ?? {};
  return { ...object, metadata };
}
