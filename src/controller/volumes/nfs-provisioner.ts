import { NFS_PROVISIONER, VOLUME_NODE } from '../../api/local-volume.ts';
import { isConditionTrue } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import { annotationOf, classOfClaim, PROVISIONED_BY, STORAGE_PROVISIONER } from '../../api/persistent-volume.ts';
import { COPY_SCHEDULE } from '../../api/volume-copies.ts';
import { ignoring } from '../../api/status.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import { makerOf, nfsRefusal, nfsVolume } from './nfs-volume-plan.ts';
import { BY_NODE, deleteReleased } from './provisioned-volumes.ts';

/** Makes volumes for claims of classes of `nfs.bramble`: a folder each on the owner's NAS, made and put away by a board. */
export const createNfsProvisioner: CreateController = (context) => {
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes, BY_NODE);
  const classes = context.informers.of(storageClasses);
  const nodeInformer = context.informers.of(nodes);
  const recorder = context.recorder(NFS_PROVISIONER);

  const syncClaim = async (key: string, signal: AbortSignal): Promise<void> => {
    const { namespace, name } = splitKey(key);
    const claim = claims.lister.get(namespace, name);
    if (claim === undefined || isDeleting(claim) || claim.spec?.volumeName) return;
    if (annotationOf(claim, STORAGE_PROVISIONER) !== NFS_PROVISIONER) return;
    const storageClass = classes.lister.get('', classOfClaim(claim));
    if (storageClass === undefined || volumes.lister.get('', `pvc-${claim.metadata?.uid}`) !== undefined) return;
    const about = referenceTo(claim, 'v1', 'PersistentVolumeClaim');
    const maker = makerOf(undefined, nodeInformer.lister.list());
    const why = nfsRefusal(storageClass, claim) ?? (maker === undefined ? 'no board is up' : undefined);
    if (why !== undefined || maker === undefined)
      return recorder.record(about, 'Warning', 'ProvisioningFailed', `failed to provision volume: ${why}`);
    const volume = nfsVolume(claim, storageClass, maker);
    await context.client.create(persistentVolumes, volume, { signal }).catch(ignoring('AlreadyExists'));
    const message = `Successfully provisioned volume ${volume.metadata?.name}`;
    recorder.record(about, 'Normal', 'ProvisioningSucceeded', message);
    if (annotationOf(claim, COPY_SCHEDULE) === undefined) return;
    recorder.record(
      about,
      'Warning',
      'NotCopied',
      'a file server makes its own copies: volumes of this class have none',
    );
  };

  const syncVolume = async (name: string, signal: AbortSignal): Promise<void> => {
    const volume = volumes.lister.get('', name);
    if (volume === undefined || annotationOf(volume, PROVISIONED_BY) !== NFS_PROVISIONER) return;
    const maker = makerOf(volume, nodeInformer.lister.list())?.metadata?.name;
    if (maker !== undefined && maker !== volume.metadata?.labels?.[VOLUME_NODE]) {
      const labels = { ...volume.metadata?.labels, [VOLUME_NODE]: maker };
      await context.client.update(
        persistentVolumes,
        { ...volume, metadata: { ...volume.metadata, labels } },
        { signal },
      );
      return;
    }
    if (!isDeleting(volume)) await deleteReleased(context.client, volume, signal);
  };

  const controller = queuedController({
    name: 'nfs-provisioner',
    context,
    needs: [claims, volumes, classes, nodeInformer],
    connect: (queue) => {
      queueEach(claims, queue);
      queueEach(volumes, queue);
      nodeInformer.onChange((before, now) => {
        const [was, is] = [before, now].map((node) => node !== undefined && isConditionTrue(node, 'Ready'));
        if (was === is) return;
        for (const { metadata } of volumes.lister.byIndex('node', (now ?? before)?.metadata?.name ?? ''))
          queue.add(metadata?.name ?? '');
      });
    },
    // A volume's key has no slash.
    reconcile: async (key, signal) => (key.includes('/') ? syncClaim(key, signal) : syncVolume(key, signal)),
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};
