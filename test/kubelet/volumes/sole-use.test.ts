import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { SoleUse } from '../../../src/kubelet/volumes/sole-use.ts';

const IN_USE = /ReadWriteOncePod access mode and is already in use by another pod/;

void t.test('SoleUse gives a volume to one pod at a time, also after a restart', async (t) => {
  const root = t.testdir({ pods: { other: { volumes: { 'kubernetes.io~empty-dir': { data: {} } } } } });
  const start = (): SoleUse => new SoleUse(root, ['kubernetes.io/local-volume']);
  const mount = async (soleUse: SoleUse, uid: string): Promise<unknown> =>
    soleUse.mount('data', uid, async () =>
      mkdir(join(root, 'pods', uid, 'volumes/kubernetes.io~local-volume/data'), { recursive: true }),
    );
  const first = start();
  await Promise.all([mount(first, 'a'), t.rejects(mount(first, 'b'), IN_USE, 'while the first is being mounted')]);
  const second = start();
  await t.rejects(mount(second, 'b'), IN_USE);
  await t.resolves(mount(second, 'a'));
  await rm(join(root, 'pods/a'), { recursive: true });
  await t.resolves(mount(second, 'b'));
});
