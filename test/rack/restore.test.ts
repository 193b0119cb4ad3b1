import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { exec } from '../../src/host/exec.ts';
import { ensureBaseTree } from '../../src/rack/base-tree.ts';
import { playbookArguments } from '../../src/rack/provision.ts';
import { openRack, until } from './harness.ts';

const { signal } = new AbortController();
const LIMIT = { timeout: 280_000 };
t.setTimeout(LIMIT.timeout);

void t.test('one command brings a cluster back to its backup', LIMIT, async (t) => {
  const rack = await openRack('cluster', signal);
  const board = rack.layout.boards[0]?.name ?? 'c1';
  const kept = ['create', 'configmap', 'kept', '--from-literal=a=1'];
  await rack.kubectl(kept);
  await rack.exec(board, ['bramble', 'store', 'save', '/run/backup.db']);
  const backup = join(rack.paths.root, 'backup.db');
  t.teardown(async () => rm(backup, { force: true }));
  await writeFile(backup, Buffer.from(await rack.exec(board, ['base64', '/run/backup.db']), 'base64'));
  await rack.kubectl(['delete', 'configmap', 'kept']);
  await rack.kubectl(['create', 'configmap', 'newer']);

  const tree = await ensureBaseTree(rack.paths, () => undefined, signal);
  const argv = playbookArguments(rack.paths, tree.dir, ['restore.yml', '--extra-vars=backup=/run/rack/backup.db']);
  await exec(argv, { signal, timeoutMs: LIMIT.timeout });

  const names = await until('the API answers', async () => rack.kubectl(['get', 'configmaps', '-o', 'name']), {
    timeoutMs: 60_000,
    signal,
  });
  t.match(names, /configmap\/kept/);
  t.notMatch(names, /configmap\/newer/);
  await until(
    'all Nodes speak again',
    async () => !(await rack.kubectl(['get', 'nodes'])).includes('NotReady') || undefined,
    { timeoutMs: 60_000, signal },
  );
  // A controller that waits for revisions from before the restore would never act on it.
  await rack.kubectl([
    'create',
    'deployment',
    'after',
    '--image=docker.io/library/busybox:1',
    '--replicas=1',
    '--',
    'sleep',
    '999',
  ]);
  await until(
    'a Deployment gets its pod',
    async () => (await rack.kubectl(['get', 'pods', '-l', 'app=after', '-o', 'name'])) || undefined,
    {
      timeoutMs: 60_000,
      signal,
    },
  );
  await rack.kubectl(['delete', 'deployment/after', 'configmap/kept']);
});
