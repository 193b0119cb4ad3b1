import { randomBytes, randomUUID } from 'node:crypto';
import { NAME_LETTERS } from '../../api/name-letters.ts';
import type { ObjectMeta, UnknownObject } from '../../api/objects.ts';
import { badRequest } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { hasStatus, type KindView } from './kind-view.ts';
import { isSameValue } from '../../api/apply/compare.ts';
import { sortedKeys } from '../../api/yaml.ts';

const SUFFIX_LENGTH = 5;
/** A base longer than this is cut, so that the name fits 63 characters. */
const BASE_LENGTH_MAX = 63 - SUFFIX_LENGTH;

/** `web-` -> `web-x7k2p`. */
export function generateName(base: string): string {
  const letters = [...randomBytes(SUFFIX_LENGTH)].map((byte) => NAME_LETTERS[byte % NAME_LETTERS.length]);
  return base.slice(0, BASE_LENGTH_MAX) + letters.join('');
}

/** The object's metadata, made when it has none. */
export function metaOf(object: UnknownObject): ObjectMeta {
  object.metadata ??= {};
  return object.metadata;
}

/** The object of a kind in which nobody has set anything: Go's zero value for a built-in kind. */
export function zeroObject({ kind }: KindView): UnknownObject {
  const object: UnknownObject = {};
  kind.schema.conform(object);
  return object;
}

/** What the server fills in on create, whatever the client said (rest.FillObjectMetaSystemFields). */
export function fillMeta(object: UnknownObject, view: KindView, nowMs: number): void {
  const meta = metaOf(object);
  meta.uid = randomUUID();
  meta.creationTimestamp = rfc3339(nowMs);
  delete meta.deletionTimestamp;
  delete meta.deletionGracePeriodSeconds;
  delete meta.selfLink;
  if (view.kind.hasGeneration === true) meta.generation = 1;
}

/** An owner that is named twice in the same way is named once, and the client is told. */
export function dropRepeatedOwners(object: UnknownObject, warn: (text: string) => void): void {
  const meta = metaOf(object);
  const owners = meta.ownerReferences ?? [];
  if (owners.length < 2) return;
  const distinct = new Map(owners.map((owner) => [JSON.stringify(sortedKeys(owner)), owner]));
  if (distinct.size === owners.length) return;
  meta.ownerReferences = [...distinct.values()];
  warn('.metadata.ownerReferences contains duplicate entries; API server dedups owner references');
}

/** The namespace of the path goes into the object; another one in it is an error, or is dropped where the kind has none. @throws StatusError BadRequest */
export function ensureNamespace(object: UnknownObject, view: KindView, namespace: string): void {
  const meta = metaOf(object);
  if (!view.kind.namespaced) {
    delete meta.namespace;
    return;
  }
  if (meta.namespace === undefined || meta.namespace === '') meta.namespace = namespace;
  if (meta.namespace !== namespace)
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request');
}

/** Takes over from the stored object what an update may leave out, and the times, which none can change (rest.BeforeUpdate). */
export function carryMeta(object: UnknownObject, old: UnknownObject): void {
  const meta = metaOf(object);
  const before = metaOf(old);
  meta.uid ??= before.uid ?? '';
  for (const field of ['creationTimestamp', 'deletionTimestamp'] as const) {
    if (before[field] === undefined) delete meta[field];
    else meta[field] = before[field];
  }
  if (before.deletionGracePeriodSeconds !== undefined)
    meta.deletionGracePeriodSeconds ??= before.deletionGracePeriodSeconds;
  else delete meta.deletionGracePeriodSeconds;
  if (before.generation !== undefined) meta.generation = before.generation;
  else delete meta.generation;
  delete meta.selfLink;
}

/** Counts the generation up when anything differs but metadata and a status that has a subresource of its own. */
export function countGeneration(object: UnknownObject, old: UnknownObject, view: KindView): void {
  const { hasGeneration, isCustom } = view.kind;
  if (hasGeneration !== true) return;
  const ignored = { metadata: null, ...(isCustom === true && !hasStatus(view) ? {} : { status: null }) };
  // In a custom object null and an empty list say something.
  const isSame = isCustom === true ? isSameValue : sameJson;
  if (!isSame({ ...object, ...ignored }, { ...old, ...ignored }))
    metaOf(object).generation = (old.metadata?.generation ?? 0) + 1;
}
