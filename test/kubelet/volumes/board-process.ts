/**
 * The volumes of a board between two pulled plugs: `node board-process.ts <file>` brings them to what the file says, tells each
 * step on its standard output, and may be killed at any.
 */
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolume, Pod } from '../../../src/api/objects.ts';
import { csiDrivers, nodes, persistentVolumeClaims, persistentVolumes } from '../../../src/client/resources.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { createPodVolumes } from '../../../src/kubelet/volumes/pod-volumes.ts';
import { mountSubPath } from '../../../src/kubelet/volumes/sub-path.ts';
import { volumeDirectory } from '../../../src/kubelet/volumes/volume-directory.ts';
import { ensureFolder, removeFolder } from '../../../src/provisioner/volume-folders.ts';
import { claimOf } from '../../fake/storage-objects.ts';
import { openVolumeWorld, podWith } from './volume-world.ts';

/** What a board is told. */
export interface Orders {
  readonly rootDir: string;
  readonly round: number;
  /** A claim `x` has the volume `v-x`. */
  readonly volumes: readonly PersistentVolume[];
  /** Claims by the uid of the pod that has them. */
  readonly pods: Readonly<Record<string, readonly string[]>>;
  /** Uids of pods that are over. */
  readonly gone: readonly string[];
}

export const DRIVER = 'disk.example.com';

/** How a pod of this test has its claims, and one volume in memory. */
function podOf(uid: string, claims: readonly string[]): Pod {
  const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const pod = podWith([...volumes, { name: 'memory', emptyDir: { medium: 'Memory' } }], {
    securityContext: { fsGroup: 2000 },
  });
  return { ...pod, metadata: { ...pod.metadata, uid, name: uid } };
}

/** A driver may not have been found yet. */
async function tryOn(work: () => Promise<void>): Promise<void> {
  for (let tries = 0; ; tries += 1) {
    try {
      return await work();
    } catch (error) {
      if (tries === 200 || !String(error).includes('not found in the list')) throw error;
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }
}

async function writeLine(path: string, line: string): Promise<void> {
  const file = await open(path, 'a');
  await file.write(`${line}\n`);
  await file.datasync();
  await file.close();
}

async function main(path: string): Promise<void> {
  const { rootDir, round, volumes, pods, gone } = JSON.parse(await readFile(path, 'utf8')) as Orders;
  const { signal } = new AbortController();
  const say = (what: string): void => void process.stdout.write(`${what}\n`);
  const { host } = await openVolumeWorld(rootDir);
  const client = host.client;
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: host.nodeName } });
  const spec = { attachRequired: false, fsGroupPolicy: 'File' as const };
  await client.create(csiDrivers, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: DRIVER },
    spec,
  });
  for (const volume of volumes) {
    const name = volume.spec?.claimRef?.name ?? '';
    const claim = await client.create(
      persistentVolumeClaims,
      claimOf({ namespace: 'default', name }, { volumeName: volume.metadata?.name ?? '' }),
    );
    await client.update(persistentVolumeClaims, { ...claim, status: { phase: 'Bound' } }, { subresource: 'status' });
    const claimRef = { ...volume.spec?.claimRef, uid: claim.metadata?.uid ?? '' };
    await client.create(persistentVolumes, { ...volume, spec: { ...volume.spec, claimRef } });
  }
  const running = createPodVolumes({ ...host, clock: systemClock });
  void running.run(signal);
  say('ready');

  for (const volume of volumes) {
    if (volume.spec?.local === undefined) continue;
    if (volume.metadata?.deletionTimestamp === undefined) await ensureFolder(volume, Date.now());
    else await removeFolder(volume, Date.now());
  }
  for (const uid of gone) await tryOn(async () => running.teardownPod(uid, signal));
  for (const [uid, claims] of Object.entries(pods)) {
    const pod = podOf(uid, claims);
    await tryOn(async () => {
      const mounted = await running.setupPod(pod, signal);
      for (const [index, claim] of claims.entries()) {
        const part = volumeDirectory(rootDir, pod, 'kubernetes.io/subpath', `main-${index}`);
        const folder = mounted.get(claim)?.hostPath ?? '';
        await mountSubPath(folder, 'part', part);
        await writeLine(join(part, 'log'), String(round));
        say(`wrote ${claim}`);
      }
    });
  }
  say('done');
  process.exit(0);
}

const [, , file] = process.argv;
if (import.meta.main && file !== undefined) await main(file);
