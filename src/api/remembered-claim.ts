import { LOCAL_PROVISIONER } from './local-volume.ts';
import { isMirrored } from './mirror-record.ts';
import { isDeleting } from './object-facts.ts';
import type { PersistentVolume, PersistentVolumeClaim } from './objects.ts';
import { annotationOf, PROVISIONED_BY, sizeOf } from './persistent-volume.ts';
import { COPY_ASKED } from './volume-copies.ts';

/** Annotation of a volume: the labels and annotations of its claim as JSON, so that a deleted claim comes back as it was. */
export const VOLUME_CLAIM = 'bramble/claim';

/** Binders and provisioners write these on a claim; a new claim gets its own. */
const NOT_THE_OWNERS = /^(pv|volume(\.beta)?)\.kubernetes\.io\//;
/** All annotations of an object together may have 256 KiB, and a character takes up to three bytes. */
const LENGTH_MAX = 64 * 1024;
const VALUE_LENGTH_MAX = 1024;

interface Marks {
  readonly labels?: Record<string, string>;
  readonly annotations?: Record<string, string>;
}

/** The labels and annotations that the claim's owner gave it. */
export function ownMarks({ metadata }: PersistentVolumeClaim): Required<Marks> {
  const kept = Object.entries(metadata?.annotations ?? {}).filter(
    ([key]) => key !== COPY_ASKED && !NOT_THE_OWNERS.test(key),
  );
  return { labels: { ...metadata?.labels }, annotations: Object.fromEntries(kept) };
}

/** The value of VOLUME_CLAIM for the claim. Long annotations are left out where all would not fit. */
export function rememberClaim(claim: PersistentVolumeClaim): string {
  const { labels, annotations } = ownMarks(claim);
  const short = Object.entries(annotations).filter(([, value]) => value.length <= VALUE_LENGTH_MAX);
  const choices = [{ labels, annotations }, { labels, annotations: Object.fromEntries(short) }, { labels }];
  return choices.map((marks) => JSON.stringify(marks)).find(({ length }) => length <= LENGTH_MAX) ?? '{}';
}

/** The claim that the volume has or had, ready to be created again; undefined for a volume that never had one. */
export function claimOfVolume(volume: PersistentVolume): PersistentVolumeClaim | undefined {
  const { claimRef, accessModes = [], storageClassName = '', volumeMode = 'Filesystem' } = volume.spec ?? {};
  if (claimRef === undefined) return undefined;
  const { labels = {}, annotations = {} } = parseMarks(annotationOf(volume, VOLUME_CLAIM));
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: claimRef.namespace ?? '', name: claimRef.name ?? '', labels, annotations },
    spec: { accessModes, storageClassName, volumeMode, resources: { requests: { storage: sizeOf(volume) } } },
  };
}

/** The volume that `bramble claim` has made ahead for a claim of this name, and that no claim has yet. */
export function volumeAheadOf(
  volumes: readonly PersistentVolume[],
  { namespace, name }: { readonly namespace: string; readonly name: string },
): PersistentVolume | undefined {
  return volumes.find((volume) => {
    const { claimRef } = volume.spec ?? {};
    const isReserved = claimRef?.namespace === namespace && claimRef.name === name && !claimRef.uid;
    const isOurs = annotationOf(volume, PROVISIONED_BY) === LOCAL_PROVISIONER || isMirrored(volume);
    return isReserved && !isDeleting(volume) && isOurs;
  });
}

/** A StatefulSet's new claim; if a volume waits for its name, the claim which that volume remembers, with its class and schedule. */
export function claimForVolumeAhead(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
): PersistentVolumeClaim {
  const { namespace = '', name = '', labels } = claim.metadata ?? {};
  const volume = volumeAheadOf(volumes, { namespace, name });
  const { metadata, spec } = (volume && claimOfVolume(volume)) ?? {};
  if (volume === undefined) return claim;
  return {
    ...claim,
    metadata: { ...claim.metadata, ...metadata, labels: { ...metadata?.labels, ...labels } },
    spec: { ...spec, volumeName: volume.metadata?.name ?? '' },
  };
}

function parseMarks(text: string | undefined): Marks {
  try {
    return (JSON.parse(text ?? '{}') as Marks | null) ?? {};
  } catch {
    return {};
  }
}
