import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { removalOf } from '../../../src/api/removed-boards.ts';
import { restoreAtJoin } from '../../../src/board/restore-at-join.ts';
import { checkBoardConfig } from '../../../src/bootstrap/board-config.ts';
import { boardFiles } from '../../../src/bootstrap/board-files.ts';
import { restoreFiles } from '../../../src/bootstrap/restore-files.ts';
import { findObject } from '../../../src/client/find-object.ts';
import { configMaps, nodes } from '../../../src/client/resources.ts';
import { silentLog } from '../../../src/process/log.ts';
import { promoteBoards } from '../../../src/shelf/lifecycle/promote-boards.ts';
import { type ReleaseFile, releaseFolder } from '../../../src/shelf/lifecycle/release.ts';
import { removeBoard } from '../../../src/shelf/lifecycle/remove-board.ts';
import { upgrade } from '../../../src/shelf/lifecycle/upgrade.ts';
import { FORMATS, modelCluster, ModelShelf } from './model-shelf.ts';

/** Commands that lose a board or their own process at each step, against models. trial.sh's own steps are in test/board/maintenance. */

const NAMES = ['c1', 'c2', 'c3', 'w1'];
const agree = async (): Promise<void> => undefined;

void t.test('whichever plug is pulled during an upgrade, and whenever, the same command finishes it', async (t) => {
  const release: ReleaseFile = {
    path: 'release',
    signature: undefined,
    version: '0.4.0',
    formats: FORMATS,
    bytes: 1,
    sha256: 'a'.repeat(64),
    architecture: 'arm64',
  };
  const ends = new Set<string>();
  for (const name of NAMES)
    for (let atMs = 2_000; atMs < 280_000; atMs += 6_000) {
      const shelf = new ModelShelf(NAMES);
      shelf.onTime = (nowMs) => nowMs === atMs && shelf.board(name).pullPlug();
      await upgrade(shelf.boards, [release], shelf.options).catch(() => undefined);
      shelf.nowMs += 400_000;
      await upgrade(shelf.boards, [release], shelf.options);
      shelf.nowMs += 400_000;
      for (const board of shelf.boards) ends.add(`${board.isDown()} ${board.runs.folder}`);
    }
  t.same([...ends], [`false ${releaseFolder(release.sha256)}`]);
});

void t.test('a removal that ends before or after any of its requests is finished by the next', async (t) => {
  for (const status of ['True', 'Unknown']) {
    let step = 0;
    for (let isCut = true; isCut; step += 1) {
      const { client, members } = modelCluster(NAMES);
      await client.patch(
        nodes,
        { namespace: '', name: 'c3' },
        { type: 'merge', body: { status: { conditions: [{ type: 'Ready', status }] } } },
        { subresource: 'status' },
      );
      const options = { progress: new ModelShelf([]).options.progress, agree };
      const first = client.calls.length;
      isCut = false;
      client.onCall = () => {
        isCut ||= client.calls.length - first > step;
        if (isCut) throw new Error('the power is gone');
      };
      await removeBoard(client, 'c3', options).catch(() => undefined);
      client.onCall = () => undefined;
      await removeBoard(client, 'c3', options);
      const left = (await client.list(nodes)).items.map(({ metadata }) => metadata?.name);
      const isRefused = (await findObject(client, configMaps, removalOf('c3'))) !== undefined;
      t.same(
        [left, [...members], isRefused],
        [['c1', 'c2', 'w1'], ['c1', 'c2'], true],
        `Ready=${status}, request ${step}`,
      );
    }
    t.ok(step > 10);
  }
});

void t.test('a promotion is refused for a count other than 3, 5 or 7, and for a board that is not well', async (t) => {
  const names = ['c1', 'w1', 'w2'];
  const shelf = new ModelShelf(names);
  const options = { ...shelf.options, client: modelCluster(names).client, boards: shelf.boards, caHash: '', agree };
  await t.rejects(promoteBoards(['w1'], options), /nothing was changed: that would make 2 control boards/);
  await t.rejects(promoteBoards(['w1', 'w3'], options), /has no board w3/);
  shelf.board('w2').says = { problems: ['its Node is not Ready'] };
  await t.rejects(promoteBoards(['w1', 'w2'], options), /nothing was changed: w2 is not healthy/);
  t.same(shelf.orders, []);
});

void t.test('a restore that loses power before any rename or removal is done at the next start', async (t) => {
  const { config } = checkBoardConfig({ role: 'control' }, 'c1');
  if (config === undefined) throw new Error('no config');
  // In place of `bramble store restore SNAPSHOT --data-dir FOLDER`.
  const program = ['sh', '-c', 'mkdir "$5" && cp "$3" "$5/member"', 'sh'];
  const [root, { rename, rm }] = [t.testdir({}), fs];
  let left = Infinity;
  const cut =
    <A extends unknown[]>(call: (...given: A) => Promise<void>) =>
    async (...given: A): Promise<void> =>
      left-- > 0 ? call(...given) : Promise.reject(new Error('the power is gone'));
  Object.assign(fs, { rename: cut(rename), rm: cut(rm) });
  syncBuiltinESMExports();
  let step = 0;
  for (let isCut = true; isCut; step += 1) {
    const files = boardFiles(join(root, String(step)));
    const { packed, snapshot, refilling } = restoreFiles(files);
    mkdirSync(files.store, { recursive: true });
    writeFileSync(join(files.store, 'member'), 'old');
    writeFileSync(packed, gzipSync('restored').toString('base64'));
    const start = async (): Promise<void> =>
      restoreAtJoin({ files, config, address: '127.0.0.1', log: silentLog }, program, new AbortController().signal);
    left = step;
    isCut = await start().then(
      () => false,
      () => true,
    );
    left = Infinity;
    if (existsSync(packed) || existsSync(snapshot)) await start();
    const stores = readdirSync(files.data)
      .filter((name) => /^store(\.before|$)/.test(name))
      .map((name) => readFileSync(join(files.data, name, 'member'), 'utf8'));
    t.same(
      [stores[0], stores.includes('old'), existsSync(refilling), existsSync(files.storeMember)],
      ['restored', true, true, true],
      `step ${step}`,
    );
  }
  Object.assign(fs, { rename, rm });
  syncBuiltinESMExports();
  t.ok(step > 6);
});
