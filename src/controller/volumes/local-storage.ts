import { LOCAL_PROVISIONER, NODE_DISK, parseVolumeDisk } from '../../api/local-volume.ts';
import type { CSIDriver, CSIStorageCapacity, Node, StorageClass } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { formatBytes } from '../../api/quantity.ts';
import { ignoring } from '../../api/status.ts';
import { csiDrivers, csiStorageCapacities, nodes, persistentVolumes, storageClasses } from '../../client/resources.ts';
import { type CreateController, queuedController } from '../controller.ts';
import { BY_NODE } from './provisioned-volumes.ts';
import { freeBytes } from '../../api/local-volume-plan.ts';

/** Key of the class and its driver; no Node has this name. */
const CLASS = '/';
const NAMESPACE = 'kube-system';

/** The class that claims get when they name none. To choose another default, remove the annotation: a missing class is made again. */
const LOCAL_CLASS: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: {
    name: 'local',
    annotations: {
      'storageclass.kubernetes.io/is-default-class': 'true',
      'kubernetes.io/description': 'A folder on the disk of the board that runs the pod.',
    },
  },
  provisioner: LOCAL_PROVISIONER,
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
  volumeBindingMode: 'WaitForFirstConsumer',
};

/** Tells schedulers, upstream's too, that the boards' free space is published and counts (KEP-1472). */
const DRIVER: CSIDriver = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIDriver',
  metadata: { name: LOCAL_PROVISIONER },
  spec: { attachRequired: false, storageCapacity: true },
};

/** Sees that there is a class `local`, and tells schedulers how much each board has left for it. */
export const createLocalStorage: CreateController = (context) => {
  const classes = context.informers.of(storageClasses);
  const drivers = context.informers.of(csiDrivers);
  const capacities = context.informers.of(csiStorageCapacities);
  const volumes = context.informers.of(persistentVolumes, BY_NODE);
  const nodeInformer = context.informers.of(nodes);

  const ensureClass = async (signal: AbortSignal): Promise<void> => {
    if (drivers.lister.get('', LOCAL_PROVISIONER) === undefined)
      await context.client.create(csiDrivers, DRIVER, { signal }).catch(ignoring('AlreadyExists'));
    if (classes.lister.get('', 'local') !== undefined) return;
    await context.client.create(storageClasses, LOCAL_CLASS, { signal }).catch(ignoring('AlreadyExists'));
  };

  /** One object for each class that makes folders, as schedulers look for them. */
  const tellCapacity = async (nodeName: string, signal: AbortSignal): Promise<void> => {
    const node = nodeInformer.lister.get('', nodeName);
    for (const { metadata, provisioner } of classes.lister.list()) {
      if (provisioner !== LOCAL_PROVISIONER) continue;
      const storageClassName = metadata?.name ?? '';
      const name = `${storageClassName}.${nodeName}`;
      const told = capacities.lister.get(NAMESPACE, name);
      const capacity = node === undefined ? undefined : capacityOf(node);
      if (node === undefined || capacity === undefined) {
        if (told !== undefined)
          await context.client
            .delete(csiStorageCapacities, { namespace: NAMESPACE, name }, { signal })
            .catch(ignoring('NotFound'));
        continue;
      }
      if (told?.capacity === capacity) continue;
      const object = capacityObject(node, { name, storageClassName, capacity });
      if (told === undefined) await context.client.create(csiStorageCapacities, object, { signal });
      else await context.client.update(csiStorageCapacities, { ...told, capacity }, { signal });
    }
  };

  const capacityOf = (node: Node): string | undefined => {
    const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
    if (disk === undefined) return undefined;
    return formatBytes(freeBytes(disk, volumes.lister.byIndex('node', node.metadata?.name ?? '')));
  };

  return queuedController({
    name: 'local-storage',
    context,
    needs: [classes, drivers, capacities, volumes, nodeInformer],
    connect: (queue) => {
      queue.add(CLASS);
      drivers.onChange((_before, now) => now === undefined && queue.add(CLASS));
      classes.onChange((_before, now) => {
        queue.add(CLASS);
        if (now?.provisioner === LOCAL_PROVISIONER)
          for (const { metadata } of nodeInformer.lister.list()) queue.add(metadata?.name ?? '');
      });
      nodeInformer.onChange((before, now) => {
        const [was, is] = [before, now].map((node) => (node === undefined ? undefined : annotationOf(node, NODE_DISK)));
        if (before === undefined || was !== is) queue.add((now ?? before)?.metadata?.name ?? '');
      });
      volumes.onChange((before, now) => {
        const [were, are] = [before, now].map((volume) => (volume === undefined ? [] : BY_NODE.node(volume)));
        if (before?.spec?.capacity === now?.spec?.capacity && were?.length === are?.length) return;
        for (const name of [...(were ?? []), ...(are ?? [])]) queue.add(name);
      });
    },
    reconcile: async (key, signal) => (key === CLASS ? ensureClass(signal) : tellCapacity(key, signal)),
  });
};

function capacityObject(
  { metadata }: Node,
  { name, ...rest }: { readonly name: string; readonly storageClassName: string; readonly capacity: string },
): CSIStorageCapacity {
  const { name: nodeName = '', uid = '', labels } = metadata ?? {};
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIStorageCapacity',
    metadata: {
      namespace: NAMESPACE,
      name,
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid }],
    },
    nodeTopology: { matchLabels: { 'kubernetes.io/hostname': labels?.['kubernetes.io/hostname'] ?? nodeName } },
    ...rest,
  };
}
