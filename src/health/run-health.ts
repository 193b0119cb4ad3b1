import { conditionOf } from '../api/condition.ts';
import type { Node, ObjectReference } from '../api/objects.ts';
import { rfc3339 } from '../api/time.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder, type EventRecorder } from '../client/event-recorder.ts';
import type { Informer } from '../client/informer.ts';
import { nodes } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pauseInStep } from '../process/pause.ts';
import { runTogether } from '../process/run-together.ts';
import { type BoardSignals, readBoardSignals, readSupply } from './board-signals.ts';
import type { HealthMetrics } from './health-metrics.ts';
import { type HealthCondition, HealthRules } from './health-rules.ts';

/** What runHealth() works with. */
export interface HealthOptions {
  readonly client: ApiClient;
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  readonly metrics: HealthMetrics;
  /** `/`; a test has its own. */
  readonly root: string;
  readonly clock: Clock;
  readonly log: Log;
}

const LOOK_MS = 60_000;
/** The kernel's alarm for a weak supply lasts as long. */
const SUPPLY_MS = 2_000;

/** Tells as conditions and Events of the Node, and as metrics, how the board is, until aborted. */
export async function runHealth(options: HealthOptions, signal: AbortSignal): Promise<void> {
  const { client, nodeName, clock, log } = options;
  const recorder = createEventRecorder({ client, component: 'board-health', host: nodeName, clock, log });
  await runTogether([recorder, { run: async (stop) => watch(options, recorder, stop) }], signal);
}

async function watch(options: HealthOptions, recorder: EventRecorder, signal: AbortSignal): Promise<void> {
  const { root, clock, log, metrics } = options;
  const rules = new HealthRules();
  let wasWeak = false;
  while (!signal.aborted) {
    try {
      const read = await readBoardSignals(root);
      const signals: BoardSignals = wasWeak ? { ...read, isSupplyWeak: true } : read;
      metrics.set(signals, clock.nowMs());
      await report(options, rules.judge(signals, clock.monotonicMs()), recorder, signal);
    } catch (error) {
      if (!signal.aborted) log.warn('the health of the board is not told', { error });
    }
    wasWeak = await sleepAndWatchSupply(options, signal);
  }
}

/** Whether the supply was too weak meanwhile: its alarm goes out by itself. */
async function sleepAndWatchSupply({ root, clock }: HealthOptions, signal: AbortSignal): Promise<boolean> {
  const untilMs = clock.monotonicMs() + LOOK_MS;
  let wasWeak = false;
  while (!signal.aborted && clock.monotonicMs() < untilMs) {
    const isWeak = await readSupply(root);
    wasWeak ||= isWeak === true;
    await pauseInStep(clock, isWeak === undefined ? LOOK_MS : SUPPLY_MS, signal);
  }
  return wasWeak;
}

/** Writes what the Node does not say yet, and nothing else: each write wears the cards of the control boards. */
async function report(
  { client, nodes: informer, nodeName, clock }: HealthOptions,
  conditions: readonly HealthCondition[],
  recorder: EventRecorder,
  signal: AbortSignal,
): Promise<void> {
  const node = informer.lister.get('', nodeName);
  if (node === undefined) return; // the kubelet makes it
  const changed = conditions.filter(({ type, isTrue, reason }) => {
    const said = conditionOf(node, type);
    return said?.status !== status(isTrue) || said.reason !== reason;
  });
  if (changed.length === 0) return;
  const now = rfc3339(clock.nowMs());
  const told = changed.map(({ type, isTrue, reason, message }) => {
    const said = conditionOf(node, type);
    const since = said?.status === status(isTrue) ? said.lastTransitionTime : undefined;
    return { type, status: status(isTrue), reason, message, lastHeartbeatTime: now, lastTransitionTime: since ?? now };
  });
  const body = { status: { conditions: told } };
  const key = { namespace: '', name: nodeName };
  await client.patch(nodes, key, { type: 'strategic', body }, { subresource: 'status', signal });
  for (const { type, isTrue, reason, message } of changed)
    if (isTrue || conditionOf(node, type)?.status === 'True')
      recorder.record(aboutNode(nodeName), isTrue ? 'Warning' : 'Normal', reason, message);
}

function status(isTrue: boolean): 'True' | 'False' {
  return isTrue ? 'True' : 'False';
}

/** Events name a Node by its name for uid too, as the kubelet's: `kubectl describe node` finds them so. */
function aboutNode(name: string): ObjectReference {
  return { apiVersion: 'v1', kind: 'Node', name, uid: name };
}
