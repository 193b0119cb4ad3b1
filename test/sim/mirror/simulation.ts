import { copyOn } from '../../../src/api/mirror-record.ts';
import * as rules from '../../../src/api/mirror-rules.ts';
import { Random } from '../raft/random.ts';
import { carryOn, close, drop, open, repair, write } from './board-steps.ts';
import { adopt, resume } from './resume-steps.ts';
import { type Board, type Makeup, newCopy, type Steps, World } from './world.ts';

const STEPS = 1200;

interface Running {
  /** Undefined for the controller's. */
  readonly board: Board | undefined;
  readonly steps: Steps;
}

/** One volume on three boards under the faults that the seed draws. @throws Error that names the broken promise */
export function simulateMirror(seed: number, makeup: Makeup = { rules }): World {
  const random = new Random(seed);
  const world = new World(random, makeup);
  const faultEvery = world.pick([15, 40, 100]);
  // Half of the seeds do without: the rarest bugs of the other rules need all of a run's steps.
  const hasBlackouts = seed % 2 === 0;
  let running: Running[] = [];
  let backup = { record: world.record, version: world.version };

  const pullPlug = (board: Board): void => {
    running = running.filter((one) => one.board !== board);
    board.image = board.flushed |= board.image & random.below(2 ** 30);
    Object.assign(board, { session: undefined, link: undefined, isBusy: false });
  };
  const restartPart = (board: Board): void => {
    const { session } = board;
    running = running.filter((one) => one.board !== board);
    Object.assign(board, { session: undefined, link: undefined, isBusy: false });
    if (session !== undefined && !session.isFrozen) {
      const steps = carryOn(world, board, session);
      // Its first step comes before all other work of the new process.
      if (steps.next().done !== true) running.push({ board, steps });
    }
  };
  const restore = (): void => {
    Object.assign(world, backup);
    world.revision += 1_000_000_000;
  };
  const faults: readonly ((board: Board) => unknown)[] = [
    pullPlug,
    pullPlug,
    (board) => (board.link = undefined),
    (board) => (board.link = undefined),
    () => running.push({ board: undefined, steps: takeFromWriter(world) }),
    (board) => running.push({ board: undefined, steps: replace(world, board) }),
    () => (backup = { record: world.record, version: world.version }),
    () => world.oneIn(2) && restore(),
    ...(hasBlackouts ? [() => world.boards.forEach(pullPlug)] : []),
    ...(seed % 3 === 0 ? [restartPart] : []),
  ];
  const work: readonly ((board: Board) => Steps)[] = [
    (board) => open(world, board),
    (board) => write(world, board),
    (board) => repair(world, board, world.pick(world.boards).name),
    (board) => (world.oneIn(4) ? close(world, board) : notice(world, board)),
    ...(hasBlackouts
      ? [(board: Board) => (board.session ? adopt(world, board, board.session) : resume(world, board))]
      : []),
  ];

  for (let step = 0; step < STEPS; step += 1) {
    const board = world.pick(world.boards);
    if (world.oneIn(faultEvery)) world.pick(faults)(board);
    else if (world.late.length > 0 && world.oneIn(12)) {
      const [swap] = world.late.splice(random.below(world.late.length), 1);
      if (swap !== undefined) world.put(swap.version, swap.record);
    } else if (running.length === 0 || world.oneIn(4)) running.push({ board, steps: world.pick(work)(board) });
    else {
      const index = random.below(running.length);
      if (running[index]?.steps.next().done === true) running.splice(index, 1);
    }
    world.check();
  }
  return world;
}

/** The controller believes that the writer's board is lost, rightly or not. */
function* takeFromWriter(world: World): Steps {
  const { writer } = world.record;
  if (writer !== undefined) yield* world.swap((seen) => world.makeup.rules.release(seen, writer, 'unclean'));
}

/** The controller places a copy on a board that has none, or retires the one that it has. */
function* replace(world: World, board: Board): Steps {
  const { giveUp, isInDoubt, place, remove } = world.makeup.rules;
  yield* world.swap((seen) => {
    const { record } = seen;
    const state = copyOn(record, board.name)?.state;
    if (isInDoubt(seen, board.note)) return 'in doubt';
    if (state === undefined) return place(seen, newCopy(board.name));
    if (state !== 'retired') return giveUp(seen, board.name, 'retired');
    if (board.isBusy || board.session !== undefined) return 'busy';
    Object.assign(board, { image: 0, flushed: 0, note: undefined, link: undefined });
    return remove(seen, board.name);
  });
}

/** A writer hears that it is fenced, or gives a peer up that is merely slow. */
function* notice(world: World, board: Board): Steps {
  const { session } = board;
  if (session === undefined || !world.oneIn(3)) return;
  if (world.makeup.rules.whyFenced(world.read(), session.writer) !== undefined) board.session = undefined;
  else if (world.oneIn(3)) yield* drop(world, board, session, world.pick(world.boards).name);
}
