import t, { type Test } from 'tap';
import { nodes, pods } from '../../../src/client/resources.ts';
import { POD } from '../../sim/fence/fenced-board.ts';
import { FencedShelf, NAMES, playFaults } from '../../sim/fence/fenced-shelf.ts';

/** Both sides of "Never twice" on five simulated boards. More seeds: test/sim/fence.sim.ts. */
const SEEDS = 2;
/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 120_000 };
t.setTimeout(4 * LONG.timeout);

/** The pod runs on w1; its replacement would go to c3. */
async function startShelf(t: Test): Promise<FencedShelf> {
  const shelf = new FencedShelf(1, { watchdogSeconds: 5, isRough: false });
  t.teardown(async () => shelf.stop());
  await shelf.pass(30);
  t.same(shelf.running, ['w1']);
  shelf.nextBoard = 'c3';
  return shelf;
}

function loseMajority(shelf: FencedShelf): void {
  for (const name of ['c2', 'c3']) shelf.board(name).switchOff();
  shelf.world.hasMajority = false;
}

void t.test('the pod runs on while two control boards are off, through a restart of its agent too', LONG, async (t) => {
  const shelf = await startShelf(t);
  loseMajority(shelf);
  await shelf.pass(200);
  shelf.board('w1').restartAgent();
  await shelf.pass(200);
  for (const name of ['c2', 'c3']) shelf.board(name).boot();
  shelf.world.hasMajority = true;
  await shelf.pass(100);
  t.same([shelf.running, shelf.board('w1').starts], [['w1'], 1]);
});

void t.test('the pod starts after a power cut though two control boards stay dark', LONG, async (t) => {
  const shelf = await startShelf(t);
  loseMajority(shelf);
  for (const name of ['c1', 'w1', 'w2']) shelf.board(name).boot();
  await shelf.pass(5);
  t.same([shelf.running, shelf.board('w1').starts], [['w1'], 2]);
});

void t.test('the pod ends among half of the boards or fewer, and starts among the others', LONG, async (t) => {
  const shelf = await startShelf(t);
  shelf.isolate('w1', 'w2');
  await shelf.evict();
  await shelf.pass(60);
  t.same(shelf.running, []);
  await shelf.pass(30);
  t.same(shelf.running, ['c3'], 'within 90 s');
});

void t.test('a majority of the store does not release a pod for which most boards vouch', LONG, async (t) => {
  const shelf = await startShelf(t);
  shelf.isolate('c1', 'w1', 'w2');
  await shelf.evict();
  await shelf.pass(300);
  t.same(shelf.running, ['w1']);
  t.equal((await shelf.world.api.get(pods, POD.namespace, POD.name)).spec?.nodeName, 'w1');
});

void t.test('witnesses give a pod up only when their last vouch has run out', LONG, async (t) => {
  const shelf = await startShelf(t);
  shelf.world.cuts.add('w1>api');
  await shelf.pass(2);
  await shelf.lookAt('w1');
  await shelf.pass(100);
  await shelf.evict();
  await shelf.pass(30);
  t.same(shelf.running, ['w1']);
  await shelf.pass(70);
  t.same(shelf.running, ['c3']);
});

void t.test('a pod that was released does not start from the disk of its old board', LONG, async (t) => {
  const shelf = await startShelf(t);
  shelf.board('w1').switchOff();
  await shelf.evict();
  await shelf.pass(130);
  shelf.world.hasMajority = false;
  for (const name of NAMES) shelf.board(name).boot();
  await shelf.pass(60);
  t.same(shelf.running, ['c3']);
});

void t.test('nor does a pod that its board has ended in good order', LONG, async (t) => {
  const shelf = await startShelf(t);
  shelf.releases = false;
  await shelf.world.api.delete(pods, POD, { gracePeriodSeconds: 30 });
  await shelf.pass(30);
  shelf.world.hasMajority = false;
  for (const name of NAMES) shelf.board(name).boot();
  await shelf.pass(60);
  t.same(shelf.running, ['c3']);
});

void t.test('the witnesses of a pod follow the boards that there are', LONG, async (t) => {
  const shelf = await startShelf(t);
  const named = async () =>
    (await shelf.world.api.get(pods, POD.namespace, POD.name)).metadata?.annotations?.['bramble/witnesses'];
  t.equal(await named(), 'c1,c2,c3,w2');
  await shelf.world.api.delete(nodes, { namespace: '', name: 'w2' });
  await shelf.pass(10);
  t.same([await named(), shelf.board('w1').starts], ['c1,c2,c3', 1]);
});

void t.test("under faults by a seed, a StatefulSet's pod moves and never runs twice", LONG, async (t) => {
  let starts = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) starts += (await playFaults(seed, 12)).starts;
  t.ok(starts > SEEDS, `${starts} starts`);
});
