import { isDeleting } from '../../../src/api/object-facts.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { SolePodRelease } from '../../../src/controller/nodes/sole-pod-release.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { Random } from '../raft/random.ts';
import { driftingClock, FencedBoard, POD, type World } from './fenced-board.ts';

export const NAMES = ['c1', 'c2', 'c3', 'w1', 'w2'] as const;
const OWNER = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };
const NEVER = new AbortController().signal;

/** Five boards, one StatefulSet's pod, and the controller that releases it. Time passes only in pass(), which holds the invariant. */
export class FencedShelf {
  readonly world: World;
  /** Where the next pod is made; any board unless set. */
  nextBoard: string | undefined = 'w1';
  /** False while the controller takes the pod's board for ready, and so leaves a deleted pod to it. */
  releases = true;
  readonly #release: SolePodRelease;

  constructor(seed: number, options: Pick<World, 'watchdogSeconds' | 'isRough'>) {
    const [clock, random] = [createFakeClock(), new Random(seed)];
    const api = new FakeApiClient(() => new Date(clock.nowMs()));
    this.world = { ...options, clock, api, random, boards: new Map(), cuts: new Set(), hasMajority: true };
    for (const name of NAMES) {
      // Ready for ever: nothing may depend on what the conditions say.
      const status = { conditions: [{ type: 'Ready', status: 'True' }] };
      api.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name }, status });
      this.world.boards.set(name, new FencedBoard(this.world, name, 1 + (random.below(9) - 4) / 1000));
      this.board(name).boot();
    }
    this.#release = new SolePodRelease({ client: api, clock: driftingClock(this.world, 1.004), log });
  }

  board(name: string): FencedBoard {
    const board = this.world.boards.get(name);
    if (board === undefined) throw new Error(`no board ${name}`);
    return board;
  }

  /** The boards on which the pod runs. */
  get running(): string[] {
    return NAMES.filter((name) => this.board(name).running !== undefined);
  }

  /** Cuts these boards from the API and from all others, both ways. */
  isolate(...side: string[]): void {
    for (const inner of side)
      for (const outer of [...NAMES, 'api'].filter((name) => !side.includes(name)))
        this.world.cuts.add(`${inner}>${outer}`).add(`${outer}>${inner}`);
  }

  /** The controller takes the board for lost, and counts its silence from now on. */
  async lookAt(name: string): Promise<void> {
    await this.#release.lookAt(name, NEVER).catch(() => undefined);
  }

  /** As the eviction by taint. */
  async evict(): Promise<void> {
    if (this.world.hasMajority) await this.world.api.delete(pods, POD).catch(() => undefined);
  }

  /** @throws Error as soon as the pod runs on two boards */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      if (second % 2 === 0 && this.world.hasMajority) await this.#control();
      await this.world.clock.advance(1000);
      if (this.running.length > 1) throw new Error(`the pod runs on ${this.running.join(' and ')}`);
    }
    this.world.api.calls.length = 0;
  }

  async stop(): Promise<void> {
    for (const name of NAMES) this.board(name).switchOff();
    await this.world.clock.advance(30_000);
  }

  /** The release of a deleted pod, and in two lines the StatefulSet's controller and the scheduler. */
  async #control(): Promise<void> {
    const { api, random } = this.world;
    const [pod] = (await api.list(pods)).items;
    if (pod !== undefined) return isDeleting(pod) && this.releases ? this.#release.release(pod, NEVER) : undefined;
    // As sole-pod-watch.ts: requests for pods that are gone are withdrawn.
    const body = { metadata: { annotations: null } };
    for (const name of NAMES) await api.patch(nodes, { namespace: '', name }, { type: 'merge', body });
    const spec = { nodeName: this.nextBoard ?? random.pick(NAMES) ?? '', containers: [{ name: 'db', image: 'db' }] };
    await api.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata: { ...POD, ownerReferences: [OWNER] }, spec });
  }
}

/**
 * Faults by a seed: cuts that go one way or both, majorities that go and come, power cuts, agents that hang or start again,
 * containers that do not end, systemd that hangs. Once they stop, the pod must run.
 *
 * @returns how often the pod was started, and how often while its board had no API
 */
export async function playFaults(seed: number, steps: number): Promise<{ starts: number; withoutApi: number }> {
  const shelf = new FencedShelf(seed, { watchdogSeconds: seed % 2 === 0 ? 60 : 5, isRough: true });
  const { world } = shelf;
  const { random } = world;
  const starts = (): number => NAMES.reduce((sum, name) => sum + shelf.board(name).starts, 0);
  const any = (): string => random.pick(NAMES) ?? '';
  let [last, withoutApi] = ['w1', 0];
  await shelf.pass(20);
  shelf.nextBoard = undefined;
  for (let step = 0; step < steps; step += 1) {
    // Most often what happens, happens to the board that has or had the pod, and the cluster gives the pod up.
    last = (random.oneIn(2) ? shelf.running[0] : undefined) ?? last;
    const name = random.oneIn(4) ? any() : last;
    const board = shelf.board(name);
    const acts = [
      () => shelf.isolate(name),
      () => shelf.isolate(name, any(), any()),
      () => world.cuts.add(`${name}>api`),
      () => world.cuts.add(`api>${name}`),
      () => world.cuts.add(`${any()}>${name}`).add(`${name}>${any()}`),
      () => world.cuts.clear(),
      () => world.cuts.clear(),
      () => (world.hasMajority = false),
      () => (world.hasMajority = true),
      () => (world.hasMajority = true),
      () => NAMES.forEach((each) => shelf.board(each).boot()),
      () => board.switchOff(),
      () => board.boot(),
      () => board.hang(),
      () => board.goOn(),
      () => board.restartAgent(),
      () => board.hangSystemd(),
      () => (board.isStuck = true),
    ];
    for (let count = random.below(3); count >= 0; count -= 1) random.pick(acts)?.();
    await shelf.lookAt(name);
    if (random.oneIn(2)) await shelf.evict();
    const before = starts();
    await shelf.pass(random.below(200));
    if (!world.hasMajority) withoutApi += starts() - before;
  }
  world.cuts.clear();
  world.hasMajority = true;
  for (const name of NAMES) shelf.board(name).boot();
  await shelf.pass(120);
  const { running } = shelf;
  await shelf.stop();
  if (running.length !== 1) throw new Error('the pod does not run once the faults have stopped');
  return { starts: starts(), withoutApi };
}
