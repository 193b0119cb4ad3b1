/** Boards leave, are replaced and are lost. A "new card" is a board whose data is erased. The bucket is the tests' stand-in for S3. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execAny } from '../../../src/host/exec.ts';
import { plugBoard } from '../../../src/rack/board.ts';
import { findBoard } from '../../../src/rack/layout.ts';
import { boardPaths } from '../../../src/rack/rack-paths.ts';
import { readState } from '../../../src/rack/rack-state.ts';
import { keysOfCard, openClusterKeys } from '../../../src/shelf/card/cluster-keys.ts';
import { restoreKeys } from '../../../src/shelf/lifecycle/restore-keys.ts';
import { type S3Bucket, startS3Bucket } from '../../fake/s3-server.ts';
import { until } from '../harness.ts';
import {
  ALL,
  bramble,
  folder,
  homeOfData,
  IN_LIFE,
  newCards,
  rack,
  readData,
  readyNodes,
  say,
  type Scenes,
  signal,
  stop,
  tryBramble,
  untilMembers,
  untilReady,
  WAIT,
  writeData,
} from './stage.ts';

export const LOSSES: Scenes = {
  async remove() {
    const [board, sum] = [await homeOfData(), await writeData()];
    assert.match((await tryBramble('board', 'remove', board)).stderr, /nothing was changed/);
    await bramble('board', 'remove', board, '--yes');
    assert.notEqual(await homeOfData(), board);
    assert.equal(await readData(), sum);
    assert.equal(await statusOfOldCertificate(board), '401');
    assert.match(await bramble('board', 'remove', board, '--yes'), /removed before/);
    await newCards([board]);
    await untilReady(ALL);
  },
  async replace() {
    const [board, sum] = [await homeOfData(), await writeData()];
    for (const name of [board, 'c3']) {
      if (name === 'c3') {
        await stop([name]);
        await until('c3 is missed', async () => !(await readyNodes()).includes(name), WAIT);
      }
      const replacing = bramble('board', 'replace', name, '--yes');
      await Promise.race([
        replacing,
        until('its Node goes', async () => !(await readyNodes(true)).includes(name), WAIT),
      ]);
      await newCards([name]);
      await replacing;
    }
    assert.equal(await homeOfData(), board);
    assert.equal(await readData(), sum);
    await untilMembers();
  },
  async recover() {
    const address = rack.layout.boards.find(({ name }) => name === 'c1')?.address ?? '';
    const recover = ['board', 'recover', 'c1', '--address', address, '--yes'];
    assert.match(await bramble(...recover), /nothing was to be done/);
    const sum = await writeData();
    await stop(['c2', 'c3']);
    await bramble(...recover);
    await rack.kubectl(['create', 'configmap', 'after-recovery', ...IN_LIFE]);
    assert.equal(await readData(), sum);
    await newCards(['c2', 'c3']);
    await untilMembers();
  },
  'total-loss': async () => withBucket(async (bucket) => loseAll(bucket, false)),
  'restore-plugs': async () => withBucket(async (bucket) => loseAll(bucket, true)),
};

async function withBucket(scene: (bucket: S3Bucket) => Promise<void>): Promise<void> {
  const bucket = await startS3Bucket('KEY', rack.layout.hostAddress);
  try {
    await sendCopiesTo({ repository: bucket.url, AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'of the key' });
    await scene(bucket);
    await sendCopiesTo({ repository: 'boards' });
  } finally {
    bucket.close();
  }
}

async function loseAll(bucket: S3Bucket, pullsPlugs: boolean): Promise<void> {
  const [sum, home] = [await writeData(), await homeOfData()];
  await rack.kubectl(['create', 'secret', 'generic', 'kept', '--from-literal=a=1', ...IN_LIFE]);
  await bramble('claim', 'copy', 'data', '--wait', ...IN_LIFE);
  await bramble('backup', 'now');
  assert.match(await bramble('backup', 'check'), /claim life\/data/);
  const [file, passwordFile] = [join(folder, 'cluster.recovery'), join(folder, 'password')];
  await bramble('backup', 'save', file);
  const password = (await tryBramble('backup', 'password')).stdout.trim();
  await writeFile(passwordFile, password);
  await bramble('backup', 'check', file, '--password-file', passwordFile);
  const kinds = 'namespaces,deployments,pvc,pv,secrets,serviceaccounts,services,clusterroles';
  const each = 'jsonpath={range .items[*]}{.metadata.uid} {.spec} {.data}{"\\n"}{end}';
  const objects = async (): Promise<string[]> => (await rack.kubectl(['get', kinds, '-A', '-o', each])).split('\n');
  const before = await objects();
  // As `bramble flash --restore` makes the founder's card, and setup-board.sh empties it.
  await restoreKeys(file, { password, folder: join(folder, 'keys') });
  const card = await keysOfCard(await openClusterKeys(join(folder, 'keys'), Date.now()), {
    role: 'control',
    isFounder: true,
  });
  await newCards(
    ALL,
    async () => {
      for (const [path, text] of Object.entries(card).filter(([name]) => name.startsWith('founder/')))
        await rack.exec(
          'c1',
          ['sh', '-c', 'umask 077; mkdir -p "${0%/*}"; cat >"$0"', path.replace('founder', '/var/lib/bramble')],
          text,
        );
    },
    pullsPlugs ? cutRestore : undefined,
  );
  if (pullsPlugs) {
    await bucket.beforeRead(/data\//, async () => rack.pull(home));
    say(`${home} lost its power while the claim was being filled`);
    await rack.plug(home);
  }
  assert.equal(await readData(), sum);
  const after = new Set(await objects());
  assert.deepEqual(
    before.filter((line) => !after.has(line)).map((line) => line.slice(0, 36)),
    [],
  );
  say(`${before.length - 1} objects and the claim's bytes are the same`);
  await untilMembers();
}

/** Switches the founder on, and pulls its plug as soon as each step of the restore has left its file. */
async function cutRestore(): Promise<void> {
  const state = await readState(rack.paths);
  assert(state !== undefined);
  for (const file of ['store-to-restore.db', 'store.restored', 'store/member']) {
    await plugBoard(rack.paths, state.base, findBoard(rack.layout, 'c1'), state.options.memoryMib, signal);
    const path = join(boardPaths(rack.paths, 'c1').persistent, 'bramble', file);
    await until(`c1 has ${file}`, async () => existsSync(path), { ...WAIT, everyMs: 5 });
    await rack.pull('c1');
    say(`c1 lost its power when it had ${file}`);
  }
}

async function sendCopiesTo(stringData: object): Promise<void> {
  await rack.kubectl(['patch', 'secret', 'bramble-copies', '-n', 'kube-system', '-p', JSON.stringify({ stringData })]);
}

async function statusOfOldCertificate(board: string): Promise<string> {
  const server = await rack.kubectl(['config', 'view', '-o', 'jsonpath={.clusters[0].cluster.server}']);
  for (const name of ['crt', 'key'])
    await writeFile(join(folder, name), await rack.exec(board, ['cat', `/var/lib/bramble/pki/kubelet-client.${name}`]));
  const curl = [
    'curl',
    '-sk',
    '--noproxy',
    '*',
    '-o',
    '/dev/null',
    '-w',
    '%{http_code}',
    '--cert',
    join(folder, 'crt'),
  ];
  return (await execAny([...curl, '--key', join(folder, 'key'), `${server}/api/v1/services`])).stdout;
}
