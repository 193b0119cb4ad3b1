import { recordOf } from './mirror-record.ts';
import type { Node, PersistentVolume } from './objects.ts';
import { annotationOf } from './persistent-volume.ts';
import { copiesOf, NODE_COPIED } from './volume-copies.ts';

/** Annotation of a Node: how the last copy of each volume on its disk ended, as JSON of CopyReport by the volume's name. */
export const NODE_COPY_REPORTS = 'bramble/copy-reports';
/** Annotation of a control board's Node: how its copy of the store stands, as JSON of a StoreCopyReport. */
export const NODE_STORE_COPY = 'bramble/store-copy';

/** How a board's last work on a volume ended. */
export interface CopyReport {
  /** The value of `bramble/copy-asked` that the last try has answered. */
  readonly asked?: string | undefined;
  /** The last good copy. */
  readonly id?: string | undefined;
  /** Where it lies: `board w2`, or a URL. */
  readonly place?: string | undefined;
  /** Why the last try made no copy. */
  readonly failure?: string | undefined;
  /** Trouble beside a good copy: files that were unreadable, or a failed `bramble/copy-after`. */
  readonly warning?: string | undefined;
  /** Why the volume has no folder. */
  readonly noFolder?: string | undefined;
}

/** How the nightly copy of the store stands on one control board. */
export interface StoreCopyReport {
  /** The last good copy, as RFC 3339. */
  readonly time?: string | undefined;
  /** `shelf` when that copy lies on another board, `away` when it left the shelf. */
  readonly place?: string | undefined;
  /** Why the last try made no copy. */
  readonly failure?: string | undefined;
  /** When `bramble backup save` last fetched a recovery file from this board, as RFC 3339. */
  readonly saved?: string | undefined;
}

/** When the node last copied a claim, as RFC 3339; undefined when it never did. @param copies as copiesOf() names them */
export function copyTimeOf(node: Node | undefined, copies: string): string | undefined {
  const time = textsOf(jsonAnnotation(node, NODE_COPIED))[copies];
  return Number.isNaN(Date.parse(time ?? '')) ? undefined : time;
}

/** The node's report on one of its volumes; empty when it has none. */
export function copyReportOf(node: Node | undefined, volume: string): CopyReport {
  return textsOf(fieldsOf(jsonAnnotation(node, NODE_COPY_REPORTS))[volume]);
}

/** How the copies of a volume of either class stand, with the time of the last good one. @param node of a `local` one */
export function copyStateOf(
  { namespace = '', name = '' }: { readonly namespace?: string; readonly name?: string },
  volume: PersistentVolume | undefined,
  node: Node | undefined,
): CopyReport & { readonly time: string | undefined } {
  const backup = volume && recordOf(volume)?.backup;
  if (backup === undefined)
    return { ...copyReportOf(node, volume?.metadata?.name ?? ''), time: copyTimeOf(node, copiesOf(namespace, name)) };
  const texts = textsOf(backup);
  return { ...texts, time: Number.isNaN(Date.parse(texts['time'] ?? '')) ? undefined : texts['time'] };
}

/** The control board's report; undefined when its release makes none. */
export function storeCopyReportOf(node: Node): StoreCopyReport | undefined {
  const report = jsonAnnotation(node, NODE_STORE_COPY);
  return report === undefined ? undefined : textsOf(report);
}

/** A board writes its own annotations, so they may hold anything. */
function jsonAnnotation(node: Node | undefined, name: string): unknown {
  try {
    return JSON.parse((node && annotationOf(node, name)) ?? '');
  } catch {
    return undefined;
  }
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function textsOf(value: unknown): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(fieldsOf(value)).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}
