import { fullImageName } from '../../api/image-name.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { Container, Node, PersistentVolume, Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { isByDigest, standbyImagesOf } from '../../api/standby-images.ts';
import { textHash } from '../../api/text-hash.ts';
import { suitsPod } from '../../api/placement-rules.ts';

/** Boards that keep an image ready for one workload. The scheduler favours them, but need not choose one. */
const BOARDS_EACH = 2;
/** Pods that are younger may be a try that is over in a moment. */
const SETTLED_MS = 120_000;
/** Keeps a Node's annotation small. */
const IMAGES_MAX = 64;

interface Cluster {
  readonly pods: readonly Pod[];
  readonly nodes: readonly Node[];
  readonly volumesOf: (pod: Pod) => readonly PersistentVolume[];
  readonly nowMs: number;
}

interface StandbyPlan {
  /** For each board, the images that it should have ready: `name@digest` by full name. The youngest pod's digest counts. */
  readonly images: ReadonlyMap<string, Record<string, string>>;
  /** For each board, the others that may fetch the images of its pods with pull secrets, by `name@digest`. */
  readonly readers: ReadonlyMap<string, Record<string, readonly string[]>>;
}

export function planStandbyImages({ pods, nodes, volumesOf, nowMs }: Cluster): StandbyPlan {
  const plan = new Map<string, Record<string, string>>();
  const readers = new Map<string, Record<string, readonly string[]>>();
  const createdMs = (pod: Pod): number => Date.parse(pod.metadata?.creationTimestamp ?? '');
  const moving = pods.filter((pod) => isReplaced(pod) && !isPodTerminal(pod) && nowMs - createdMs(pod) >= SETTLED_MS);
  for (const pod of moving.toSorted((a, b) => createdMs(a) - createdMs(b))) {
    const images = runningImages(pod);
    if (images.length === 0) continue;
    for (const board of standbyBoards(pod, volumesOf(pod), nodes)) {
      const merged = { ...plan.get(board), ...Object.fromEntries(images) };
      if (Object.keys(merged).length > IMAGES_MAX) continue;
      plan.set(board, merged);
      const { nodeName = '', imagePullSecrets = [] } = pod.spec ?? {};
      for (const [, reference] of imagePullSecrets.length > 0 ? images : []) {
        const known = readers.get(nodeName) ?? {};
        readers.set(nodeName, { ...known, [reference]: [...new Set([...(known[reference] ?? []), board])].toSorted() });
      }
    }
  }
  // A pod that has just moved, and may still wait for its image, needs what its board was told before.
  for (const node of nodes) {
    const board = node.metadata?.name ?? '';
    const own = pods.filter((pod) => pod.spec?.nodeName === board && pod.status?.phase === 'Pending');
    const names = new Set(own.flatMap(containersOf).map(({ image = '' }) => fullImageName(image)));
    const kept = [...standbyImagesOf(node)].filter(([name]) => names.has(name));
    if (kept.length > 0) plan.set(board, { ...Object.fromEntries(kept), ...plan.get(board) });
  }
  return { images: plan, readers };
}

function isReplaced(pod: Pod): boolean {
  return ['ReplicaSet', 'ReplicationController', 'StatefulSet'].includes(controllerRefOf(pod)?.kind ?? '');
}

function containersOf({ spec }: Pod): readonly Container[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
}

function runningImages(pod: Pod): [string, string][] {
  const { status } = pod;
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return containersOf(pod).flatMap(({ name, image = '', imagePullPolicy }) => {
    const reference = statuses.find((one) => one.name === name)?.imageID;
    const full = fullImageName(image);
    // A pod's status is its board's word: it sends no other board to another repository than the pod names.
    const isSameRepository = isByDigest(reference) && full.replace(/(:[^:/@]*|@.*)$/, '') === reference.split('@')[0];
    return isSameRepository && imagePullPolicy !== 'Never' ? [[full, reference] satisfies [string, string]] : [];
  });
}

/** Ranked by the image, so that workloads which share one share their standby boards too. */
function standbyBoards(pod: Pod, volumes: readonly PersistentVolume[], nodes: readonly Node[]): readonly string[] {
  const weight = (board: string): string => `${textHash(`${pod.spec?.containers[0]?.image} ${board}`)}`;
  return nodes
    .filter((node) => node.metadata?.name !== pod.spec?.nodeName && suitsPod(pod, volumes, node))
    .map(({ metadata }) => ({ board: metadata?.name ?? '', rank: weight(metadata?.name ?? '') }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, BOARDS_EACH)
    .map(({ board }) => board);
}
