import {
  FOLDER_FINALIZER,
  LOCAL_PROVISIONER,
  NFS_PROVISIONER,
  NODE_DISK,
  parseVolumeDisk,
  VOLUME_NODE,
} from '../../api/local-volume.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolumeClaim } from '../../api/objects.ts';
import {
  annotationOf,
  classOfClaim,
  PROVISIONED_BY,
  requestedSize,
  SELECTED_NODE,
  sizeOf,
  STORAGE_PROVISIONER,
} from '../../api/persistent-volume.ts';
import { compareQuantity, parseUnits } from '../../api/quantity.ts';
import { ignoring } from '../../api/status.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, queueEach, splitKey } from '../controller.ts';
import { freeBytes, growth, localVolume, refusal, whyNoCopies, withWishes } from '../../api/local-volume-plan.ts';
import { BY_NODE, deleteReleased } from './provisioned-volumes.ts';

/**
 * Makes volumes for claims of the class `local` once the scheduler has chosen a board, and deletes those that are released.
 * The folders are the boards' business (provisioner/).
 */
export const createLocalProvisioner: CreateController = (context) => {
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes, BY_NODE);
  const classes = context.informers.of(storageClasses);
  const nodeInformer = context.informers.of(nodes);
  const recorder = context.recorder(LOCAL_PROVISIONER);
  const tell = (claim: PersistentVolumeClaim, type: 'Normal' | 'Warning', reason: string, message: string): void =>
    recorder.record(referenceTo(claim, 'v1', 'PersistentVolumeClaim'), type, reason, message);

  /** Lets the scheduler choose another board. */
  const giveBack = async (claim: PersistentVolumeClaim, why: string, signal: AbortSignal): Promise<void> => {
    const className = classOfClaim(claim);
    tell(claim, 'Warning', 'ProvisioningFailed', `failed to provision volume with StorageClass "${className}": ${why}`);
    const { [SELECTED_NODE]: _, ...annotations } = claim.metadata?.annotations ?? {};
    await context.client.update(
      persistentVolumeClaims,
      { ...claim, metadata: { ...claim.metadata, annotations } },
      { signal },
    );
  };

  const provision = async (claim: PersistentVolumeClaim, nodeName: string, signal: AbortSignal): Promise<void> => {
    const storageClass = classes.lister.get('', classOfClaim(claim));
    const node = nodeInformer.lister.get('', nodeName);
    if (storageClass === undefined) return;
    const disk = node === undefined ? undefined : parseVolumeDisk(annotationOf(node, NODE_DISK));
    if (node === undefined || disk === undefined) return giveBack(claim, `node "${nodeName}" offers no disk`, signal);
    const others = volumes.lister.byIndex('node', nodeName);
    if (freeBytes(disk, others) < parseUnits(requestedSize(claim)))
      return giveBack(claim, `node "${nodeName}" has not enough free storage`, signal);
    const volume = localVolume({ claim, storageClass, node, disk, others });
    await context.client.create(persistentVolumes, volume, { signal }).catch(ignoring('AlreadyExists'));
    tell(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${volume.metadata?.name}`);
  };

  /** Lets the volume follow its claim. A folder grows by being allowed to. */
  const follow = async (claim: PersistentVolumeClaim, volumeName: string, signal: AbortSignal): Promise<void> => {
    const found = volumes.lister.get('', volumeName);
    if (found === undefined || claim.status?.phase !== 'Bound') return;
    const provisioner = annotationOf(found, PROVISIONED_BY);
    if (provisioner !== LOCAL_PROVISIONER && provisioner !== NFS_PROVISIONER) return;
    const wished = withWishes(found, claim);
    const volume = wished === found ? found : await context.client.update(persistentVolumes, wished, { signal });
    if (provisioner !== LOCAL_PROVISIONER) return;
    const storage = growth(claim, volume);
    if (storage !== undefined) {
      const nodeName = volume.metadata?.labels?.[VOLUME_NODE] ?? '';
      const node = nodeInformer.lister.get('', nodeName);
      const disk = node === undefined ? undefined : parseVolumeDisk(annotationOf(node, NODE_DISK));
      const more = parseUnits(storage) - parseUnits(sizeOf(volume));
      if (disk === undefined || freeBytes(disk, volumes.lister.byIndex('node', nodeName)) < more)
        return tell(claim, 'Warning', 'VolumeResizeFailed', `node "${nodeName}" has not enough free storage`);
      const grown = { ...volume, spec: { ...volume.spec, capacity: { storage } } };
      await context.client.update(persistentVolumes, grown, { signal });
      tell(claim, 'Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded');
    }
    const capacity = { storage: storage ?? sizeOf(volume) };
    if (compareQuantity(claim.status.capacity?.['storage'] ?? 0, capacity.storage) >= 0) return;
    const status = { ...claim.status, capacity };
    await context.client.update(persistentVolumeClaims, { ...claim, status }, { subresource: 'status', signal });
  };

  const syncClaim = async (key: string, signal: AbortSignal): Promise<void> => {
    const { namespace, name } = splitKey(key);
    const claim = claims.lister.get(namespace, name);
    if (claim === undefined || isDeleting(claim)) return;
    const noCopies = whyNoCopies(claim, volumes.lister.get('', claim.spec?.volumeName ?? ''), context.clock.nowMs());
    if (noCopies !== undefined) tell(claim, 'Warning', 'NeverCopied', noCopies);
    // A claim whose volume was made beforehand names no provisioner.
    if (claim.spec?.volumeName) return follow(claim, claim.spec.volumeName, signal);
    if (annotationOf(claim, STORAGE_PROVISIONER) !== LOCAL_PROVISIONER) return;
    if (volumes.lister.get('', `pvc-${claim.metadata?.uid}`) !== undefined) return;
    const nodeName = annotationOf(claim, SELECTED_NODE);
    // A claim that was given back waits for the scheduler.
    const isDelayed = classes.lister.get('', classOfClaim(claim))?.volumeBindingMode === 'WaitForFirstConsumer';
    if (nodeName === undefined && isDelayed) return;
    const why =
      refusal(claim) ??
      (nodeName === undefined
        ? 'its volumeBindingMode must be WaitForFirstConsumer: a pod says on which board'
        : undefined);
    if (why === undefined && nodeName !== undefined) return provision(claim, nodeName, signal);
    const className = classOfClaim(claim);
    tell(claim, 'Warning', 'ProvisioningFailed', `failed to provision volume with StorageClass "${className}": ${why}`);
  };

  const syncVolume = async (name: string, signal: AbortSignal): Promise<void> => {
    const volume = volumes.lister.get('', name);
    if (volume === undefined || annotationOf(volume, PROVISIONED_BY) !== LOCAL_PROVISIONER) return;
    const { finalizers = [] } = volume.metadata ?? {};
    if (isDeleting(volume)) {
      const isHomeless = nodeInformer.lister.get('', volume.metadata?.labels?.[VOLUME_NODE] ?? '') === undefined;
      if (!isHomeless || !finalizers.includes(FOLDER_FINALIZER)) return;
      // No board is left that could put the folder away.
      const others = finalizers.filter((one) => one !== FOLDER_FINALIZER);
      const freed = { ...volume, metadata: { ...volume.metadata, finalizers: others } };
      await context.client.update(persistentVolumes, freed, { signal }).catch(ignoring('NotFound'));
      return;
    }
    await deleteReleased(context.client, volume, signal);
  };

  const controller = queuedController({
    name: 'local-provisioner',
    context,
    needs: [claims, volumes, classes, nodeInformer],
    connect: (queue) => {
      queueEach(claims, queue);
      queueEach(volumes, queue);
      nodeInformer.onChange((before, now) => {
        if (before === undefined || now !== undefined) return;
        for (const volume of volumes.lister.byIndex('node', before.metadata?.name ?? '')) queue.add(keyOf(volume));
      });
    },
    // A volume's key has no slash.
    reconcile: async (key, signal) => (key.includes('/') ? syncClaim(key, signal) : syncVolume(key, signal)),
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};
