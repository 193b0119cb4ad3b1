import t from 'tap';
import type { PersistentVolume, VolumeAttachment } from '../../../src/api/objects.ts';
import { planAttachments } from '../../../src/controller/volumes/attach-plan.ts';
import { volumeOf } from '../../fake/storage-objects.ts';

function disk(name: string, accessMode: 'ReadWriteOnce' | 'ReadWriteMany' = 'ReadWriteOnce'): PersistentVolume {
  return volumeOf({ name }, { accessModes: [accessMode], csi: { driver: 'disk', volumeHandle: name } });
}

function attachment(volume: string, nodeName: string): VolumeAttachment {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: `${volume}-${nodeName}` },
    spec: { attacher: 'disk', nodeName, source: { persistentVolumeName: volume } },
    status: { attached: true },
  };
}

void t.test('planAttachments() lets a disk go only when it is mounted nowhere', (t) => {
  const all = [disk('a'), disk('b'), disk('shared', 'ReadWriteMany')];
  const volume = (name: string): PersistentVolume | undefined => all.find(({ metadata }) => metadata?.name === name);
  const plan = (wanted: string[], attachments: VolumeAttachment[], inUse: string[] = [], isOff = false): object => {
    const found = planAttachments(
      {
        nodeName: 'w1',
        wanted: wanted.flatMap((name) => volume(name) ?? []),
        driver: () => undefined,
        attachments,
        inUse: inUse.map((name) => `kubernetes.io/csi/disk^${name}`),
        isOff,
      },
      volume,
    );
    const names = (list: readonly { metadata?: { name?: string } }[]): unknown =>
      list.map(({ metadata }) => metadata?.name);
    return { attach: names(found.attach), detach: names(found.detach), blocked: names(found.blocked) };
  };
  t.same(plan(['a'], []), { attach: ['a'], detach: [], blocked: [] });
  t.same(plan(['a'], [attachment('a', 'w1')]), { attach: [], detach: [], blocked: [] });
  t.same(plan(['a'], [attachment('a', 'w2')]), { attach: [], detach: [], blocked: ['a'] });
  t.same(plan(['shared'], [attachment('shared', 'w2')]), { attach: ['shared'], detach: [], blocked: [] });
  t.same(plan([], [attachment('a', 'w1')]), { attach: [], detach: ['a-w1'], blocked: [] });
  t.same(plan([], [attachment('a', 'w1')], ['a']), { attach: [], detach: [], blocked: [] }, 'still mounted');
  t.same(plan([], [attachment('a', 'w1')], ['a'], true), { attach: [], detach: ['a-w1'], blocked: [] }, 'board is off');
  t.same(plan([], [attachment('theirs', 'w1')]), { attach: [], detach: [], blocked: [] }, 'of an unknown volume');
  t.end();
});

void t.test('volumes of drivers that do not attach are left alone', (t) => {
  const driver = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: {},
    spec: { attachRequired: false },
  } as const;
  const facts = { nodeName: 'w1', wanted: [disk('a')], driver: () => driver, attachments: [], inUse: [], isOff: false };
  t.same(planAttachments(facts, () => undefined).attach, []);
  t.end();
});
