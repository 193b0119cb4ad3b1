import { copyOn, type MirrorRecord, recordOf, withRecord } from '../../api/mirror-record.ts';
import type { PersistentVolume } from '../../api/objects.ts';
import { sizeOf } from '../../api/persistent-volume.ts';
import { parseUnits } from '../../api/quantity.ts';
import { sameJson } from '../../api/validation/object-meta.ts';

/** A writer rounds the size up, to the smallest image at most (mirror/own-copy.ts). */
const ROUNDING_BYTES = 16 * 2 ** 20;

/**
 * Bramble's own: why a node may not change a mirrored volume in this way; undefined when it may. A board with a copy changes
 * the record alone. It names no writer but itself, gives no board a copy, and takes out no copy but its own.
 */
export function whyNotMirrorChange(old: PersistentVolume, now: PersistentVolume, node: string): string | undefined {
  const [before, after] = [recordOf(old), recordOf(now)];
  if (before === undefined || copyOn(before, node) === undefined)
    return 'can only update volumes of which it has a copy';
  if (
    after === undefined ||
    !sameJson(comparable(now), comparable(withRecord(old, after))) ||
    after.wanted !== before.wanted
  )
    return 'can only update the record of a mirrored volume';
  const places = (record: MirrorRecord): readonly string[] =>
    record.copies
      .filter(({ board }) => board !== node || copyOn(after, node) !== undefined)
      .map(({ board, disk, path }) => JSON.stringify([board, disk, path]));
  if (!sameJson(places(before), places(after))) return 'can only remove its own copy, and add none';
  if (after.writer !== undefined && after.writer.board !== node && !sameJson(after.writer, before.writer))
    return 'can only name itself as the writer';
  // The other boards take this much room on their disks.
  if (after.bytes > Math.max(before.bytes, parseUnits(sizeOf(old)) + ROUNDING_BYTES))
    return 'cannot make the copies larger than the volume';
  return after.epoch < before.epoch ? 'cannot lower the epoch' : undefined;
}

function comparable(volume: PersistentVolume): object {
  const { managedFields: _, resourceVersion: __, labels = {}, ...metadata } = volume.metadata ?? {};
  return { ...volume, metadata: { ...metadata, labels } };
}
