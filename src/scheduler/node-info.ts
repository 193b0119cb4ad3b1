import type { Node } from '../api/objects.ts';
import { fullImageName } from '../api/image-name.ts';
import { hasAffinity, type HostPort, type PodInfo } from './pod-info.ts';
import { addResources, readResources, type Resources } from '../api/pod-requests.ts';
import type { Question } from './question.ts';

/** Answers kept per node. */
const ANSWERS_MAX = 32;

/** An answer that holds beside these nominated pods. */
export interface Beside<T> {
  readonly promised: readonly PodInfo[];
  readonly answer: T;
}

/** A node with the pods that are, or are about to be, on it, and their sums. */
export class NodeInfo {
  readonly name: string;
  readonly node: Node;
  readonly labels: Readonly<Record<string, string>>;
  readonly allocatable: Resources;
  /** Sum of the pods' requests. */
  readonly requested: Resources = new Map();
  /** The same with usual amounts for what asks for nothing. */
  readonly nonZeroRequested: Resources = new Map();
  /** Size in bytes by normalized name. */
  readonly images: ReadonlyMap<string, number>;
  readonly #pods = new Map<string, PodInfo>();
  readonly #withAffinity = new Set<PodInfo>();
  readonly #withRequiredAntiAffinity = new Set<PodInfo>();
  readonly #hostPorts = new Map<string, readonly HostPort[]>();
  #topologies: readonly string[] | undefined;
  /** What `answer` has found since the pods last changed. */
  readonly #answers = new Map<Question<unknown>, unknown>();

  /** @param same the same node, read before */
  constructor(node: Node, pods: Iterable<PodInfo> = [], same?: NodeInfo) {
    this.node = node;
    this.name = node.metadata?.name ?? '';
    this.labels = node.metadata?.labels ?? {};
    this.allocatable = same?.allocatable ?? readResources(node.status?.allocatable);
    this.images = same?.images ?? imagesOf(node);
    for (const pod of pods) this.add(pod);
  }

  /** The labels as `key=value`. */
  get topologies(): readonly string[] {
    this.#topologies ??= Object.entries(this.labels).map(([key, value]) => `${key}=${value}`);
    return this.#topologies;
  }

  get pods(): ReadonlyMap<string, PodInfo> {
    return this.#pods;
  }

  /** Those with any pod affinity or anti-affinity. */
  get podsWithAffinity(): ReadonlySet<PodInfo> {
    return this.#withAffinity;
  }

  get podsWithRequiredAntiAffinity(): ReadonlySet<PodInfo> {
    return this.#withRequiredAntiAffinity;
  }

  *usedPorts(): Generator<HostPort> {
    for (const ports of this.#hostPorts.values()) yield* ports;
  }

  /** What `find` gives, kept until a pod comes or goes: pods that are alike ask all nodes the same. */
  answer<T extends object | number>(question: Question<T>, find: () => T): T {
    const known = this.#answers.get(question) as T | undefined;
    if (known !== undefined) return known;
    const found = find();
    if (this.#answers.size >= ANSWERS_MAX) this.#answers.clear();
    this.#answers.set(question, found);
    return found;
  }

  /** The same for an answer that also depends on the pods that were promised a place here. */
  answerBeside<T>(promised: readonly PodInfo[], question: Question<Beside<T>>, find: () => T): T {
    const known = this.#answers.get(question) as Beside<T> | undefined;
    if (known?.promised !== promised) this.#answers.delete(question);
    return this.answer(question, () => ({ promised, answer: find() })).answer;
  }

  /** Adds a pod, or puts its new state in the place of the old. */
  add(pod: PodInfo): void {
    this.remove(pod.key);
    this.#pods.set(pod.key, pod);
    this.#answers.clear();
    addResources(this.requested, pod.requests);
    addResources(this.nonZeroRequested, pod.nonZeroRequests);
    if (hasAffinity(pod)) this.#withAffinity.add(pod);
    if (pod.antiAffinity.length > 0) this.#withRequiredAntiAffinity.add(pod);
    if (pod.hostPorts.length > 0) this.#hostPorts.set(pod.key, pod.hostPorts);
  }

  remove(key: string): void {
    const pod = this.#pods.get(key);
    if (pod === undefined) return;
    this.#pods.delete(key);
    this.#answers.clear();
    addResources(this.requested, pod.requests, -1);
    addResources(this.nonZeroRequested, pod.nonZeroRequests, -1);
    this.#withAffinity.delete(pod);
    this.#withRequiredAntiAffinity.delete(pod);
    this.#hostPorts.delete(key);
  }

  /** The same node with other pods, for trying things out. */
  with(pods: Iterable<PodInfo>): NodeInfo {
    return new NodeInfo(this.node, pods, this);
  }
}

function imagesOf(node: Node): ReadonlyMap<string, number> {
  const images = new Map<string, number>();
  for (const { names = [], sizeBytes = 0 } of node.status?.images ?? [])
    for (const name of names) images.set(fullImageName(name), sizeBytes);
  return images;
}
