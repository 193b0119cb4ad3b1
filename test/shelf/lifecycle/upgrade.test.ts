import t from 'tap';
import { type ReleaseFile, releaseFolder } from '../../../src/shelf/lifecycle/release.ts';
import { upgrade, upgradeBack } from '../../../src/shelf/lifecycle/upgrade.ts';
import { FORMATS, ModelShelf, OLD } from './model-shelf.ts';

const NAMES = ['w1', 'c1', 'c2', 'c3', 'w2'];
const RELEASE: ReleaseFile = {
  version: '0.4.0',
  formats: FORMATS,
  path: 'release',
  bytes: 50e6,
  sha256: 'a'.repeat(64),
  architecture: 'arm64',
  signature: undefined,
};
const NEW = releaseFolder(RELEASE.sha256);
const all = (folder: string): string[] => NAMES.map(() => folder);

void t.test('all boards get the release before the first restarts; the leader is the last control board', async (t) => {
  const shelf = new ModelShelf(NAMES);
  await upgrade(shelf.boards, [RELEASE], shelf.options);
  const begun = ['c2', 'c3', 'c1', 'w1', 'w2'].map((name) => `begin ${name}`);
  t.same(shelf.orders, [...NAMES.map((name) => `upload ${name}`), 'snapshot', ...begun]);
  t.same([shelf.folders(), shelf.downMax], [all(NEW), 1]);
  t.same(await upgrade(shelf.boards, [RELEASE], shelf.options), []);
  await upgradeBack(shelf.boards, shelf.options);
  t.same(shelf.folders(), all(OLD));
  await t.rejects(upgradeBack(shelf.boards, shelf.options), /no board has a release to go back to/);
});

void t.test('whichever board fails, all end on the old release, one at a time', async (t) => {
  for (const name of NAMES)
    for (const [fault, why] of [
      ['never starts', 'time is up'],
      ['ends after 30 s', 'a part ended'],
    ] as const) {
      const shelf = new ModelShelf(NAMES);
      shelf.board(name).fault = fault;
      await t.rejects(upgrade(shelf.boards, [RELEASE], shelf.options), new RegExp(`^${name} went back .*: ${why}`));
      t.same([shelf.folders(), shelf.downMax], [all(OLD), 1], `${name} ${fault}`);
    }
});

void t.test('while a control board stays away, no second one restarts', async (t) => {
  const shelf = new ModelShelf(NAMES);
  shelf.board('c3').fault = 'dies for good';
  await t.rejects(upgrade(shelf.boards, [RELEASE], shelf.options), /c3 did not come back[^]*keep the change: c2$/);
  t.equal(shelf.downMax, 1);
});

void t.test('a control board that goes off after its turn holds up the next', async (t) => {
  const shelf = new ModelShelf(NAMES);
  const c2 = shelf.board('c2');
  const confirm = c2.confirm.bind(c2);
  c2.confirm = async (...words) => confirm(...words).then(async () => c2.power('poweroff'));
  await t.rejects(
    upgrade(shelf.boards, [RELEASE], shelf.options),
    /^c3 does not restart while c2 does not answer\n.*: c2$/,
  );
  t.equal(shelf.downMax, 1);
});

void t.test('an upgrade that is interrupted at any time is finished by the next', async (t) => {
  for (let endsAtMs = 2_000; endsAtMs < 350_000; endsAtMs += 22_000)
    for (const pauseMs of [15_000, 400_000]) {
      const shelf = new ModelShelf(NAMES);
      await new Promise<void>((resolve) => {
        Object.assign(shelf, { endsAtMs, onInterrupted: resolve });
        void upgrade(shelf.boards, [RELEASE], shelf.options);
      });
      Object.assign(shelf, { endsAtMs: Infinity, nowMs: shelf.nowMs + pauseMs });
      await upgrade(shelf.boards, [RELEASE], shelf.options);
      shelf.nowMs += 400_000;
      t.same([shelf.boards.some((board) => board.isDown()), shelf.folders(), shelf.downMax], [false, all(NEW), 1]);
    }
});

void t.test('each check refuses before anything changes', async (t) => {
  for (const [says, release, without, why] of [
    [{ problems: ['its store has no leader'] }, {}, [], /c2 is not healthy: its store has no leader/],
    [{ freeBytes: 100e6 }, {}, [], /c2 has 100 MB free, and needs 250 MB/],
    [{ architecture: 'x64' }, {}, [], /c2 is x64, and no release named is/],
    [{ trial: { id: 'x', hasSwitched: true } }, {}, [], /c2 has another change on trial/],
    [{}, { formats: { writes: 2, reads: [2] } }, [], /0.4.0 cannot read the data/],
    [{}, { formats: { writes: 4, reads: [3, 4] } }, [], /on the way back/],
    [{}, {}, ['c2'], /c2 is a control board/],
  ] as const) {
    const shelf = new ModelShelf(NAMES);
    shelf.board('c2').says = says;
    await t.rejects(upgrade(shelf.boards, [{ ...RELEASE, ...release }], { ...shelf.options, without }), why);
    t.same(shelf.orders, []);
  }
  const shelf = new ModelShelf(NAMES);
  await shelf.board('w2').power('poweroff');
  await t.rejects(upgrade(shelf.boards, [RELEASE], shelf.options), /nothing was changed: w2 does not answer/);
  const dry = { ...shelf.options, without: ['w2'], isDryRun: true };
  t.same([await upgrade(shelf.boards, [RELEASE], dry), shelf.orders], [NAMES.slice(0, -1), ['poweroff w2']]);
});
