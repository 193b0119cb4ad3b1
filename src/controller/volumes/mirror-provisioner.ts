import { isMirrored, MIRROR_PROVISIONER, recordOf } from '../../api/mirror-record.ts';
import { freeOn, growth, withWishes } from '../../api/local-volume-plan.ts';
import { mirroredVolume } from '../../api/mirror-volume-plan.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { CSIDriver, PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../api/objects.ts';
import { annotationOf, classOfClaim, SELECTED_NODE, sizeOf, STORAGE_PROVISIONER } from '../../api/persistent-volume.ts';
import { compareQuantity, parseUnits } from '../../api/quantity.ts';
import { ignoring } from '../../api/status.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { csiDrivers, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import { MirrorCaches } from './mirror-facts.ts';

/** Key of the class and its driver; a claim's key has a slash. */
const CLASS = 'class';
/** A claim without room is tried again: boards come, and volumes go. */
const AGAIN_MS = 30_000;
const RESIZE_PENDING = 'FileSystemResizePending';

const MIRRORED_CLASS: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: {
    name: 'mirrored',
    annotations: {
      'kubernetes.io/description':
        'Two copies on two boards. A pod on a board that is cut off may run on beside its successor, unable to write.',
    },
  },
  provisioner: MIRROR_PROVISIONER,
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
  volumeBindingMode: 'WaitForFirstConsumer',
};

/** Tells the attach controller, upstream's too, that there is nothing to attach. */
const DRIVER: CSIDriver = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIDriver',
  metadata: { name: MIRROR_PROVISIONER },
  spec: { attachRequired: false },
};

/** Sees that there is a class `mirrored`, makes volumes for its claims, and lets them grow. */
export const createMirrorProvisioner: CreateController = (context) => {
  const { client } = context;
  const caches = new MirrorCaches(context);
  const classes = context.informers.of(storageClasses);
  const drivers = context.informers.of(csiDrivers);
  const recorder = context.recorder(MIRROR_PROVISIONER);
  const tell = (claim: PersistentVolumeClaim, type: 'Normal' | 'Warning', reason: string, message: string): void =>
    recorder.record(referenceTo(claim, 'v1', 'PersistentVolumeClaim'), type, reason, message);

  const ensureClass = async (signal: AbortSignal): Promise<void> => {
    if (drivers.lister.get('', MIRROR_PROVISIONER) === undefined)
      await client.create(csiDrivers, DRIVER, { signal }).catch(ignoring('AlreadyExists'));
    if (classes.lister.get('', 'mirrored') === undefined)
      await client.create(storageClasses, MIRRORED_CLASS, { signal }).catch(ignoring('AlreadyExists'));
  };

  /** @returns whether the claim has what it asks for, or waits for somebody else */
  const provision = async (claim: PersistentVolumeClaim, signal: AbortSignal): Promise<boolean> => {
    const storageClass = classes.lister.get('', classOfClaim(claim));
    const chosen = annotationOf(claim, SELECTED_NODE);
    if (storageClass === undefined) return false;
    if (chosen === undefined && storageClass.volumeBindingMode === 'WaitForFirstConsumer') return true;
    if (caches.written.get('', `pvc-${claim.metadata?.uid}`) !== undefined) return true;
    const volume = mirroredVolume(claim, storageClass, chosen, caches.factsOf(claim.metadata));
    if (typeof volume === 'string') {
      const message = `failed to provision volume with StorageClass "${classOfClaim(claim)}": ${volume}`;
      tell(claim, 'Warning', 'ProvisioningFailed', message);
      return false;
    }
    caches.written.put(await client.create(persistentVolumes, volume, { signal }));
    tell(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${volume.metadata?.name}`);
    return true;
  };

  /** The capacity grows here, and the file system at its next mount. @returns whether there was room */
  const grow = async (
    claim: PersistentVolumeClaim,
    volume: PersistentVolume,
    signal: AbortSignal,
  ): Promise<boolean> => {
    const [record, storage] = [recordOf(volume), growth(claim, volume)];
    if (record === undefined || claim.status?.phase !== 'Bound') return true;
    if (storage !== undefined) {
      const more = parseUnits(storage) - parseUnits(sizeOf(volume));
      const full = record.copies.find(({ board, state }) => {
        const node = caches.nodes.lister.get('', board);
        return state !== 'retired' && node !== undefined && freeOn(node, caches.written.list()) < more;
      });
      const grown = { ...volume, spec: { ...volume.spec, capacity: { storage } } };
      if (full === undefined) caches.written.put(await client.update(persistentVolumes, grown, { signal }));
      else tell(claim, 'Warning', 'VolumeResizeFailed', `node "${full.board}" has not enough free storage`);
      return full === undefined;
    }
    const { conditions: before = [], capacity: has, allocatedResources: given } = claim.status;
    if (compareQuantity(has?.['storage'] ?? 0, sizeOf(volume)) >= 0) return true;
    const isDone = record.bytes >= parseUnits(sizeOf(volume));
    const others = before.filter(({ type }) => type !== RESIZE_PENDING);
    if (!isDone && others.length < before.length && given?.['storage'] === sizeOf(volume)) return true;
    const sized = { ...claim.status, allocatedResources: { storage: sizeOf(volume) } };
    const message = 'Waiting for user to (re-)start a pod to finish file system resize of volume on node.';
    const status = isDone
      ? { ...sized, conditions: others, capacity: { storage: sizeOf(volume) } }
      : { ...sized, conditions: [...others, { type: RESIZE_PENDING, status: 'True', message }] };
    await client.update(persistentVolumeClaims, { ...claim, status }, { subresource: 'status', signal });
    if (!isDone)
      tell(claim, 'Normal', 'FileSystemResizeRequired', 'the volume grows when all its pods have been stopped');
    return true;
  };

  const syncClaim = async (key: string, signal: AbortSignal): Promise<boolean> => {
    const { namespace, name } = splitKey(key);
    const claim = caches.claims.lister.get(namespace, name);
    if (claim === undefined || isDeleting(claim)) return true;
    if (!claim.spec?.volumeName)
      return annotationOf(claim, STORAGE_PROVISIONER) !== MIRROR_PROVISIONER || provision(claim, signal);
    const found = caches.written.get('', claim.spec.volumeName);
    if (found === undefined || !isMirrored(found) || claim.status?.phase !== 'Bound') return true;
    const wished = withWishes(found, claim);
    const volume = wished === found ? found : await client.update(persistentVolumes, wished, { signal });
    if (volume !== found) caches.written.put(volume);
    return grow(claim, volume, signal);
  };

  const controller = queuedController({
    name: 'mirror-provisioner',
    context,
    workers: 1, // each placement must see the one before
    needs: [...caches.all, classes, drivers],
    connect: (queue) => {
      queue.add(CLASS);
      for (const informer of [classes, drivers]) informer.onChange((_before, now) => now ?? queue.add(CLASS));
      queueEach(caches.claims, queue);
      caches.volumes.onChange((_before, now) => {
        const claim = now !== undefined && isMirrored(now) ? now.spec?.claimRef : undefined;
        if (claim !== undefined) queue.add(`${claim.namespace}/${claim.name}`);
      });
    },
    reconcile: async (key, signal, queue) => {
      if (key === CLASS) await ensureClass(signal);
      else if (!(await syncClaim(key, signal))) queue.addAfter(key, AGAIN_MS);
    },
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};
