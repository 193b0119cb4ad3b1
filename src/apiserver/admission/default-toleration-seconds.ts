import { qualifiedResource } from '../../api/kinds/kind.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { Pod, Toleration } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import type { AdmissionPlugin } from './admission.ts';

const NOT_READY = 'node.kubernetes.io/not-ready';
const UNREACHABLE = 'node.kubernetes.io/unreachable';

export interface TolerationDefaults {
  readonly notReadySeconds: number;
  readonly unreachableSeconds: number;
}

/**
 * How long a pod bears with a node that is not well, unless it says otherwise. An eviction cannot be undone, so it is quick only
 * where a controller replaces the pod without loss. On a shelf a silent board is mostly one without power, and the node
 * lifecycle controller takes 3 to 4 s to be sure. A node that still talks (not ready: its runtime restarts, say) gets more
 * time, since its pods are most likely running.
 */
const REPLACEABLE: TolerationDefaults = { notReadySeconds: 30, unreachableSeconds: 2 };
/** Moving a volume costs a repair or a new attachment, so a pod with a claim waits a little longer. */
const WITH_CLAIM: TolerationDefaults = { notReadySeconds: 30, unreachableSeconds: 4 };
/** A StatefulSet's pod cannot start elsewhere before its board has fenced itself: evicting it sooner gains nothing. */
const FENCED: TolerationDefaults = { notReadySeconds: 30, unreachableSeconds: 60 };
/** Upstream's, for Jobs, pods without an owner or with one that we do not know, and pods that are bound to their board. */
const PATIENT: TolerationDefaults = { notReadySeconds: 300, unreachableSeconds: 300 };

/** Adds the two tolerations to pods that have none of their own (plugin/pkg/admission/defaulttolerationseconds). */
export function defaultTolerationSeconds(given: Partial<TolerationDefaults> = {}): AdmissionPlugin {
  return {
    name: 'DefaultTolerationSeconds',
    handles: (operation, kind, subresource) =>
      qualifiedResource(kind) === 'pods' && subresource === '' && (operation === 'CREATE' || operation === 'UPDATE'),
    mutate({ object }) {
      const { spec } = object as Pod;
      if (spec === undefined) return Promise.resolve();
      const usual = usualSeconds(object as Pod);
      const missing = [
        [NOT_READY, given.notReadySeconds ?? usual.notReadySeconds] as const,
        [UNREACHABLE, given.unreachableSeconds ?? usual.unreachableSeconds] as const,
      ].filter(([key]) => !(spec.tolerations ?? []).some((one) => tolerates(one, key)));
      if (missing.length === 0) return Promise.resolve();
      const added = missing.map(([key, tolerationSeconds]): Toleration => ({
        key,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds,
      }));
      spec.tolerations = [...(spec.tolerations ?? []), ...added];
      return Promise.resolve();
    },
  };
}

function usualSeconds(pod: Pod): TolerationDefaults {
  const kind = controllerRefOf(pod)?.kind;
  const hasClaim = claimNamesOf(pod).size > 0;
  if (kind === 'StatefulSet') return hasClaim ? WITH_CLAIM : FENCED;
  if ((kind !== 'ReplicaSet' && kind !== 'ReplicationController') || isBoundToBoard(pod)) return PATIENT;
  return hasClaim ? WITH_CLAIM : REPLACEABLE;
}

/** Whether the pod names its board, or may write to the board's own folders. */
function isBoundToBoard({ spec }: Pod): boolean {
  if (spec?.nodeName || spec?.nodeSelector?.['kubernetes.io/hostname'] !== undefined) return true;
  const folders = (spec?.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name);
  const mounts = (spec?.containers ?? []).flatMap(({ volumeMounts }) => volumeMounts ?? []);
  return mounts.some(({ name, readOnly }) => readOnly !== true && folders.includes(name));
}

function tolerates({ key, effect }: Toleration, taint: string): boolean {
  return (!key || key === taint) && (!effect || effect === 'NoExecute');
}
