import { createWriteStream } from 'node:fs';
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import t from 'tap';
import { storeCopyReportOf } from '../../src/api/copy-reports.ts';
import { runStoreCopies } from '../../src/board/control-duties.ts';
import { restoreAtJoin } from '../../src/board/restore-at-join.ts';
import { copyStore } from '../../src/board/store-copies.ts';
import type { Keeper } from '../../src/board/store-copy-report.ts';
import { initCluster, readControlKeys } from '../../src/bootstrap/authorities.ts';
import { checkBoardConfig } from '../../src/bootstrap/board-config.ts';
import { boardFiles } from '../../src/bootstrap/board-files.ts';
import { nodes } from '../../src/client/resources.ts';
import { writeFileAtomic } from '../../src/host/file.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { readCopy } from '../../src/provisioner/restic.ts';
import { keysOfCard, openClusterKeys } from '../../src/shelf/card/cluster-keys.ts';
import { restoreKeys } from '../../src/shelf/lifecycle/restore-keys.ts';
import { EtcdClient } from '../../src/store/client/etcd-client.ts';
import { runStore } from '../../src/store/run-store.ts';
import { createFakeClock } from '../fake/clock.ts';
import { startFakeEtcd } from '../fake/etcd.ts';
import { freePort } from '../fake/free-port.ts';
import { OWNERS_PASSWORD as password, startLoopbackShelf, until } from '../provisioner/loopback-shelf.ts';

const LIMIT = { timeout: 300_000 };
t.setTimeout(LIMIT.timeout);
const program = [process.execPath, join(import.meta.dirname, '../../src/main.ts')];
const KEY = Buffer.from('/registry/configmaps/home/kept');

void t.test("the store's nightly copy founds the same store on a new card", LIMIT, async (t) => {
  const [shelf, etcd] = [await startLoopbackShelf(), await startFakeEtcd()];
  const old = new EtcdClient({ endpoints: [etcd.url] });
  const stop = new AbortController();
  const { signal } = stop;
  const running: Promise<void>[] = [];
  t.teardown(async () => {
    stop.abort();
    await Promise.all(running);
    old.close();
    await Promise.all([etcd.close(), shelf.close()]);
  });
  await old.put({ key: KEY, value: Buffer.from('dear') });
  const files = boardFiles(join(shelf.folder, 'old-card'));
  await initCluster(files, Date.now());
  const snapshot: Keeper['snapshot'] = async (path) => pipeline(old.snapshot(etcd.url), createWriteStream(path));
  const keeper = { ...shelf.keeper, name: 'c1', files, program, snapshot };
  const report = async () => storeCopyReportOf(await shelf.client.get(nodes, '', 'c1'));

  await t.rejects(copyStore({ ...keeper, snapshot: async (path) => writeFile(path, 'no snapshot') }, signal));
  t.match((await report())?.failure, /snapshot missing hash/, 'a snapshot that does not restore is no copy');
  const events: string[] = [];
  const recorder = {
    record: (...[, , reason]: unknown[]) => void events.push(String(reason)),
    run: async () => undefined,
  };
  running.push(runStoreCopies(keeper, { recorder, clock: createFakeClock(Date.now() + 2 * 86_400_000) }, signal));
  t.equal(await until(async () => events[0]), 'StoreCopied');
  t.same(Object.keys((await report()) ?? {}).toSorted(), ['place', 'time']);

  // All is lost but one worker's disk and the password.
  const places = ['w1', 'w2'].map((name) => join(shelf.boards[name]?.disk ?? '', '.copies/store-c1'));
  const url = await Promise.any(places.map(async (place) => readdir(place).then(() => place)));
  const back = await readCopy(
    { url, password, environment: {}, flags: [] },
    'latest',
    join(shelf.folder, 'back'),
    signal,
  );
  const [file, folder] = [join(dirname(back), 'cluster.recovery'), join(shelf.folder, 'bramble-keys')];
  await t.rejects(restoreKeys(file, { password: 'wrong', folder }), /the password does not open/);
  await t.rejects(restoreKeys(join(dirname(back), 'store.db'), { password, folder }), /is no recovery file/);
  await writeFile(`${file}.cut`, await readFile(file));
  await truncate(`${file}.cut`, (await readFile(file)).length - 40);
  await t.rejects(restoreKeys(`${file}.cut`, { password, folder }), /damaged or cut short/);
  await t.rejects(readdir(folder), /ENOENT/, 'nothing was changed');
  await restoreKeys(file, { password, folder });
  const card = await keysOfCard(await openClusterKeys(folder, Date.now()), { role: 'control', isFounder: true });
  const fresh = boardFiles(join(shelf.folder, 'new-card'));
  for (const [path, text] of Object.entries(card))
    await writeFileAtomic(path.replace(/^(founder)?\/?/, `${fresh.data}/`), text);
  t.same(await readControlKeys(fresh), await readControlKeys(files));

  const { config } = checkBoardConfig({ role: 'control' }, 'c1');
  if (config === undefined) throw new Error('no config');
  await restoreAtJoin({ files: fresh, config, address: '127.0.0.1', log }, program, signal);
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const urls = {
    listenClientUrls: [clientUrl],
    advertiseClientUrls: [clientUrl],
    listenPeerUrls: [peerUrl],
    advertisePeerUrls: [peerUrl],
  };
  const first = {
    name: 'c1',
    initialCluster: `c1=${peerUrl}`,
    initialClusterState: 'new',
    initialClusterToken: '',
  } as const;
  running.push(runStore({ ...first, ...urls, dataDir: fresh.store, log }, signal));
  const store = new EtcdClient({ endpoints: [clientUrl] });
  const { kvs } = await until(async () => store.range({ key: KEY })).finally(() => store.close());
  t.equal(String(kvs[0]?.value), 'dear');
});
