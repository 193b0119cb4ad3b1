import type { Node, Pod } from '../api/objects.ts';
import { postJson } from '../client/post-json.ts';
import type { Log } from '../process/log.ts';
import type { ExtenderConfig } from './extender-config.ts';
import { SCORE_MAX, unresolvable, unschedulable, type Rejection } from './framework.ts';
import type { PodInfo } from './pod-info.ts';
import { moreImportantFirst, type Candidate } from './preemption-candidate.ts';

/** What the extenders say of a pod and the nodes that its plugins let pass. */
export interface Advice {
  /** Nodes that no extender has been asked about are not taken in this cycle. */
  rejectionOf(nodeName: string): Rejection | undefined;
  /** To be added to the sum of the plugins' scores. */
  scoreOf(nodeName: string): number;
}

/** Extenders give 0 to this. */
const EXTENDER_SCORE_MAX = 10;
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;

type NodeReasons = Readonly<Record<string, string>> | null;

/** ExtenderFilterResult; Go spells the fields of extenders' messages with capitals. */
interface FilterResult {
  readonly Nodes?: { readonly items?: readonly Node[] } | null;
  readonly NodeNames?: readonly string[] | null;
  readonly FailedNodes?: NodeReasons;
  readonly FailedAndUnresolvableNodes?: NodeReasons;
  readonly Error?: string;
}

/** ExtenderPreemptionResult */
interface PreemptionResult {
  readonly NodeNameToMetaVictims?: Readonly<Record<string, MetaVictims | null>> | null;
}

interface MetaVictims {
  readonly Pods?: readonly { readonly UID?: string }[] | null;
  readonly NumPDBViolations?: number;
}

interface HostPriority {
  readonly Host?: string;
  readonly Score?: number;
}

/** Programs that have a say in scheduling over HTTP (scheduler/extender.go). */
export class Extenders {
  readonly #configs: readonly ExtenderConfig[];
  readonly #log: Log;

  constructor(configs: readonly ExtenderConfig[], log: Log) {
    this.#configs = configs;
    this.#log = log;
  }

  /** Whether any extender wants to be asked about the pod. */
  isInterested(pod: Pod): boolean {
    return this.#for(pod).length > 0;
  }

  /** Asks them one after the other which nodes they take. @throws Error when one fails that must not */
  async advise({ pod }: PodInfo, nodes: readonly Node[], signal: AbortSignal): Promise<Advice> {
    const rejections = new Map<string, Rejection>();
    const scores = new Map<string, number>();
    let left = nodes;
    for (const config of this.#for(pod)) {
      if (left.length === 0 || config.filterVerb === '') continue;
      const result = (await this.#ask(config, config.filterVerb, nodesArgs(config, pod, left), signal)) as
        | FilterResult
        | undefined;
      if (result !== undefined) left = filtered(left, result, rejections);
    }
    for (const config of this.#for(pod)) {
      if (left.length === 0 || config.prioritizeVerb === '') continue;
      const asked = { ...config, isIgnorable: true }; // without its scores the others' count
      const list = (await this.#ask(asked, config.prioritizeVerb, nodesArgs(config, pod, left), signal)) as
        | readonly HostPriority[]
        | undefined;
      for (const { Host = '', Score = 0 } of list ?? [])
        scores.set(Host, (scores.get(Host) ?? 0) + Score * config.weight * (SCORE_MAX / EXTENDER_SCORE_MAX));
    }
    const kept = new Set(left.map(({ metadata }) => metadata?.name));
    const unknown = unschedulable('node(s) were not offered to the extender');
    return {
      rejectionOf: (name) => rejections.get(name) ?? (kept.has(name) ? undefined : unknown),
      scoreOf: (name) => scores.get(name) ?? 0,
    };
  }

  /** Whether any extender has a say in which pods go for this one. */
  preempts(pod: Pod): boolean {
    return this.#for(pod).some(({ preemptVerb }) => preemptVerb !== '');
  }

  /** What they leave of the candidates, perhaps with other victims. @throws Error when one fails that must not */
  async keepCandidates(
    { pod }: PodInfo,
    candidates: readonly Candidate[],
    signal: AbortSignal,
  ): Promise<readonly Candidate[]> {
    let left = candidates;
    for (const config of this.#for(pod)) {
      if (left.length === 0 || config.preemptVerb === '') continue;
      const result = (await this.#ask(config, config.preemptVerb, victimsArgs(config, pod, left), signal)) as
        | PreemptionResult
        | undefined;
      if (result !== undefined) left = keptCandidates(config, left, result);
    }
    return left;
  }

  /** Lets the extender that binds do so. False: none does, for this pod. */
  async bind({ pod, namespace, name, uid }: PodInfo, nodeName: string, signal: AbortSignal): Promise<boolean> {
    const binder = this.#for(pod).find(({ bindVerb }) => bindVerb !== '');
    if (binder === undefined) return false;
    const body = { PodName: name, PodNamespace: namespace, PodUID: uid, Node: nodeName };
    return (await this.#ask(binder, binder.bindVerb, body, signal)) !== undefined;
  }

  #for({ spec }: Pod): readonly ExtenderConfig[] {
    if (this.#configs.length === 0) return [];
    const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
    const wanted = new Set(
      containers.flatMap(({ resources }) => Object.keys({ ...resources?.requests, ...resources?.limits })),
    );
    return this.#configs.filter(
      ({ managedResources: own }) => own.length === 0 || own.some((name) => wanted.has(name)),
    );
  }

  /** Undefined when the extender failed and may. */
  async #ask(config: ExtenderConfig, verb: string, body: object, signal: AbortSignal): Promise<unknown> {
    const { urlPrefix, timeoutMs, tls, isIgnorable } = config;
    const url = `${urlPrefix.replace(/\/+$/, '')}/${verb}`;
    try {
      const answer = await postJson(url, body, { tls, timeoutMs, answerBytesMax: ANSWER_BYTES_MAX }, signal);
      const error = (answer as { readonly Error?: string } | null)?.Error ?? '';
      if (error !== '') throw new Error(error);
      return answer ?? {};
    } catch (error) {
      if (!isIgnorable || signal.aborted)
        throw new Error(`extender ${url}: ${(error as Error).message}`, { cause: error });
      this.#log.warn('an extender failed, which may be ignored', { url, error });
      return undefined;
    }
  }
}

function nodesArgs({ isNodeCacheCapable }: ExtenderConfig, pod: Pod, nodes: readonly Node[]): object {
  const names = nodes.map(({ metadata }) => metadata?.name ?? '');
  return isNodeCacheCapable
    ? { Pod: pod, Nodes: null, NodeNames: names }
    : { Pod: pod, Nodes: { metadata: {}, items: nodes }, NodeNames: null };
}

/** Programs that know the nodes know their pods, too: they get uids. */
function victimsArgs({ isNodeCacheCapable }: ExtenderConfig, pod: Pod, candidates: readonly Candidate[]): object {
  const byNode = (read: (victim: PodInfo) => object): object =>
    Object.fromEntries(
      candidates.map(({ node, victims, violations }) => [
        node.name,
        { Pods: victims.map(read), NumPDBViolations: violations },
      ]),
    );
  return isNodeCacheCapable
    ? { Pod: pod, NodeNameToVictims: null, NodeNameToMetaVictims: byNode(({ uid }) => ({ UID: uid })) }
    : { Pod: pod, NodeNameToVictims: byNode((victim) => victim.pod), NodeNameToMetaVictims: null };
}

function keptCandidates(
  { urlPrefix, isIgnorable }: ExtenderConfig,
  candidates: readonly Candidate[],
  { NodeNameToMetaVictims }: PreemptionResult,
): Candidate[] {
  return candidates.flatMap(({ node }): Candidate[] => {
    const kept = NodeNameToMetaVictims?.[node.name];
    if (kept === undefined) return [];
    const wanted = new Set((kept?.Pods ?? []).map(({ UID }) => UID));
    const victims = [...node.pods.values()].filter(({ uid }) => wanted.has(uid)).toSorted(moreImportantFirst);
    if (victims.length > 0 && victims.length === wanted.size)
      return [{ node, victims, violations: kept?.NumPDBViolations ?? 0 }];
    if (isIgnorable) return [];
    throw new Error(`extender ${urlPrefix}: node "${node.name}" does not have the pods that are to go from it`);
  });
}

/** The nodes that the extender keeps; why it does not the others goes into `rejections`. */
function filtered(nodes: readonly Node[], result: FilterResult, rejections: Map<string, Rejection>): readonly Node[] {
  const names = result.NodeNames ?? result.Nodes?.items?.map(({ metadata }) => metadata?.name ?? '') ?? [];
  const kept = new Set(names);
  for (const [name, reason] of Object.entries(result.FailedNodes ?? {})) rejections.set(name, unschedulable(reason));
  for (const [name, reason] of Object.entries(result.FailedAndUnresolvableNodes ?? {}))
    rejections.set(name, unresolvable(reason));
  return nodes.filter(({ metadata }) => kept.has(metadata?.name ?? ''));
}
