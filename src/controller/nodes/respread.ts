import { conditionOf } from '../../api/condition.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { Node, Pod } from '../../api/objects.ts';
import { isPodActive, isPodReady } from '../../api/pod-facts.ts';
import { isReason } from '../../api/status.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { nodes, pods } from '../../client/resources.ts';
import { backoffMs } from '../../process/backoff.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import type { ControllerContext, CreateController } from '../controller.ts';
import { readyStatus } from './node-health.ts';
import { type Move, planRespread, type SteadyBoard } from './respread-plan.ts';

const PERIOD_MS = 10_000;
/** How long a board must be ready before pods move to it; doubled by each further return within an hour. */
const STEADY_MS = 60_000;
const STEADY_MAX_MS = 16 * 60_000;
/** Returns that are older than this move no pods, and count no more against a board. */
const RETURN_MS = 60 * 60_000;
/** A replacement that is not ready after this time holds up other ReplicaSets no longer. */
const REPLACE_MS = 5 * 60_000;

interface Return {
  readonly wallMs: number;
  readonly seenMs: number;
  /** Returns in a row with less than RETURN_MS between them. */
  readonly count: number;
}

/** Spreads replicas that a failover has crowded on one board: one eviction at a time, within disruption budgets. */
export const createRespreadController: CreateController = (context) => new Respread(context);

class Respread {
  readonly #context: ControllerContext;
  readonly #nodes: Informer<Node>;
  readonly #pods: Informer<Pod>;
  readonly #recorder: EventRecorder;
  readonly #returns = new Map<string, Return>();
  /** The last eviction, and how many replicas its set had before. */
  #moving: { readonly pod: Pod; readonly replicas: number; readonly sinceMs: number } | undefined;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#nodes = context.informers.of(nodes);
    this.#pods = context.informers.of(pods);
    this.#recorder = context.recorder('respread-controller');
    this.#nodes.onChange((before, now) => this.#onNode(before, now));
  }

  async run(signal: AbortSignal): Promise<void> {
    await runTogether([this.#recorder, { run: async (stop) => this.#loop(stop) }], signal);
  }

  async #loop(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#context;
    await this.#pods.synced(signal);
    while (!signal.aborted) {
      await this.#step(signal).catch((error: unknown) => {
        if (!signal.aborted) log.warn('could not spread pods again', { error });
      });
      await pause(clock, PERIOD_MS, signal);
    }
  }

  #onNode(before: Node | undefined, now: Node | undefined): void {
    if (now === undefined) return void this.#returns.delete(before?.metadata?.name ?? '');
    if (readyStatus(now) !== 'True' || (before !== undefined && readyStatus(before) === 'True')) return;
    const { clock } = this.#context;
    const name = now.metadata?.name ?? '';
    const [nowMs, seenMs, last] = [clock.nowMs(), clock.monotonicMs(), this.#returns.get(name)];
    // A new leader has only the board's word, by the board's clock, for a return that it did not see.
    const saidMs = Date.parse(conditionOf(now, 'Ready')?.lastTransitionTime ?? '');
    const wallMs = before === undefined ? Math.min(saidMs, nowMs) : nowMs;
    const count = last !== undefined && seenMs - last.seenMs < RETURN_MS ? last.count + 1 : 1;
    this.#returns.set(name, { wallMs, seenMs, count: before === undefined ? 0 : count });
  }

  #steadyBoards(): readonly SteadyBoard[] {
    const { clock } = this.#context;
    return [...this.#returns].flatMap(([name, { wallMs, seenMs, count }]) => {
      const node = this.#nodes.lister.get('', name);
      const isSteady = clock.monotonicMs() - seenMs >= backoffMs(Math.max(1, count), STEADY_MS, STEADY_MAX_MS);
      const isRecent = clock.nowMs() - wallMs < RETURN_MS;
      return node !== undefined && readyStatus(node) === 'True' && isSteady && isRecent
        ? [{ node, returnedMs: wallMs }]
        : [];
    });
  }

  async #step(signal: AbortSignal): Promise<void> {
    const boards = this.#steadyBoards();
    if (boards.length === 0 || this.#isMoving()) return;
    for (const move of planRespread(this.#pods.lister.list(), boards)) if (await this.#evict(move, signal)) return;
  }

  #isMoving(): boolean {
    if (this.#moving === undefined) return false;
    const { pod, replicas, sinceMs } = this.#moving;
    const ready = this.#replicasOf(pod).filter((one) => isPodReady(one) && one.metadata?.uid !== pod.metadata?.uid);
    if (ready.length >= replicas || this.#context.clock.monotonicMs() - sinceMs >= REPLACE_MS) this.#moving = undefined;
    return this.#moving !== undefined;
  }

  #replicasOf(pod: Pod): readonly Pod[] {
    const owner = controllerRefOf(pod)?.uid;
    const all = this.#pods.lister.list(pod.metadata?.namespace);
    return all.filter((one) => isPodActive(one) && controllerRefOf(one)?.uid === owner);
  }

  /** False when a disruption budget refuses, or the pod is gone. */
  async #evict({ pod, to }: Move, signal: AbortSignal): Promise<boolean> {
    const { client, clock } = this.#context;
    const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
    const replicas = this.#replicasOf(pod).length;
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { namespace, name },
      deleteOptions: { preconditions: { uid } },
    };
    try {
      await client.request('POST', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, eviction, signal);
    } catch (error) {
      if (isReason(error, 'TooManyRequests') || isReason(error, 'NotFound') || isReason(error, 'Conflict'))
        return false;
      throw error;
    }
    this.#moving = { pod, replicas, sinceMs: clock.monotonicMs() };
    const message = `Evicted to spread its replicas again: board ${to} is back`;
    this.#recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Normal', 'Respread', message);
    return true;
  }
}
