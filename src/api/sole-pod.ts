import { isMirrored } from './mirror-record.ts';
import { controllerRefOf } from './object-facts.ts';
import type { Lease, Node, PersistentVolume, Pod } from './objects.ts';

/** What boards and controllers must see alike, so that a StatefulSet's pod moves from a dead board and never runs twice. */

/** Annotation of a board's Lease: seconds after a renewal by which the board's sole pods have ended, unless it renewed again. */
export const SOLE_PODS_END_WITHIN = 'bramble/sole-pods-end-within';

/** Follows those seconds when witnesses can extend them. Controllers that know no witnesses read no number then, and wait. */
export const UNLESS_VOUCHED = ' unless vouched for';
/** Annotation of a sole pod: the boards that may vouch for it, with commas between them. */
export const WITNESSES = 'bramble/witnesses';
/** With a pod's uid, an annotation of its Node: the controller asks to release the pod. The value is the board's promise. */
export const RELEASING = 'releasing.bramble/';
/** Annotation of a witness's Lease: uids of pods that it has given up for good, with commas between them. */
export const GIVEN_UP = 'bramble/given-up';
/** A hundred times what clocks of boards drift by. */
export const CLOCK_DRIFT = 1.01;

/** The other boards, as a kubelet needs them to keep sole pods running without the API. */
export interface Witnesses {
  isApiAway(): boolean;
  /** The boards that should be witnesses now, sorted. */
  names(): readonly string[];
  /** Those of this board's pods that the witness vouches for. @throws when it does not answer within seconds */
  ask(name: string, uids: readonly string[], isStart: boolean): Promise<readonly string[]>;
  /** Uids of other boards' pods that this board has given up. */
  givenUp(): readonly string[];
}

/** Vouches that a pod needs: with its own board they are more than half of the boards. */
export function vouchesNeeded(witnesses: number): number {
  return Math.floor((witnesses + 1) / 2);
}

/** Witnesses that must have given a pod up before it is released: then too few are left to vouch for it. */
export function consentsNeeded(witnesses: number): number {
  return witnesses - vouchesNeeded(witnesses) + 1;
}

/** The names or uids in one of these annotations; undefined when the object has none. */
export function listIn(
  { metadata }: Pod | Lease,
  annotation: typeof WITNESSES | typeof GIVEN_UP,
): string[] | undefined {
  return metadata?.annotations?.[annotation]?.split(',').filter((one) => one !== '');
}

/** The Node's pods that the controller asks to release: the board's promise in seconds, by uid. */
export function releasingOf({ metadata }: Node): ReadonlyMap<string, number> {
  const asked = Object.entries(metadata?.annotations ?? {}).filter(([key]) => key.startsWith(RELEASING));
  return new Map(asked.map(([key, seconds]) => [key.slice(RELEASING.length), Number(seconds)]));
}

/** Whether no two pods of this one's name may ever run at once. */
export function isSole(pod: Pod): boolean {
  return controllerRefOf(pod)?.kind === 'StatefulSet';
}

/** The board's promise in seconds; undefined when it has made none, as upstream's kubelet. */
export function solePodsEndWithin(lease: Lease): number | undefined {
  const seconds = Number(lease.metadata?.annotations?.[SOLE_PODS_END_WITHIN]?.replace(UNLESS_VOUCHED, ''));
  return seconds > 0 ? seconds : undefined;
}

/** Whether the volume can be mounted on one board only, so that no other can start what uses it. */
export function isOnOneBoard({ spec }: PersistentVolume): boolean {
  const [term, ...others] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return (
    others.length === 0 &&
    (term?.matchExpressions ?? []).some(
      ({ key, operator, values }) => key === 'kubernetes.io/hostname' && operator === 'In' && values?.length === 1,
    )
  );
}

/**
 * Whether all that the pod shares with a successor is mirrored. Such a pod needs no deadline: once its volumes are taken from
 * its board it can commit nothing.
 */
export function isFencedByMirrors({ spec }: Pod, volumes: readonly PersistentVolume[]): boolean {
  const sharesOtherwise = (spec?.volumes ?? []).some((volume) => volume.nfs ?? volume.iscsi ?? volume.csi);
  return volumes.length > 0 && volumes.every(isMirrored) && !sharesOtherwise;
}
