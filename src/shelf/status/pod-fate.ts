import { isConditionTrue } from '../../api/condition.ts';
import { evictionTimeMs, isDisrupted } from '../../api/eviction-rules.ts';
import { isMirrored, isUsableOn } from '../../api/mirror-record.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { Node, PersistentVolume, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { mayRunOn } from '../../api/placement-rules.ts';
import { addResources, podRequests, readResources, type Resources } from '../../api/pod-requests.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { isFencedByMirrors, isOnOneBoard, isSole } from '../../api/sole-pod.ts';
import { untoleratedTaint } from '../../api/toleration.ts';
import type { Advice } from '../../health/health-rules.ts';
import type { Shelf } from './shelf.ts';

/** A pod of a lost board runs elsewhere after some seconds, or it stays away for the reason in `text`. */
export interface PodFate extends Advice {
  readonly seconds?: number;
}

/** The loss of one board. */
export interface Loss {
  readonly board: string;
  readonly hasMajority: boolean;
  /** Seconds until a silent board has fenced itself; undefined when it makes no such promise. */
  readonly fenceSeconds: number | undefined;
}

/** The controllers call a silent board lost after some 4 s, and a pod whose image is there starts in some 2 s. */
const NOTICE_SECONDS = 4;
const START_SECONDS = 2;
const UNREACHABLE = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' } as const;

/** A board that is left, with the pods and the room that it has. */
interface Target {
  readonly node: Node;
  readonly pods: Pod[];
  readonly free: Resources;
}

/** Gives a function that tells the fate of one pod after the other, by the controllers' rules. Each move uses up room. */
export function podFates(shelf: Shelf, loss: Loss): (pod: Pod) => PodFate {
  const { board } = loss;
  const after = shelf.nodes.map((node) => (node.metadata?.name === board ? { ...node, status: {} } : node));
  const isFrozen = isDisrupted(
    after,
    after.find(({ metadata }) => metadata?.name === board),
  );
  const targets = after.filter((node) => isConditionTrue(node, 'Ready')).map((node) => targetOf(node, shelf.pods));
  return (pod) => {
    const owner = controllerRefOf(pod)?.kind;
    if (owner === 'DaemonSet' || owner === 'Node') return { text: `it belongs to ${board}`, next: '' };
    if (targets.length === 0) return { text: 'no other board runs', next: 'add a board' };
    if (owner === undefined) return { text: 'nothing replaces a pod without an owner', next: 'run it as a Deployment' };
    const volumes = volumesOf(pod, shelf);
    if (volumes.some(isOnOneBoard))
      return { text: `its data is only on ${board}`, next: 'a claim of the class mirrored outlives its board' };
    const withData = targets.filter(({ node }) =>
      volumes.filter(isMirrored).every((volume) => isUsableOn(volume, node.metadata?.name ?? '')),
    );
    if (withData.length === 0)
      return {
        text: 'no other running board has a fresh copy of its data',
        next: 'see where the copies are: bramble claim list',
      };
    if (!loss.hasMajority) return { text: 'nothing moves without a majority of control boards', next: '' };
    if (isFrozen)
      return { text: 'nothing moves while most boards are away', next: 'bring the other boards back first' };
    const evictMs = evictionTimeMs([UNREACHABLE], pod.spec?.tolerations ?? [], 0);
    if (evictMs === undefined)
      return { text: 'it tolerates a lost board for ever', next: 'give its toleration tolerationSeconds' };
    const fenceSeconds = isSole(pod) && !isFencedByMirrors(pod, volumes) ? loss.fenceSeconds : 0;
    if (fenceSeconds === undefined)
      return { text: `it must never run twice, and ${board} has no watchdog that would end it`, next: '' };
    const refusal = place(pod, volumes, withData);
    if (refusal !== undefined) return refusal;
    const seconds = NOTICE_SECONDS + Math.max(evictMs / 1000, fenceSeconds) + START_SECONDS;
    const keepsFiles = pod.spec?.volumes?.some(({ hostPath }) => hostPath !== undefined) === true;
    return { seconds, text: keepsFiles ? `without the files of its hostPath on ${board}` : '', next: '' };
  };
}

/** Puts the pod on the board with the most free memory that takes it, or says why none does. */
function place(pod: Pod, volumes: readonly PersistentVolume[], targets: readonly Target[]): Advice | undefined {
  const { tolerations } = pod.spec ?? {};
  const allowed = targets.filter(
    ({ node }) => mayRunOn(pod, volumes, node) && untoleratedTaint(node.spec?.taints, tolerations) === undefined,
  );
  if (allowed.length === 0)
    return {
      text: 'no other board may run it',
      next: 'loosen its nodeSelector, its affinity or the taints of the boards',
    };
  const apart = allowed.filter(({ pods }) => !pods.some((other) => clashes(pod, other)));
  if (apart.length === 0)
    return { text: 'each other board has a pod that it must keep away from', next: 'add a board' };
  const needs = podRequests(pod);
  const [target] = apart
    .filter(({ free }) => [...needs].every(([name, amount]) => amount <= (free.get(name) ?? 0)))
    .toSorted((a, b) => (b.free.get('memory') ?? 0) - (a.free.get('memory') ?? 0));
  if (target === undefined)
    return { text: 'no other board has room for it', next: 'lower its requests, or add a board' };
  target.pods.push(pod);
  addResources(target.free, needs, -1);
  return undefined;
}

/** Whether the two cannot share a board: by a port of the host, or by the first one's required anti-affinity. */
function clashes(pod: Pod, other: Pod): boolean {
  const ports = hostPortsOf(pod);
  if (ports.length > 0 && hostPortsOf(other).some((port) => ports.includes(port))) return true;
  const terms = pod.spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return terms.some(({ topologyKey, labelSelector, namespaces = [pod.metadata?.namespace] }) => {
    const selector = topologyKey === 'kubernetes.io/hostname' ? selectorOf(labelSelector) : null;
    const isNear = namespaces.some((name) => name === other.metadata?.namespace);
    return selector !== null && isNear && matchesLabels(selector, other.metadata?.labels);
  });
}

function hostPortsOf({ spec }: Pod): readonly string[] {
  const ports = (spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  return ports.flatMap(({ hostPort, protocol }) => (hostPort ? [`${hostPort}/${protocol}`] : []));
}

function targetOf(node: Node, all: readonly Pod[]): Target {
  const pods = all.filter(
    ({ spec, status }) =>
      spec?.nodeName === node.metadata?.name && status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
  );
  const free = readResources(node.status?.allocatable);
  for (const pod of pods) addResources(free, podRequests(pod), -1);
  return { node, pods, free };
}

function volumesOf(pod: Pod, { claims, volumes }: Shelf): readonly PersistentVolume[] {
  const names = [...claimNamesOf(pod).values()];
  const bound = claims
    .filter(({ metadata }) => metadata?.namespace === pod.metadata?.namespace && names.includes(metadata?.name ?? ''))
    .map(({ spec }) => spec?.volumeName);
  return volumes.filter(({ metadata }) => bound.includes(metadata?.name));
}
