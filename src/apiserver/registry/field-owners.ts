import { trackUpdate, type Managed, type Versions, type WriteScope } from '../../api/apply/apply-config.ts';
import { isSameValue } from '../../api/apply/compare.ts';
import type { ManagedEntry } from '../../api/apply/managed-fields.ts';
import { entriesFrom } from '../../api/apply/read-entries.ts';
import { apiVersionOf } from '../../api/kinds/kind.ts';
import type { ObjectMeta, UnknownObject } from '../../api/objects.ts';
import { rfc3339 } from '../../api/time.ts';
import type { ObjectRequest, RegistryCore } from './core.ts';
import { hasStatus, type KindView } from './kind-view.ts';
import { metaOf, zeroObject } from './object-meta.ts';
import { breathe } from '../next-turn.ts';

/** An object apart from its `metadata.managedFields`. Entries of the store are as this server or an upstream one wrote them. */
export function managedOf(object: UnknownObject): Managed {
  const { managedFields, ...metadata } = metaOf(object);
  return { object: { ...object, metadata }, entries: (managedFields ?? []) as unknown as readonly ManagedEntry[] };
}

/** Puts the entries into the object's metadata. */
export function setEntries(object: UnknownObject, entries: readonly ManagedEntry[]): void {
  if (entries.length === 0) delete metaOf(object).managedFields;
  else metaOf(object).managedFields = entries as unknown as NonNullable<ObjectMeta['managedFields']>;
}

/** What a request writes, and under which name. */
export function writeScope(core: RegistryCore, request: ObjectRequest, manager: string): WriteScope {
  const { view, subresource } = request;
  const isWritten = (field: string): boolean =>
    subresource === 'status' ? field === 'status' : field !== 'status' || !hasStatus(view);
  const writer = { manager, apiVersion: view.apiVersion, subresource, time: rfc3339(core.clock.nowMs()) };
  return { writer, versions: versionsOf(core, request), isWritten, pause: breathe };
}

/**
 * Notes in `metadata.managedFields` what a create or an update changes, as upstream's FieldManager.Update does. An object
 * from before there were such notes gets none until somebody applies it.
 * @param old null on create
 */
export async function trackFields(
  core: RegistryCore,
  request: ObjectRequest,
  object: UnknownObject,
  old: UnknownObject | null,
): Promise<void> {
  const { fieldManager, subresource } = request;
  if (fieldManager === null) return;
  await breathe();
  const live = managedOf(old ?? zeroObject(request.view));
  const sent = subresource === '' ? metaOf(object).managedFields : undefined;
  const entries = sent === undefined || isSameValue(sent, live.entries) ? live.entries : entriesSent(sent, live);
  const now = managedOf(object).object;
  const isTracked = entries.length > 0 || old === null;
  const scope = writeScope(core, request, fieldManager);
  setEntries(object, isTracked ? await trackUpdate({ object: live.object, entries }, now, scope) : []);
}

/** A client may set the entries, and forget all of them by sending a single empty one; what cannot be read changes nothing. */
function entriesSent(sent: readonly object[], live: Managed): readonly ManagedEntry[] {
  if (sent.length === 1 && Object.keys(sent[0] ?? {}).length === 0) return [];
  const read = entriesFrom(sent);
  return read === null || read.length === 0 ? live.entries : read;
}

/**
 * Whether two states of an object differ in nothing but the times of their managedFields. Then `object` gets the old
 * times, so that nothing is written.
 */
export function keepTimes(object: UnknownObject, old: UnknownObject): boolean {
  const [now, before] = [managedOf(object), managedOf(old)];
  const isSame =
    now.entries.length === before.entries.length &&
    now.entries.some(({ time }, i) => time !== before.entries[i]?.time) &&
    now.entries.every((entry, i) => isSameValue({ ...entry, time: '' }, { ...before.entries[i], time: '' })) &&
    isSameValue(now.object, before.object);
  if (isSame) setEntries(object, before.entries);
  return isSame;
}

/** The versions of a kind's objects, by way of their stored form. */
function versionsOf(core: RegistryCore, { view, signal }: ObjectRequest): Versions {
  const viewIn = (apiVersion: string): KindView | undefined => {
    if (apiVersion === view.apiVersion) return view;
    const kind = core.kinds.byKind(apiVersion, view.kind.kind);
    return kind === undefined || kind.storagePrefix !== view.kind.storagePrefix ? undefined : core.view(kind);
  };
  return {
    typeOf: (apiVersion) => viewIn(apiVersion)?.kind.schema.mergeType(),
    convert: async (object, apiVersion) => {
      const from = viewIn(object.apiVersion ?? view.apiVersion) ?? view;
      const to = viewIn(apiVersion);
      if (to === undefined || from === to) return object;
      const [converted] = (await to.kind.conversion?.webhook?.([object], apiVersion, signal)) ?? [];
      if (converted !== undefined) return converted;
      return { ...to.fromStored(from.toStored(object)), apiVersion: apiVersionOf(to.kind) };
    },
  };
}
