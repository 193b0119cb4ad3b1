/** The record of a mirrored volume: where its copies are, which of them count, and who writes (../mirror/README.md). */
import type { CopyReport } from './copy-reports.ts';
import type { PersistentVolume } from './objects.ts';

/** Provisioner of the class `mirrored`, and the CSI driver that its volumes name. */
export const MIRROR_PROVISIONER = 'mirrored.bramble';

/** Annotation of a volume: its MirrorRecord as JSON. It changes only by compare-and-swap. */
export const MIRROR_RECORD = 'bramble/mirror';

/** Holds a volume's object until the boards have deleted their copies. */
export const MIRROR_FINALIZER = 'bramble/mirror';

/** Where a board's kubelet asks for mounts of mirrored volumes, and where they are. */
export const MIRROR_RUN_DIR = '/run/bramble-mirror';

const LABEL_PREFIX = 'mirror.bramble/';

/**
 * - `fresh`: has every acknowledged write.
 * - `stale`: a whole file system, as it was some time ago.
 * - `partial`: new, or in the middle of a repair; not a file system.
 * - `retired`: replaced; its board deletes it.
 */
export type CopyState = 'fresh' | 'stale' | 'partial' | 'retired';

/** `id` and `path` of a board's VolumeDisk when a copy was placed on it. */
export interface CopyPlace {
  readonly disk: string;
  readonly path: string;
}

/** One image on one board. */
export interface MirrorCopy extends CopyPlace {
  readonly board: string;
  readonly state: CopyState;
  /** When it stopped being fresh, RFC 3339. For people only: no rule reads a clock. */
  readonly staleSince?: string;
  /** It moves away: it is replaced, and retired once no pod on its board uses it. */
  readonly isLeaving?: true;
  /** A person has moved it here: it stays even if the pod cannot run on this board. */
  readonly isChosen?: true;
}

/** A board that has a volume open. The session is random, and good for one life of its storage daemon. */
export interface MirrorWriter {
  readonly board: string;
  readonly session: string;
  /** For a session that began without the API, and is not in the record yet: the epoch that it continues. */
  readonly resumes?: number;
}

/** How the last comparison of the fresh copies ended. */
export interface MirrorComparison {
  /** RFC 3339. */
  readonly time: string;
  /** Pieces of 1 MiB that were written anew. */
  readonly mended: number;
  readonly failure?: string;
}

/** What all boards agree on about one volume. */
export interface MirrorRecord {
  /** Rises with each swap of a writer, to at least the store's revision: a restored store then shows as a gap. */
  readonly epoch: number;
  readonly writer?: MirrorWriter;
  /** `blank`: no file system yet. `clean`: the fresh copies are identical. `unclean`: they may differ in unacknowledged writes. */
  readonly content: 'blank' | 'clean' | 'unclean';
  /** Size of the file system. Less than the volume's capacity until the first mount after growth. */
  readonly bytes: number;
  /** How many fresh copies there should be. */
  readonly wanted: number;
  readonly copies: readonly MirrorCopy[];
  /** No pod gets the volume until a board has filled it from a backup. */
  readonly isFilling?: true | undefined;
  readonly isCompareAsked?: true | undefined;
  readonly compared?: MirrorComparison;
  /** How and when the last backup ended, and when the last good one began. Not on a Node: any board may make the next. */
  readonly backup?: CopyReport & { readonly ended?: string; readonly time?: string | undefined };
}

const STATES: ReadonlySet<unknown> = new Set(['fresh', 'stale', 'partial', 'retired']);
const CONTENTS: ReadonlySet<unknown> = new Set(['blank', 'clean', 'unclean']);

/** Whether the volume is of the class `mirrored`. */
export function isMirrored({ spec }: PersistentVolume): boolean {
  return spec?.csi?.driver === MIRROR_PROVISIONER;
}

/** The volume's record; undefined when it has none, or a damaged one. */
export function recordOf(volume: PersistentVolume): MirrorRecord | undefined {
  const text = volume.metadata?.annotations?.[MIRROR_RECORD];
  if (text === undefined || !isMirrored(volume)) return undefined;
  try {
    const record = JSON.parse(text) as MirrorRecord;
    const { epoch, bytes, wanted, content, copies, writer } = record;
    const isGood =
      [epoch, bytes, wanted].every((number) => Number.isSafeInteger(number)) &&
      CONTENTS.has(content) &&
      (writer === undefined || (typeof writer.board === 'string' && typeof writer.session === 'string')) &&
      new Set(copies.map(({ board }) => board)).size === copies.length &&
      copies.every(
        ({ board, disk, path, state }) =>
          typeof board === 'string' && typeof disk === 'string' && path.startsWith('/') && STATES.has(state),
      );
    return isGood ? record : undefined;
  } catch {
    return undefined;
  }
}

/** The label by which a board finds the volumes that it has a copy of. */
export function copyLabel(board: string): string {
  return `${LABEL_PREFIX}${board}`;
}

/** The volume with this record, and with a label for each board that has a copy. */
export function withRecord(volume: PersistentVolume, record: MirrorRecord): PersistentVolume {
  const others = Object.entries(volume.metadata?.labels ?? {}).filter(([key]) => !key.startsWith(LABEL_PREFIX));
  const labels = Object.fromEntries([...others, ...record.copies.map(({ board }) => [copyLabel(board), ''] as const)]);
  const annotations = { ...volume.metadata?.annotations, [MIRROR_RECORD]: JSON.stringify(record) };
  return { ...volume, metadata: { ...volume.metadata, labels, annotations } };
}

/** The board's copy; undefined when it has none. */
export function copyOn({ copies }: MirrorRecord, board: string): MirrorCopy | undefined {
  return copies.find((copy) => copy.board === board);
}

/** The record with this board's copy marked for replacement. */
export function leaving(record: MirrorRecord, board: string): MirrorRecord {
  return {
    ...record,
    copies: record.copies.map((copy) => (copy.board === board ? { ...copy, isLeaving: true } : copy)),
  };
}

/** Boards whose copies are in one of these states. */
export function boardsWith({ copies }: MirrorRecord, ...states: readonly CopyState[]): readonly string[] {
  return copies.filter(({ state }) => states.includes(state)).map(({ board }) => board);
}

/** Whether a pod on this board could have the volume: the board has a fresh copy, or any copy while there is no data yet. */
export function isUsableOn(volume: PersistentVolume, board: string): boolean {
  const record = recordOf(volume);
  return record !== undefined && copyOn(record, board)?.state === (record.content === 'blank' ? 'partial' : 'fresh');
}

/** The boards that could open the volume now, in the order in which they see to backups. */
export function openersOf(record: MirrorRecord): readonly string[] {
  if (record.writer !== undefined) return [record.writer.board];
  return boardsWith(record, record.content === 'blank' ? 'partial' : 'fresh');
}

/** Boards that have a copy of the volume, by its labels. */
export function copyBoards({ metadata }: PersistentVolume): readonly string[] {
  const keys = Object.keys(metadata?.labels ?? {}).filter((key) => key.startsWith(LABEL_PREFIX));
  return keys.map((key) => key.slice(LABEL_PREFIX.length));
}
