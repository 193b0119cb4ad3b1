import type { Pod } from '../../api/objects.ts';
import { disruptPod } from '../../client/disrupt-pod.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { budgetViolations } from '../budget-violations.ts';
import type { Cycle, Plugin, PostFilterOutcome, Rejection } from '../framework.ts';
import { fitErrorMessage } from '../fit-error.ts';
import { onlyTakeRoom } from '../filter-node.ts';
import type { Beside, NodeInfo } from '../node-info.ts';
import type { PluginFactory, PluginHandle } from '../plugin-handle.ts';
import type { PodInfo } from '../pod-info.ts';
import { moreImportantFirst, pickCandidate, type Candidate } from '../preemption-candidate.ts';
import { kindOf } from '../pod-kind.ts';
import { Question, Questions } from '../question.ts';

interface PreemptionArgs {
  readonly minCandidateNodesPercentage?: number;
  readonly minCandidateNodesAbsolute?: number;
}

const VICTIMS = new Questions<Beside<Candidate | Rejection>>();
const NAMESPACES = new Question<readonly string[]>("the namespaces of the node's pods");

/**
 * Makes room for a pod by deleting pods of lower priority, as few and as unimportant as will do, on one node. The pod is
 * nominated for that node and comes back through the queue when its victims are gone. Disruption budgets are kept where
 * there is a choice. Args: `minCandidateNodesPercentage`, `minCandidateNodesAbsolute`.
 */
export const createDefaultPreemption: PluginFactory = (rawArgs, handle): Plugin => {
  const { minCandidateNodesPercentage = 10, minCandidateNodesAbsolute = 100 } = rawArgs as PreemptionArgs;

  return {
    name: 'DefaultPreemption',
    postFilter(cycle, rejected) {
      const why = whyNotEligible(cycle, rejected);
      if (why !== undefined) return { nominatedNode: undefined, message: `preemption: ${why}`, victims: [] };
      const { snapshot } = cycle;
      const potential = snapshot.nodes.filter(({ name }) => rejected.get(name)?.code === 'Unschedulable');
      const share = Math.trunc((potential.length * minCandidateNodesPercentage) / 100);
      const candidatesMax = Math.min(potential.length, Math.max(share, minCandidateNodesAbsolute));
      const { candidates, statuses } = dryRun(cycle, potential, candidatesMax, handle);
      const choose = (left: readonly Candidate[]): PostFilterOutcome => {
        const best = pickCandidate(left);
        if (best === undefined)
          return { nominatedNode: '', message: 'preemption: no candidate node for preemption', victims: [] };
        const { node, victims } = best;
        const act = async (signal: AbortSignal): Promise<void> => evict(cycle, best, handle, signal);
        return { nominatedNode: node.name, message: '', victims, act, choice: { candidates, choose } };
      };
      if (candidates.length > 0) return choose(candidates);
      const message = fitErrorMessage(snapshot.nodes.length, statuses, 'Preemption is not helpful for scheduling');
      return { nominatedNode: '', message: `preemption: ${message}`, victims: [] };
    },
    mayHelp: () => true,
  };
};

function whyNotEligible({ pod, snapshot }: Cycle, rejected: ReadonlyMap<string, Rejection>): string | undefined {
  if (pod.pod.spec?.preemptionPolicy === 'Never') return 'not eligible due to preemptionPolicy=Never.';
  const nominated = pod.pod.status?.nominatedNodeName ?? '';
  const node = nominated === '' ? undefined : snapshot.node(nominated);
  if (node === undefined || rejected.get(nominated)?.code === 'UnschedulableAndUnresolvable') return undefined;
  for (const other of node.pods.values())
    if (other.priority < pod.priority && isLeavingForPreemption(other.pod))
      return 'not eligible due to a terminating pod on the nominated node.';
  return undefined;
}

function isLeavingForPreemption({ metadata, status }: Pod): boolean {
  if (metadata?.deletionTimestamp === undefined) return false;
  return (status?.conditions ?? []).some(
    ({ type, status: is, reason }) =>
      type === 'DisruptionTarget' && is === 'True' && reason === 'PreemptionByScheduler',
  );
}

function dryRun(cycle: Cycle, potential: readonly NodeInfo[], candidatesMax: number, handle: PluginHandle) {
  const candidates: Candidate[] = [];
  const statuses = new Map<string, Rejection>();
  const victimsOn = victimFinder(cycle, handle);
  const offset = potential.length === 0 ? 0 : Math.floor(handle.random() * potential.length);
  for (let i = 0; i < potential.length && candidates.length < candidatesMax; i += 1) {
    const node = potential[(offset + i) % potential.length];
    if (node === undefined) continue;
    const found = victimsOn(node);
    if ('code' in found) statuses.set(node.name, found);
    else candidates.push(found);
  }
  return { candidates, statuses };
}

/** Pods that are alike find the same victims on a node until it changes, unless other nodes or a budget have a say. */
function victimFinder(cycle: Cycle, handle: PluginHandle): (node: NodeInfo) => Candidate | Rejection {
  const { pod } = cycle;
  const question = handle.hasLocalRules(cycle) ? VICTIMS.of(`${pod.priority} ${kindOf(pod)}`) : undefined;
  const hasBudgets = (node: NodeInfo): boolean =>
    node
      .answer(NAMESPACES, () => [...new Set(node.pods.values().map(({ namespace }) => namespace))])
      .some((namespace) => handle.disruptionBudgets(namespace).length > 0);
  return (node) => {
    const select = (): Candidate | Rejection => selectVictims(cycle, node, handle);
    const promised = handle.nominated(node.name);
    if (question === undefined || !onlyTakeRoom(promised, pod) || hasBudgets(node)) return select();
    return node.answerBeside(promised, question, select);
  };
}

/** The pods of lower priority that must go from this node, after giving back all that need not. */
function selectVictims({ pod, snapshot }: Cycle, node: NodeInfo, handle: PluginHandle): Candidate | Rejection {
  const lower = [...node.pods.values()].filter(({ priority }) => priority < pod.priority);
  if (lower.length === 0)
    return { code: 'UnschedulableAndUnresolvable', reasons: ['No preemption victims found for incoming pod'] };
  const trial = node.with(node.pods.values().filter(({ priority }) => priority >= pod.priority));
  const fits = (): Rejection | undefined => handle.tryOn(pod, snapshot, trial);
  const rejection = fits();
  if (rejection !== undefined) return rejection;
  const byImportance = lower.toSorted(moreImportantFirst);
  const violating = budgetViolations(byImportance, handle.disruptionBudgets);
  const victims: PodInfo[] = [];
  for (const candidate of [...violating, ...byImportance.filter((one) => !violating.has(one))]) {
    trial.add(candidate);
    if (fits() === undefined) continue;
    trial.remove(candidate.key);
    victims.push(candidate);
  }
  const violations = victims.filter((victim) => violating.has(victim)).length;
  return { node, victims: victims.toSorted(moreImportantFirst), violations };
}

async function evict(
  { pod }: Cycle,
  { node, victims }: Candidate,
  handle: PluginHandle,
  signal: AbortSignal,
): Promise<void> {
  const { client, clock, recorder } = handle;
  const scheduler = pod.pod.spec?.schedulerName ?? 'default-scheduler';
  const message = `${scheduler}: preempting to accommodate a higher priority pod`;
  for (const { pod: victim } of victims) {
    const why = { reason: 'PreemptionByScheduler', message, nowMs: clock.nowMs() };
    if (!(await disruptPod(client, victim, why, signal))) continue; // gone already
    recorder.record(
      referenceTo(victim, 'v1', 'Pod'),
      'Normal',
      'Preempted',
      `Preempted by pod ${pod.uid} on node ${node.name}`,
    );
  }
}
