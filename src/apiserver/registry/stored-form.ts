import { isSameValue } from '../../api/apply/compare.ts';
import { copyJson } from '../../api/copy-json.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { isFields, type Fields } from '../../api/patch/safe-keys.ts';
import { TypeMismatch } from '../../api/schema/conform.ts';
import type { KindView } from './kind-view.ts';

/**
 * Earlier releases stored zero values that decoding now drops, and lacked some defaults. An update compares with the old
 * object as it would be decoded today, and writes what it does not change as it was stored.
 */

/** A stored object as decoding would give it today. Custom objects are brought to their schema when they are read. */
export function decodedAnew(stored: UnknownObject, { kind }: KindView): UnknownObject {
  if (kind.isCustom === true) return stored;
  const object = copyJson(stored);
  try {
    kind.schema.conform(object);
  } catch (error) {
    if (error instanceof TypeMismatch) return stored; // it can still be replaced or deleted
    throw error;
  }
  kind.schema.applyDefaults(object);
  return object;
}

/**
 * Puts the stored form back into each top-level field, and each field of the spec, that an update leaves as it was. A pod
 * template that changed its form alone would start a rollout under the controllers of an earlier release.
 * @param old the result of decodedAnew(stored)
 */
export function keepStoredForm(object: Fields, old: Fields, stored: Fields): void {
  for (const name of Object.keys(object)) {
    if (name === 'metadata') continue;
    const [now, before, kept] = [object[name], old[name], stored[name]];
    if (!isSameValue(now, before)) {
      if (name === 'spec' && isFields(now) && isFields(before) && isFields(kept)) keepStoredForm(now, before, kept);
    } else if (kept === undefined) delete object[name];
    else object[name] = kept;
  }
}
