import { type CronSchedule, parseCronSchedule } from './cron-schedule.ts';
import { errorText } from './error-text.ts';
import { fitName } from './local-volume.ts';
import type { PersistentVolume } from './objects.ts';
import { annotationOf } from './persistent-volume.ts';
import { textHash } from './text-hash.ts';

/** Annotation of a claim and its volume: when the data is copied, `nightly` or as a CronJob's schedule. */
export const COPY_SCHEDULE = 'bramble/copy';
/** Annotation of a claim and its volume: each new value asks for one copy now. */
export const COPY_ASKED = 'bramble/copy-asked';
/** Annotation of a new claim and its volume: the copy that it begins with, as parseCopyName() reads it. */
export const COPY_FROM = 'bramble/copy-from';
/** Annotation of a volume whose disk was lost: the copy that fills its folder on the new disk. It outranks COPY_FROM. */
export const REFILL_FROM = 'bramble/refill-from';

/**
 * Annotations of a pod: what its shell does before and after a copy of its volumes, so that a database's files agree. Not of the
 * claim: whoever may write claims may not run programs in pods.
 */
export const COPY_BEFORE = 'bramble/copy-before';
export const COPY_AFTER = 'bramble/copy-after';

/** Annotation of a Node: when each volume on its disk was last copied, as JSON of times by copiesOf(). */
export const NODE_COPIED = 'bramble/copied';

/** Where copies go, and by what they are locked. */
export const COPIES_SECRET = { namespace: 'kube-system', name: 'bramble-copies' } as const;

/** Every board takes copies of the others' volumes here. */
export const COPIES_PORT = 10_260;

/** The longest name of a file. */
const NAME_LENGTH_MAX = 255;

/** The name of the repository with all copies of a claim. No name in Kubernetes has an underscore, so that no two claims share one. */
export function copiesOf(namespace: string, claim: string): string {
  return fitName(`${namespace}_${claim}`, NAME_LENGTH_MAX);
}

/** The name of the repository with a control board's copies of the store. It has no underscore, as every claim's has. */
export function copiesOfStore(board: string): string {
  return `store-${board}`;
}

/** The copy that a new folder of the volume begins with, as parseCopyName() reads it. */
export function sourceOf(volume: PersistentVolume): string | undefined {
  return annotationOf(volume, REFILL_FROM) ?? annotationOf(volume, COPY_FROM);
}

/** A copy, named by its claim. */
export interface CopyName {
  readonly claim: string;
  /** Beginning of restic's name for it, or `latest`. */
  readonly snapshot: string;
}

/** Reads `photos` or `photos@3f2a91bc`; undefined for anything else. Copies of other namespaces have no name here. */
export function parseCopyName(text: string): CopyName | undefined {
  const [, claim, snapshot = 'latest'] = /^([a-z0-9][a-z0-9.-]*)(?:@([0-9a-f]{4,64}|latest))?$/.exec(text) ?? [];
  return claim === undefined ? undefined : { claim, snapshot };
}

/**
 * Nights have a minute of their own for each volume, between two and five, so that not all begin at once.
 *
 * @throws Error for a schedule that cannot be read
 */
export function copySchedule(text: string, copies: string, timeZone: string): CronSchedule {
  if (text !== 'nightly') return parseCronSchedule(text, timeZone);
  const minute = Number(textHash(copies) % 180n);
  return parseCronSchedule(`${minute % 60} ${2 + Math.floor(minute / 60)} * * *`, timeZone);
}

/** Why a value of `bramble/copy` would never lead to a copy; undefined for a good one. */
export function scheduleProblem(text: string, nowMs: number): string | undefined {
  const start = `${COPY_SCHEDULE}: ${JSON.stringify(text.slice(0, 100))} is no schedule`;
  const advice = 'write nightly, or a cron schedule such as "0 3 * * *"';
  try {
    return copySchedule(text, '', 'UTC').next(nowMs) === undefined
      ? `${start} (that day never comes): ${advice}`
      : undefined;
  } catch (error) {
    return `${start} (${errorText(error).slice(0, 200)}): ${advice}`;
  }
}
