/** Upstream's CSI sidecars and two drivers on the rack, used as people use them: `sudo node test/csi/run.ts`. */
import assert from 'node:assert/strict';
import { createProgress } from '../../src/cli/progress.ts';
import { Home } from '../homelab/home.ts';
import { openRack } from '../rack/harness.ts';
import { withDrivers } from './drivers.ts';
import { podSpec, Tenant } from './tenant.ts';

const { signal } = new AbortController();
const home = new Home(await openRack('cluster', signal), signal);
const tenant = new Tenant(home, 'diarist');
const SNAPSHOTS = 'snapshot.storage.k8s.io';

async function podWithClaim(name: string, mib: number, more?: object): Promise<void> {
  await tenant.claim(name, 'folders', mib, more);
  await tenant.apply('v1', 'Pod', name, podSpec({ data: name }));
}

const CHECKS: Readonly<Record<string, () => Promise<void>>> = {
  'drivers register, with their topology': async () => {
    await tenant.sees('get csinode w1 -o yaml', /^(?=[^]*csi\.spiffe\.io)(?=[^]*folders\.bramble\.test\/node)/);
  },
  'a claim gets a volume, which the pod may write to': async () => {
    await podWithClaim('diary', 8);
    assert.equal(await tenant.shell('diary', 'echo monday >/data/day && stat -c %g /data/day'), '2000\n');
  },
  'the driver hears of the pod, with a token': async () => {
    assert.match(await tenant.shell('diary', 'cat /data/context'), /pod\.name:diary .*"vault":\{"token":"ey/);
  },
  'a snapshot and a clone hold the data of their time': async () => {
    const spec = { volumeSnapshotClassName: 'folders', source: { persistentVolumeClaimName: 'diary' } };
    await tenant.apply(`${SNAPSHOTS}/v1`, 'VolumeSnapshot', 'monday', spec);
    await tenant.sees('get volumesnapshot monday', /true/);
    await tenant.shell('diary', 'echo tuesday >/data/day');
    await podWithClaim('restored', 8, { dataSource: { apiGroup: SNAPSHOTS, kind: 'VolumeSnapshot', name: 'monday' } });
    await podWithClaim('clone', 8, { dataSource: { kind: 'PersistentVolumeClaim', name: 'diary' } });
    assert.equal(await tenant.shell('restored', 'cat /data/day'), 'monday\n');
    assert.equal(await tenant.shell('clone', 'cat /data/day'), 'tuesday\n');
  },
  'a volume grows under its pod': async () => {
    await tenant.claim('diary', 'folders', 16);
    await tenant.sees('get pvc diary', / 16Mi /);
    assert.equal(Number(await tenant.shell('diary', 'cat /data/size')), 16 * 2 ** 20);
    assert.doesNotMatch(await tenant.kubectl('get pvc diary -o yaml'), /allocatedResourceStatuses|conditions/);
  },
  'a claim beyond the capacity waits, and says so': async () => {
    await podWithClaim('huge', 2048);
    await tenant.sees('describe pod huge', /did not have enough free storage/);
  },
  'an ephemeral claim goes with its pod': async () => {
    const resources = { requests: { storage: '1Mi' } };
    const spec = { storageClassName: 'folders', accessModes: ['ReadWriteOncePod'], resources };
    await tenant.apply('v1', 'Pod', 'brief', podSpec({ data: { ephemeral: { volumeClaimTemplate: { spec } } } }));
    await tenant.shell('brief', 'touch /data/note');
    await tenant.kubectl('delete pod brief');
    await tenant.sees('get pv,pvc', /^(?![^]*brief)/);
  },
  "SPIFFE's driver serves a volume in the pod's own spec": async () => {
    const spec = podSpec({ api: { csi: { driver: 'csi.spiffe.io', readOnly: true } } });
    await tenant.apply('v1', 'Pod', 'workload', { ...spec, nodeName: 'w1' });
    assert.match(await tenant.shell('workload', 'ls /api; grep /api /proc/mounts'), /spiffe\.sock[^]* ro,/);
  },
  'nothing is left': async () => {
    await tenant.leave();
    await home.until(
      'all folders are gone',
      async () => (await home.rack.exec('w1', ['ls', '/var/lib/folders'])) === '',
    );
  },
};

const progress = createProgress(process.stdout);
await withDrivers(home, async () => {
  await tenant.arrive();
  for (const [name, check] of Object.entries(CHECKS)) await progress.stage(name, check);
});
