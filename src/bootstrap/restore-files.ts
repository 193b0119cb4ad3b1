import { join } from 'node:path';
import type { BoardFiles } from './board-files.ts';

/** The files by which a control board founds its store from a snapshot. */
interface RestoreFiles {
  /** A snapshot that `bramble join` makes the board's store of, as its only member. */
  readonly snapshot: string;
  /** The same as base64 of gzip, as the founder's card brings it. */
  readonly packed: string;
  /** There for a week after a card has brought a snapshot: claims on new disks fill from their copies by themselves. */
  readonly refilling: string;
}

/** Where they lie. */
export function restoreFiles({ data }: BoardFiles): RestoreFiles {
  return {
    snapshot: join(data, 'store-to-restore.db'),
    packed: join(data, 'store-to-restore.txt'),
    refilling: join(data, 'refilling'),
  };
}
