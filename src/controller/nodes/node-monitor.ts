import { conditionOf } from '../../api/condition.ts';
import type { Lease, Node, Pod } from '../../api/objects.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { nodes } from '../../client/resources.ts';
import { pause } from '../../process/pause.ts';
import { type ProbeResult } from '../../wire/tcp-probe.ts';
import type { ControllerContext } from '../controller.ts';
import { markPodsNotReady } from './mark-pods-not-ready.ts';
import { ASK_AFTER_MS, isLost, lostConditions } from './node-health.ts';

const PERIOD_MS = 1_000;
const PAUSE_MS = 100;
/** Enough for a second packet, which is sent after 1 s, where the first was lost. */
const PROBE_MS = 1_200;
/** No cluster goes this long without a renewal. */
const DEAF_MS = 6_000;
const KUBELET_PORT = 10250;

/** Knocks at a board's kubelet port; never throws. */
export type Probe = (address: string, port: number, timeoutMs: number) => Promise<ProbeResult>;

interface Watched {
  /** What was last seen of the board: its Lease's and its heartbeat's time. */
  sign: string;
  seenMs: number;
  deadProbes: number;
  /** When the first of these was sent. */
  deadSinceMs: number;
  /** Whether silence there means something: it has answered, and has not spoken since while it gave no answer. */
  isKnownToAnswer: boolean;
}

interface NodeMonitorParts {
  readonly context: ControllerContext;
  readonly nodes: Informer<Node>;
  /** With an index `node`. */
  readonly pods: Informer<Pod>;
  /** Those of kube-node-lease. */
  readonly leases: Informer<Lease>;
  readonly recorder: EventRecorder;
  readonly probe: Probe;
}

/** Looks at every board's signs of life each second, asks those that are silent, and gives up those that are lost. */
export class NodeMonitor {
  readonly #parts: NodeMonitorParts;
  readonly #watched = new Map<string, Watched>();

  constructor(parts: NodeMonitorParts) {
    this.#parts = parts;
  }

  /** Settles when aborted. @throws when aborted before the caches are filled */
  async run(signal: AbortSignal): Promise<void> {
    const { context, nodes: informer, pods: podInformer, leases: leaseInformer } = this.#parts;
    await Promise.all([informer, leaseInformer, podInformer].map(async (one) => one.synced(signal)));
    while (!signal.aborted) {
      const startMs = context.clock.monotonicMs();
      await this.#check(signal).catch((error: unknown) => {
        if (!signal.aborted) context.log.warn('could not judge the nodes', { error });
      });
      const leftMs = startMs + PERIOD_MS - context.clock.monotonicMs();
      // Never at once: what was written meanwhile is to be read first.
      await pause(context.clock, Math.max(PAUSE_MS, leftMs), signal);
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { context, nodes: informer, probe } = this.#parts;
    const all = informer.lister.list();
    const nowMs = context.clock.monotonicMs();
    const heardMs = this.#heardMs();
    for (const node of all) this.#look(node, nowMs);
    // We were cut off, or held up: silence during that time says nothing about any board.
    if (this.#heardMs() - heardMs > DEAF_MS)
      for (const record of this.#watched.values()) Object.assign(record, { seenMs: nowMs, deadProbes: 0 });
    for (const name of this.#watched.keys())
      if (informer.lister.get('', name) === undefined) this.#watched.delete(name);
    await Promise.all(all.map(async (node) => this.#judge(node, probe, signal)));
  }

  async #judge(node: Node, probe: Probe, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts.context;
    const record = this.#watched.get(node.metadata?.name ?? '');
    const askedMs = clock.monotonicMs();
    if (record === undefined || askedMs - record.seenMs < ASK_AFTER_MS) return;
    const result = await knock(node, probe);
    const isDead = result === 'silent';
    if (isDead && record.deadProbes === 0) record.deadSinceMs = askedMs;
    record.deadProbes = isDead ? record.deadProbes + 1 : 0;
    if (result === 'answers' || result === 'refuses') record.isKnownToAnswer = true;
    if (this.#signOf(node) !== record.sign) return; // it spoke while it was asked
    const nowMs = clock.monotonicMs();
    const sinceMs = isDead ? record.deadSinceMs : record.seenMs;
    const others = [...this.#watched.values()].filter((other) => other !== record);
    // There is no other board to compare a single one with.
    const hearsOthers = others.length === 0 || others.some(({ seenMs }) => seenMs > sinceMs);
    const { deadProbes, isKnownToAnswer } = record;
    const times = { silentMs: nowMs - record.seenMs, deadMs: nowMs - record.deadSinceMs };
    if (isLost({ ...times, deadProbes, isKnownToAnswer, hearsOthers })) await this.#giveUp(node, signal);
  }

  /** When any board was last heard of. */
  #heardMs(): number {
    return Math.max(...[...this.#watched.values()].map(({ seenMs }) => seenMs));
  }

  #look(node: Node, nowMs: number): void {
    const name = node.metadata?.name ?? '';
    const sign = this.#signOf(node);
    const seen = this.#watched.get(name);
    if (seen?.sign === sign) return;
    const isKnownToAnswer = seen?.isKnownToAnswer === true && seen.deadProbes === 0;
    this.#watched.set(name, { sign, seenMs: nowMs, deadProbes: 0, deadSinceMs: 0, isKnownToAnswer });
  }

  #signOf(node: Node): string {
    const lease = this.#parts.leases.lister.get('kube-node-lease', node.metadata?.name ?? '');
    return `${lease?.spec?.renewTime} ${conditionOf(node, 'Ready')?.lastHeartbeatTime}`;
  }

  async #giveUp(node: Node, signal: AbortSignal): Promise<void> {
    const { context, pods: podInformer, recorder } = this.#parts;
    const name = node.metadata?.name ?? '';
    const conditions = lostConditions(node, context.clock.nowMs());
    if (conditions !== undefined) {
      context.log.warn('a board is lost', { node: name });
      const message = `Node ${name} status is now: NodeNotReady`;
      recorder.record(referenceTo(node, 'v1', 'Node'), 'Normal', 'NodeNotReady', message);
      // With the version that it was judged by: a kubelet that speaks at this moment is believed.
      const { resourceVersion } = node.metadata ?? {};
      const body = { metadata: { resourceVersion }, status: { conditions } };
      const options = { subresource: 'status', signal };
      await context.client.patch(nodes, { namespace: '', name }, { type: 'strategic', body }, options);
    }
    await markPodsNotReady(context, podInformer.lister.byIndex('node', name), signal);
  }
}

/** Knocks at the board's kubelet port. */
export async function knock(node: Node, probe: Probe): Promise<ProbeResult> {
  const address = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
  if (address === undefined) return 'silent';
  const port = node.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? KUBELET_PORT;
  return probe(address, port, PROBE_MS);
}
