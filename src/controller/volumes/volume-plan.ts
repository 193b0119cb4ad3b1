import type { PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, BOUND_BY_CONTROLLER, modesDiffer, PROVISIONED_BY } from '../../api/persistent-volume.ts';

/** The next step for a volume (pv_controller.go, syncVolume). */
export type VolumePlan =
  | { readonly act: 'set-phase'; readonly phase: 'Available' | 'Bound' }
  /** Its claim is gone, or has another volume: what the reclaim policy says. */
  | { readonly act: 'reclaim' }
  /** It goes back to those that claims can have. */
  | { readonly act: 'unbind' }
  /** The claim's own step binds them. */
  | { readonly act: 'look-at-claim' }
  | { readonly act: 'tell-mode-mismatch' };

/** @param claim the one that the volume names, undefined when it is gone; another of the same name counts as gone */
export function planVolume(volume: PersistentVolume, claim: PersistentVolumeClaim | undefined): VolumePlan {
  const { claimRef, persistentVolumeReclaimPolicy } = volume.spec ?? {};
  if (!claimRef?.uid) return { act: 'set-phase', phase: 'Available' };
  if (claim === undefined) return { act: 'reclaim' };
  const wanted = claim.spec?.volumeName ?? '';
  if (wanted === volume.metadata?.name) return { act: 'set-phase', phase: 'Bound' };
  if (wanted === '') return { act: modesDiffer(claim, volume) ? 'tell-mode-mismatch' : 'look-at-claim' };
  const isMadeForIt = annotationOf(volume, PROVISIONED_BY) !== undefined && persistentVolumeReclaimPolicy === 'Delete';
  return { act: isMadeForIt ? 'reclaim' : 'unbind' };
}

/** The volume without its claim (unbindVolume). One that a person has kept for a claim stays so. */
export function unboundVolume(volume: PersistentVolume): PersistentVolume {
  const { claimRef, ...spec } = volume.spec ?? {};
  if (annotationOf(volume, BOUND_BY_CONTROLLER) === undefined) {
    const { uid: _, ...rest } = claimRef ?? {};
    return { ...volume, spec: { ...spec, claimRef: rest } };
  }
  const { [BOUND_BY_CONTROLLER]: _, ...annotations } = volume.metadata?.annotations ?? {};
  return { ...volume, metadata: { ...volume.metadata, annotations }, spec };
}

/** Why the data cannot be deleted by anybody (findDeletablePlugin); undefined when its provisioner sees to it. */
export function undeletable(volume: PersistentVolume): string | undefined {
  const provisioner = annotationOf(volume, PROVISIONED_BY);
  if (provisioner !== undefined && !provisioner.startsWith('kubernetes.io/')) return undefined;
  if (provisioner === undefined && volume.spec?.csi !== undefined) return undefined;
  const name = volume.metadata?.name ?? '';
  return `error getting deleter volume plugin for volume "${name}": no deletable volume plugin matched`;
}
