import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../api/objects.ts';
import {
  annotationOf,
  BIND_COMPLETED,
  BOUND_BY_CONTROLLER,
  classOfClaim,
  defaultClassOf,
  findVolume,
  hasClass,
  isBoundTo,
  mismatch,
  SELECTED_NODE,
} from '../../api/persistent-volume.ts';
import { isQuantity } from '../../api/quantity.ts';

/** What an Event says. */
export interface Told {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** The next step for a claim (pv_controller.go, syncClaim). */
export type ClaimPlan =
  | { readonly act: 'bind'; readonly volume: PersistentVolume }
  | { readonly act: 'set-class'; readonly className: string }
  | { readonly act: 'provision'; readonly provisioner: string }
  /** A pod that no scheduler has placed uses the claim: the volume has to be reachable from its node. */
  | { readonly act: 'select-node'; readonly node: string }
  /** It stays Pending until something changes. */
  | { readonly act: 'wait'; readonly told?: Told }
  | { readonly act: 'lose'; readonly told: Told };

/** What a claim's plan is made from. */
export interface ClaimFacts {
  readonly claim: PersistentVolumeClaim;
  readonly volumes: readonly PersistentVolume[];
  readonly classes: readonly StorageClass[];
  /** Names of pods that use the claim and have no node yet. */
  readonly waitingPods: readonly string[];
  /** Node of a pod that uses the claim. */
  readonly placedOn?: string | undefined;
}

/** Decides what is next for a claim. */
export function planClaim(facts: ClaimFacts): ClaimPlan {
  const { claim, volumes } = facts;
  const name = claim.spec?.volumeName ?? '';
  const volume = volumes.find(({ metadata }) => metadata?.name === name);
  if (annotationOf(claim, BIND_COMPLETED) !== undefined) return planBound(claim, name, volume);
  return name === '' ? planUnbound(facts) : planNamed(claim, name, volume);
}

function planBound(claim: PersistentVolumeClaim, name: string, volume: PersistentVolume | undefined): ClaimPlan {
  const lost = (reason: string, message: string): ClaimPlan => ({
    act: 'lose',
    told: { type: 'Warning', reason, message },
  });
  if (name === '')
    return lost('ClaimLost', 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!');
  if (volume === undefined)
    return lost('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!');
  const owner = volume.spec?.claimRef;
  if (owner === undefined || owner.uid === claim.metadata?.uid) return { act: 'bind', volume };
  return lost('ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly');
}

/** The user, or the provisioner, has named the volume. */
function planNamed(claim: PersistentVolumeClaim, name: string, volume: PersistentVolume | undefined): ClaimPlan {
  if (volume === undefined) return { act: 'wait' };
  if (volume.spec?.claimRef === undefined) {
    const why = mismatch(volume, claim);
    if (why === undefined) return { act: 'bind', volume };
    return wait('Warning', 'VolumeMismatch', `Cannot bind to requested volume "${name}": ${why}`);
  }
  if (isBoundTo(volume, claim)) return { act: 'bind', volume };
  return wait('Warning', 'FailedBinding', `volume "${name}" already bound to a different claim.`);
}

function planUnbound({ claim, volumes, classes, waitingPods, placedOn }: ClaimFacts): ClaimPlan {
  const className = classOfClaim(claim);
  const storageClass = classes.find(({ metadata }) => metadata?.name === className);
  const isDelayed = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
  const volume = findVolume(claim, volumes, { isDelayed });
  if (volume !== undefined) return { act: 'bind', volume };
  const byDefault = hasClass(claim) ? undefined : defaultClassOf(classes)?.metadata?.name;
  if (byDefault !== undefined) return { act: 'set-class', className: byDefault };
  if (isDelayed && annotationOf(claim, SELECTED_NODE) === undefined)
    return placedOn === undefined ? waitForPod(waitingPods) : { act: 'select-node', node: placedOn };
  if (className === '')
    return wait(
      'Normal',
      'FailedBinding',
      'no persistent volumes available for this claim and no storage class is set',
    );
  if (storageClass === undefined)
    return wait('Warning', 'ProvisioningFailed', `storageclass.storage.k8s.io "${className}" not found`);
  const { provisioner } = storageClass;
  if (!provisioner.startsWith('kubernetes.io/')) return { act: 'provision', provisioner };
  return wait('Warning', 'ProvisioningFailed', `no volume plugin matched name: ${provisioner}`);
}

function waitForPod(names: readonly string[]): ClaimPlan {
  if (names.length === 0)
    return wait('Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding');
  const pods = `${names.length === 1 ? 'pod' : 'pods'} ${names.join(',')}`;
  return wait('Normal', 'WaitForPodScheduled', `waiting for ${pods} to be scheduled`);
}

function wait(type: Told['type'], reason: string, message: string): ClaimPlan {
  return { act: 'wait', told: { type, reason, message } };
}

/** The claim with the volume's name in it, to be written; undefined when it has it already (bindClaimToVolume). */
export function boundClaim(claim: PersistentVolumeClaim, volume: PersistentVolume): PersistentVolumeClaim | undefined {
  const volumeName = volume.metadata?.name ?? '';
  const isNamed = claim.spec?.volumeName === volumeName;
  if (isNamed && annotationOf(claim, BIND_COMPLETED) !== undefined) return undefined;
  const annotations = {
    ...claim.metadata?.annotations,
    ...(isNamed ? {} : { [BOUND_BY_CONTROLLER]: 'yes' }),
    [BIND_COMPLETED]: 'yes',
  };
  return { ...claim, metadata: { ...claim.metadata, annotations }, spec: { ...claim.spec, volumeName } };
}

/** The status of a claim that has this volume (updateClaimStatus). */
export function boundClaimStatus(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
): NonNullable<PersistentVolumeClaim['status']> {
  const { spec } = volume;
  const isNew = claim.status?.phase !== 'Bound';
  const attributes = spec?.volumeAttributesClassName;
  return {
    ...claim.status,
    phase: 'Bound',
    accessModes: spec?.accessModes ?? [],
    // Once bound, whoever resizes the volume says how large it is.
    ...(isNew ? { capacity: { ...spec?.capacity, ...sizeBeforeResize(volume) } } : {}),
    ...(isNew && attributes !== undefined ? { currentVolumeAttributesClassName: attributes } : {}),
  };
}

/** A resizer notes this on a volume whose file system has yet to follow its disk. The next claim then has it grow. */
function sizeBeforeResize({ metadata }: PersistentVolume): { storage?: string } {
  const storage = metadata?.annotations?.['volume.alpha.kubernetes.io/pre-resize-capacity'];
  return storage !== undefined && isQuantity(storage) ? { storage } : {};
}
