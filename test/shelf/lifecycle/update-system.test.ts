import t from 'tap';
import { runWeeklyUpdates } from '../../../src/board/maintenance/weekly-updates.ts';
import { nodes } from '../../../src/client/resources.ts';
import { silentLog } from '../../../src/process/log.ts';
import { updateSystem } from '../../../src/shelf/lifecycle/update-system.ts';
import { emptyShelf } from '../../../src/shelf/status/shelf.ts';
import { systemProblems } from '../../../src/shelf/status/system-problems.ts';
import { modelCluster, ModelShelf } from './model-shelf.ts';

const NAMES = ['c1', 'c2', 'c3', 'w1', 'w2'];
const UPDATES = { c1: ['linux-image'], c3: ['linux-image'], w1: ['curl'], w2: ['linux-image'] };
const DAY_MS = 86_400_000;

function shelfWithUpdates() {
  const [shelf, { client }] = [new ModelShelf(NAMES), modelCluster(NAMES)];
  for (const [name, pending] of Object.entries(UPDATES)) shelf.board(name).os = { ...shelf.board(name).os, pending };
  const cordoned = async (): Promise<unknown[]> =>
    (await client.list(nodes)).items.filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata?.name);
  return { shelf, client, cordoned, options: { ...shelf.options, client, boards: shelf.boards } };
}

void t.test('boards with updates get them, workers first, and restart only for a kernel', async (t) => {
  const { shelf, client, cordoned, options } = shelfWithUpdates();
  await client.patch(nodes, { namespace: '', name: 'w1' }, { type: 'merge', body: { spec: { unschedulable: true } } });
  t.same([await updateSystem({ ...options, isDryRun: true }), shelf.orders], [['w1', 'w2', 'c1', 'c3'], []]);
  await updateSystem(options);
  t.equal(shelf.orders.join(), 'install w1,install w2,reboot w2,install c1,reboot c1,install c3,reboot c3');
  t.same([await cordoned(), shelf.downMax], [['w1'], 1], "the owner's own cordon stays");
  t.same(await updateSystem(options), []);
});

void t.test('it stops at a board that does not come back, and does not begin while one is away', async (t) => {
  const { shelf, cordoned, options } = shelfWithUpdates();
  shelf.board('c1').fault = 'does not boot';
  await t.rejects(updateSystem(options), /c1 is not back and healthy/);
  await t.rejects(updateSystem(options), /c1 does not answer/);
  t.same([shelf.orders.at(-1), await cordoned()], ['reboot c1', ['c1']]);
  const other = shelfWithUpdates();
  other.shelf.board('c2').says = { problems: ['its store has no leader'] };
  await t.rejects(updateSystem(other.options), /no board is updated while c2 is not healthy/);
  t.same(other.shelf.orders, []);
});

void t.test('after an interruption or a pulled plug at any time, the next run finishes', async (t) => {
  const ends = new Set<string>();
  for (let atMs = 2_000; atMs < 120_000; atMs += 4_000)
    for (const plug of ['', 'w2', 'c1']) {
      const { shelf, cordoned, options } = shelfWithUpdates();
      if (plug === '') shelf.endsAtMs = atMs;
      else shelf.onTime = (nowMs) => nowMs === atMs && shelf.board(plug).pullPlug();
      await new Promise<void>((resolve) => {
        shelf.onInterrupted = resolve;
        updateSystem(options).then(
          () => resolve(),
          () => resolve(),
        );
      });
      Object.assign(shelf, { endsAtMs: Infinity, nowMs: shelf.nowMs + 20_000 });
      await updateSystem(options);
      ends.add(
        JSON.stringify([
          await cordoned(),
          shelf.boards.filter(({ os }) => os.pending.length > 0 || os.needsRestart).length,
        ]),
      );
    }
  t.same([...ends], ['[[],0]']);
});

void t.test('the first control board leads the weekly update, comes last, and says when it stops', async (t) => {
  for (const [name, outcome, orders, problems] of [
    ['c2', 'ok', '', []],
    ['c1', 'ok', 'install w1,install w2,reboot w2,install c3,reboot c3,install c1,reboot c1', []],
    ['c1', 'E: no mirror', '', ['the last one stopped: w1: E: no mirror']],
  ] as const) {
    const { shelf, client, options } = shelfWithUpdates();
    shelf.board('w1').os = { ...shelf.board('w1').os, outcome };
    const [stop, starts] = [new AbortController(), [] as string[]];
    shelf.onTime = (nowMs) => nowMs > 7 * DAY_MS && stop.abort();
    const openBoards = async () => {
      starts.push(new Date(shelf.nowMs).toString());
      return shelf.boards;
    };
    await runWeeklyUpdates(
      { name, time: 'Sun 03:30', client, openBoards, clock: options.clock, log: silentLog },
      stop.signal,
    );
    t.match(starts.join(), /^Sun Jan 04 1970 03:30:00[^,]*$/);
    const said = systemProblems({ ...emptyShelf(0), nodes: (await client.list(nodes)).items }).map(({ text }) => text);
    t.same([shelf.orders.join(), said], [orders, problems]);
  }
});
