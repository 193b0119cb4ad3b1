import type { UnknownObject } from '../objects.ts';
import { changesBetween, isSameValue, type Changes } from './compare.ts';
import { ApplyConflict, conflictsWith, type Conflict } from './conflict.ts';
import { inOrder } from './field-order.ts';
import { difference, intersection, isEmptySet, NO_FIELDS, union, type FieldSet } from './field-set.ts';
import { fieldsOf } from './fields-of.ts';
import { ItemError } from './list-items.ts';
import { afterUpdate, entryId, entryOf, sorted, type ManagedEntry, type Writer } from './managed-fields.ts';
import { mergeConfig } from './merge.ts';
import type { MapType } from './merge-type.ts';
import { ownablePart } from './ownable.ts';
import { withoutFields, withStructs } from './without-fields.ts';

/** The versions of a kind. Entries of managedFields name fields as they are in the version that they were written in. */
export interface Versions {
  /** Undefined: this version is not served (any more). */
  typeOf(apiVersion: string): MapType | undefined;
  /** @param apiVersion one that has a type */
  convert(object: UnknownObject, apiVersion: string): Promise<UnknownObject>;
}

/** A write and what it can change. */
export interface WriteScope {
  readonly writer: Writer;
  readonly versions: Versions;
  /** Whether the write can change this field of the object: a status write changes status. */
  readonly isWritten: (field: string) => boolean;
  /** Lets others run between two passes over a large object. */
  readonly pause?: () => Promise<void>;
}

/** An object with the entries of those who wrote it, apart from it. */
export interface Managed {
  readonly object: UnknownObject;
  readonly entries: readonly ManagedEntry[];
}

export interface ApplyRequest extends WriteScope {
  /** Checked against its type; in the writer's version. */
  readonly config: UnknownObject;
  /** Takes fields over from other managers. */
  readonly isForced: boolean;
}

/** Manager name of all writes from before anybody applied. */
const BEFORE_FIRST_APPLY = 'before-first-apply';

/** The field that every object has. */
const METADATA: FieldSet = { 'f:metadata': NO_FIELDS };

/** The entries after an update from `old` to `now`. */
export async function trackUpdate(old: Managed, now: UnknownObject, scope: WriteScope): Promise<ManagedEntry[]> {
  const { writer } = scope;
  try {
    const entries = afterUpdate(old.entries, await changesByVersion(old, now, scope), writer);
    await scope.pause?.();
    return entries;
  } catch (error) {
    // An item without its key is for validation to judge: the owners stay as they were (upstream's UpdateNoErrors).
    if (error instanceof ItemError) return [...old.entries];
    throw error;
  }
}

async function changesByVersion(old: Managed, now: UnknownObject, scope: WriteScope): Promise<Map<string, Changes>> {
  const { writer, versions, isWritten } = scope;
  const found = new Map<string, Changes>();
  const wanted = new Set([writer.apiVersion, ...old.entries.map(({ apiVersion }) => apiVersion)]);
  for (const apiVersion of wanted) {
    const type = versions.typeOf(apiVersion);
    if (type === undefined) continue;
    const isOwn = apiVersion === writer.apiVersion;
    const [before, after] = isOwn
      ? [old.object, now]
      : [await versions.convert(old.object, apiVersion), await versions.convert(now, apiVersion)];
    found.set(apiVersion, changesBetween(ownablePart(before, isWritten), ownablePart(after, isWritten), type));
    await scope.pause?.();
  }
  return found;
}

/**
 * The live object after somebody has applied a configuration (server-side apply, KEP-555): fields that it names have its
 * values, and those that the same manager named the last time but not now are gone, unless somebody else has them.
 * @throws StatusError Conflict: others have set fields to other values, and the request does not force them
 */
export async function applyConfig(live: Managed, request: ApplyRequest): Promise<Managed> {
  const { config, writer, versions, isWritten, isForced } = request;
  const type = versions.typeOf(writer.apiVersion);
  if (type === undefined) throw new Error(`no type of ${writer.apiVersion}`);
  const known = live.entries.length === 0 ? await firstEntries(live, request) : live.entries;
  const step = stepsWith(request.pause);
  const fields = await step(() => difference(fieldsOf(ownablePart(config, isWritten), type), METADATA));
  const applied = entryOf(writer, 'Apply', await step(() => inOrder(fields)));
  const last = known.find((entry) => entryId(entry) === entryId(applied));
  const others = known.filter((entry) => entry !== last);
  const merged = await step(() => mergeConfig(live.object, config, type) as UnknownObject);
  const owned =
    last === undefined ? [] : [...others, { ...applied, fieldsV1: await step(() => fieldsOf(config, type)) }];
  const object = await pruned(merged, { last, apiVersion: writer.apiVersion, owned, versions, step });
  const changes = await changesByVersion({ object: live.object, entries: others }, object, request);
  const conflicts = await step(() => others.flatMap((entry) => conflictsOf(entry, changes)));
  if (conflicts.length > 0 && !isForced) throw new ApplyConflict(conflicts);
  const isChanged = !isSameValue(live.object, object);
  // Applying what is there already writes nothing, so the time stays.
  const own = isChanged ? applied : { ...applied, time: last?.time };
  const left = await step(() => others.flatMap((entry) => afterLosses(entry, changes)));
  return { object, entries: sorted(isEmptySet(own.fieldsV1) ? left : [...left, own]) };
}

/** Runs one pass over an object, and then lets others run. */
type Step = <T>(pass: () => T) => Promise<T>;

function stepsWith(pause: WriteScope['pause']): Step {
  return async (pass) => {
    const result = pass();
    await pause?.();
    return result;
  };
}

/** All that is there when somebody applies for the first time belongs to one manager of the past. */
async function firstEntries({ object }: Managed, scope: WriteScope): Promise<readonly ManagedEntry[]> {
  const writer = { ...scope.writer, manager: BEFORE_FIRST_APPLY };
  return trackUpdate({ object: {}, entries: [] }, object, { ...scope, writer });
}

function conflictsOf(entry: ManagedEntry, changesIn: ReadonlyMap<string, Changes>): Conflict[] {
  const changes = changesIn.get(entry.apiVersion);
  return changes === undefined ? [] : conflictsWith(entry, intersection(entry.fieldsV1, changes.set));
}

function afterLosses(entry: ManagedEntry, changesIn: ReadonlyMap<string, Changes>): ManagedEntry[] {
  const changes = changesIn.get(entry.apiVersion);
  if (changes === undefined) return [];
  const fieldsV1 = difference(difference(entry.fieldsV1, changes.set), changes.removed);
  return isEmptySet(fieldsV1) ? [] : [{ ...entry, fieldsV1 }];
}

interface PruneContext {
  /** The manager's entry from the last time. */
  readonly last: ManagedEntry | undefined;
  readonly apiVersion: string;
  /** What anybody has, the configuration's fields among them, its name too. */
  readonly owned: readonly ManagedEntry[];
  readonly versions: Versions;
  readonly step: Step;
}

/** The merged object without what its manager applied the last time, does not apply now, and nobody else has. */
async function pruned(
  merged: UnknownObject,
  { last, apiVersion, owned, versions, step }: PruneContext,
): Promise<UnknownObject> {
  const type = last === undefined ? undefined : versions.typeOf(last.apiVersion);
  if (last === undefined || type === undefined) return merged;
  const ownedIn = new Map<string, FieldSet>([[last.apiVersion, NO_FIELDS]]);
  for (const entry of owned)
    ownedIn.set(entry.apiVersion, union(ownedIn.get(entry.apiVersion) ?? NO_FIELDS, entry.fieldsV1));
  if (await step(() => isEmptySet(difference(last.fieldsV1, ownedIn.get(last.apiVersion) ?? NO_FIELDS)))) return merged;
  const whole = await versions.convert(merged, last.apiVersion);
  const lastFields = await step(() => withStructs(last.fieldsV1, type));
  let left = await step(() => withoutFields(whole, lastFields, type) as UnknownObject);
  for (const [version, fields] of ownedIn) left = await withOwned(whole, left, { version, fields, versions, step });
  // Only what the manager had may go: the rest of a list item that others have written into stays.
  const all = await allFields(whole, type, step);
  const kept = await allFields(await versions.convert(left, last.apiVersion), type, step);
  const gone = await step(() => intersection(lastFields, difference(all, kept)));
  return versions.convert(await step(() => withoutFields(whole, gone, type) as UnknownObject), apiVersion);
}

interface OwnedFields {
  readonly version: string;
  readonly fields: FieldSet;
  readonly versions: Versions;
  readonly step: Step;
}

/** The whole object without the fields that are missing in `left` and not owned. */
async function withOwned(
  whole: UnknownObject,
  left: UnknownObject,
  { version, fields, versions, step }: OwnedFields,
): Promise<UnknownObject> {
  const type = versions.typeOf(version);
  if (type === undefined) return left;
  const object = await versions.convert(whole, version);
  const present = await allFields(await versions.convert(left, version), type, step);
  const kept = await step(() => union(present, withStructs(fields, type)));
  const all = await allFields(object, type, step);
  const gone = await step(() => difference(all, kept));
  return step(() => withoutFields(object, gone, type) as UnknownObject);
}

async function allFields(object: UnknownObject, type: MapType, step: Step): Promise<FieldSet> {
  const fields = await step(() => fieldsOf(object, type));
  return step(() => withStructs(fields, type));
}
