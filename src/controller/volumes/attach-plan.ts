import type { CSIDriver, PersistentVolume, VolumeAttachment } from '../../api/objects.ts';
import { textOrder } from '../../api/text-order.ts';

/** Changes to the volumes' attachments to one node (pkg/controller/volume/attachdetach). */
export interface AttachPlan {
  readonly attach: readonly PersistentVolume[];
  readonly detach: readonly VolumeAttachment[];
  /** Volumes that only one node may have, and another has. */
  readonly blocked: readonly PersistentVolume[];
  /** What the Node's status says is attached. */
  readonly attached: readonly { readonly name: string; readonly devicePath: string }[];
}

interface AttachFacts {
  readonly nodeName: string;
  /** Volumes of pods that are on the node. */
  readonly wanted: readonly PersistentVolume[];
  readonly driver: (name: string) => CSIDriver | undefined;
  readonly attachments: readonly VolumeAttachment[];
  /** As the Node's status names them; they are mounted. */
  readonly inUse: readonly string[];
  /** The node is known to be off: nothing of it is mounted any more, whatever its status says. */
  readonly isOff: boolean;
}

/** A volume's name in a Node's status. */
export function uniqueVolumeName({ spec }: PersistentVolume): string {
  return `kubernetes.io/csi/${spec?.csi?.driver ?? ''}^${spec?.csi?.volumeHandle ?? ''}`;
}

/** Whether the volume's driver has a controller that attaches. */
export function isAttachable({ spec }: PersistentVolume, driver: AttachFacts['driver']): boolean {
  return spec?.csi !== undefined && driver(spec.csi.driver)?.spec.attachRequired !== false;
}

/** @param volumeOf the volume of an attachment, by its name; undefined when that is gone */
export function planAttachments(
  facts: AttachFacts,
  volumeOf: (name: string) => PersistentVolume | undefined,
): AttachPlan {
  const { nodeName, driver, attachments, inUse, isOff } = facts;
  const wanted = facts.wanted.filter((volume) => isAttachable(volume, driver));
  const nameOf = ({ spec }: VolumeAttachment): string => spec.source.persistentVolumeName ?? '';
  const here = attachments.filter(({ spec }) => spec.nodeName === nodeName);
  const missing = wanted.filter((volume) => !here.some((one) => nameOf(one) === volume.metadata?.name));
  const isElsewhere = (volume: PersistentVolume): boolean =>
    !canBeShared(volume) &&
    attachments.some((one) => one.spec.nodeName !== nodeName && nameOf(one) === volume.metadata?.name);
  const isWanted = (one: VolumeAttachment): boolean => wanted.some(({ metadata }) => metadata?.name === nameOf(one));
  // An attachment whose volume nobody knows was not made by us.
  const isFree = (one: VolumeAttachment): boolean => {
    const volume = volumeOf(nameOf(one));
    return volume !== undefined && (isOff || !inUse.includes(uniqueVolumeName(volume)));
  };
  return {
    attach: missing.filter((volume) => !isElsewhere(volume)),
    blocked: missing.filter(isElsewhere),
    detach: here.filter((one) => !isWanted(one) && isFree(one) && one.metadata?.deletionTimestamp === undefined),
    attached: here
      .filter(({ status }) => status?.attached === true)
      .flatMap((one) => volumeOf(nameOf(one)) ?? [])
      .map((volume) => ({ name: uniqueVolumeName(volume), devicePath: '' }))
      .toSorted((a, b) => textOrder(a.name, b.name)),
  };
}

function canBeShared({ spec }: PersistentVolume): boolean {
  return (spec?.accessModes ?? []).some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany');
}
