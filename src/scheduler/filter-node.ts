import { CycleState, type Cycle, type Rejection, type Snapshot } from './framework.ts';
import type { Beside, NodeInfo } from './node-info.ts';
import type { PodInfo } from './pod-info.ts';
import type { FilterPlan, OrderedPlugin, Profile } from './profile.ts';
import { Question, Questions } from './question.ts';
import { TrialSnapshot } from './trial-snapshot.ts';

/** The pods that wait for a place on a node after preemption. */
export type Nominated = (nodeName: string) => readonly PodInfo[];

/** A plugin's No. */
export interface Failure {
  readonly rejection: Rejection;
  readonly plugin: string;
}

/** What came of PreFilter. */
export interface PreFiltered {
  readonly plan: FilterPlan;
  /** Undefined: any. */
  readonly nodeNames: ReadonlySet<string> | undefined;
  /** The plugins that named nodes. */
  readonly limiters: readonly string[];
  /** Set where the answers of the local plugins are worth keeping. */
  readonly question: Question<LocalOutcome> | undefined;
}

interface LocalOutcome {
  readonly failure?: Failure & { readonly order: number };
}

const QUESTIONS = new Questions<LocalOutcome>();
const CROWDED = new Question<Beside<NodeInfo>>('the node with all its nominated pods');

/** @param kind of the pod, when the nodes are real ones */
export function runPreFilters(profile: Profile, cycle: Cycle, kind?: string): PreFiltered | Failure {
  let skipped = 0;
  const limiters: string[] = [];
  let nodeNames: ReadonlySet<string> | undefined;
  for (const [index, { plugin }] of profile.at('preFilter').entries()) {
    const outcome = plugin.preFilter?.(cycle);
    if (outcome === undefined) continue;
    if (outcome === 'skip') skipped |= 1 << index;
    else if ('code' in outcome) return { rejection: outcome, plugin: plugin.name };
    else {
      limiters.push(plugin.name);
      nodeNames = nodeNames === undefined ? outcome.nodeNames : nodeNames.intersection(outcome.nodeNames);
    }
  }
  return {
    plan: profile.filterPlan(skipped),
    nodeNames,
    limiters: limiters.sort(),
    question: kind === undefined ? undefined : QUESTIONS.of(kind),
  };
}

/** PreFilter and Filter of a node that is being tried out, with the pods promised to it: these are put on it for a moment. */
export function tryNode(
  profile: Profile,
  pod: PodInfo,
  snapshot: Snapshot,
  node: NodeInfo,
  nominated: Nominated,
): Rejection | undefined {
  const guests = rivalsOf(pod, nominated(node.name)).filter(({ key }) => !node.pods.has(key));
  for (const guest of guests) node.add(guest);
  const failure = guests.length === 0 ? undefined : filterTrial(profile, pod, snapshot, node);
  for (const { key } of guests) node.remove(key);
  return (failure ?? filterTrial(profile, pod, snapshot, node))?.rejection;
}

/** Whether no rule for this pod looks beyond the node that it is asked about. */
export function hasLocalRules(profile: Profile, { pod, snapshot }: Cycle): boolean {
  const pre = runPreFilters(profile, { pod, snapshot, state: new CycleState() });
  return 'plan' in pre && pre.plan.others.length === 0;
}

/** Whether these nominated pods mean the same to `pod` as to any other of its kind and priority: room that is taken. */
export function onlyTakeRoom(promised: readonly PodInfo[], pod: PodInfo): boolean {
  return promised.every(({ key, antiAffinity }) => key !== pod.key && antiAffinity.length === 0);
}

/** Who asks about a node, and by which rules. */
export interface FilterOptions {
  readonly profile: Profile;
  readonly cycle: Cycle;
  readonly nominated: Nominated;
}

/**
 * Filters a node as it is and, if pods of no lower priority were promised a place there, also with these: they may never
 * come, and a pod may depend on them in neither way.
 */
export function filterNode(options: FilterOptions, pre: PreFiltered, node: NodeInfo): Failure | undefined {
  const promised = options.nominated(node.name);
  const failure = promised.length === 0 ? undefined : filterCrowded(options, pre, node);
  return failure ?? runFilters(options.cycle, pre, node);
}

function filterCrowded(
  { profile, cycle, nominated }: FilterOptions,
  pre: PreFiltered,
  node: NodeInfo,
): Failure | undefined {
  const { pod, snapshot } = cycle;
  const promised = nominated(node.name);
  const rivals = rivalsOf(pod, promised);
  if (rivals.length === 0) return undefined;
  const crowd = (): NodeInfo => node.with([...node.pods.values(), ...rivals]);
  const crowded = rivals.length === promised.length ? node.answerBeside(promised, CROWDED, crowd) : crowd();
  const isLocal = pre.plan.others.length === 0 && onlyTakeRoom(rivals, pod);
  return isLocal ? runFilters(cycle, pre, crowded) : filterTrial(profile, pod, snapshot, crowded);
}

function rivalsOf(pod: PodInfo, promised: readonly PodInfo[]): readonly PodInfo[] {
  return promised.filter(({ key, priority }) => key !== pod.key && priority >= pod.priority);
}

function filterTrial(profile: Profile, pod: PodInfo, real: Snapshot, node: NodeInfo): Failure | undefined {
  const trial: Cycle = { pod, snapshot: new TrialSnapshot(real, node), state: new CycleState() };
  const pre = runPreFilters(profile, trial);
  return 'rejection' in pre ? pre : runFilters(trial, pre, node);
}

/** The first No, in the plugins' order: people read it. */
function runFilters(cycle: Cycle, pre: PreFiltered, node: NodeInfo): Failure | undefined {
  const ask = (): LocalOutcome => askLocal(cycle, pre.plan.local, node);
  const { failure } = pre.question === undefined ? ask() : node.answer(pre.question, ask);
  for (const { plugin, order } of pre.plan.others) {
    if (failure !== undefined && order > failure.order) break;
    const rejection = plugin.filter?.(cycle, node);
    if (rejection !== undefined) return { rejection, plugin: plugin.name };
  }
  return failure;
}

const FITS: LocalOutcome = {};

function askLocal(cycle: Cycle, plugins: readonly OrderedPlugin[], node: NodeInfo): LocalOutcome {
  for (const { plugin, order } of plugins) {
    const rejection = plugin.filter?.(cycle, node);
    if (rejection !== undefined) return { failure: { rejection, plugin: plugin.name, order } };
  }
  return FITS;
}
