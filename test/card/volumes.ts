import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PAUSE_IMAGE } from '../../src/images/pause-image.ts';
import type { Board } from './board.ts';
import { type Home, ROUTER } from './home-network.ts';

/** What only a kernel of the board's own can show: the rack's has neither project quotas nor an NFS client everywhere. */
export const VOLUME_CHECKS: Readonly<Record<string, (board: Board, home: Home) => Promise<void>>> = {
  'a claim on the card holds no more than its size': async (board) => {
    await board.apply(claim('small', 'local'));
    const said = await run(board, 'filler', claimed('small'), 'dd if=/dev/zero of=film bs=1M count=20; du -m film');
    assert.match(said, /quota exceeded[^]*^[78]\s+film/m);
  },

  'an empty data disk has project quotas': async (board) => {
    assert.match(await run(board, 'disk', { hostPath: { path: '/mnt/data' } }, 'grep /data /proc/mounts'), /prjquota/);
  },

  'a claim gets a folder on the NAS, and a pod names that folder itself': async (board) => {
    const nas = { provisioner: 'nfs.bramble', parameters: { server: ROUTER, path: '/share' } };
    await board.apply({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'nas' }, ...nas });
    await board.apply(claim('films', 'nas'));
    await run(board, 'writer', claimed('films'), 'echo reel >film');
    assert.equal(await readFile(join(board.folder, 'nas/default_films/film'), 'utf8'), 'reel\n');
    const nfs = { server: ROUTER, path: '/share/default_films', readOnly: true };
    assert.match(await run(board, 'reader', { nfs }, 'cat film; touch film'), /reel[^]*Read-only/);
  },

  'a NAS that hangs holds up only its own pods, which say why': async (board, { nas }) => {
    await board.apply(pod('player', claimed('films'), 'while sleep 1; do date >>seen; done'));
    await board.kubectl('get pod player', /Running/);
    nas.kill('SIGSTOP');
    await board.apply(pod('late', claimed('films'), 'cat film'));
    await board.kubectl('describe pod late', /FailedMount.*does not answer/);
    assert.equal(await run(board, 'other', { emptyDir: {} }, 'echo well'), 'well');
    assert.match(await board.kubectl('get node c1'), / Ready /);
    nas.kill('SIGCONT');
    await board.kubectl('logs late', /reel/);
  },
};

/** Runs a script in the volume; gives what it printed. */
async function run(board: Board, name: string, volume: object, script: string): Promise<string> {
  await board.apply(pod(name, volume, script));
  await board.kubectl(`get pod ${name} -o jsonpath={.status.phase}`, /Succeeded|Failed/);
  return board.kubectl(`logs ${name}`);
}

/** Cards bring one image, which has no shell: the board lends its busybox. */
function pod(name: string, volume: object, script: string): object {
  const container = {
    name: 'shell',
    image: PAUSE_IMAGE,
    imagePullPolicy: 'Never',
    command: ['/busybox', 'sh', '-c', `exec 2>&1; cd /data; ${script}`],
    securityContext: { runAsUser: 0 },
    volumeMounts: ['busybox', 'data'].map((one) => ({ name: one, mountPath: `/${one}` })),
  };
  const volumes = [
    { name: 'busybox', hostPath: { path: '/usr/bin/busybox' } },
    { name: 'data', ...volume },
  ];
  const spec = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, containers: [container], volumes };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec };
}

function claim(name: string, storageClassName: string): object {
  const spec = { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '8Mi' } } };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec };
}

function claimed(claimName: string): object {
  return { persistentVolumeClaim: { claimName } };
}
