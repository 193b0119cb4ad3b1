import { copyJson } from '../../api/copy-json.ts';
import { invalidObject, invalid, firstErrors, withoutErrors, type FieldError } from '../../api/field-error.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { badRequest, conflict, notFound, StatusError } from '../../api/status.ts';
import { validateObjectMetaUpdate } from '../../api/validation/object-meta.ts';
import { warningsOf } from '../../api/warnings/warnings-of.ts';
import type { StoredItem } from '../storage/storage.ts';
import { admissionAttributes, strategyContext, type ObjectRequest, type RegistryCore } from './core.ts';
import { createObject } from './create-object.ts';
import { keepTimes, trackFields } from './field-owners.ts';
import { logFailure, storeReserved } from './store-reserved.ts';
import { hasStatus, type KindView } from './kind-view.ts';
import { carryMeta, countGeneration, ensureNamespace, metaOf, dropRepeatedOwners } from './object-meta.ts';
import type { Reservation, StrategyContext, UpdateRules } from './strategy.ts';
import { viewRules } from './view-subresource.ts';
import { decodedAnew, keepStoredForm } from './stored-form.ts';
import { isSameValue } from '../../api/apply/compare.ts';
import { withAmountsOf } from '../../api/schema/same-amounts.ts';
import { breathe } from '../next-turn.ts';

/**
 * Makes the new object from the current one, of which it gets a copy of its own; may be called again after a conflict.
 * Null leaves everything as it is.
 */
export type Change = (current: UnknownObject) => UnknownObject | null | Promise<UnknownObject | null>;

export interface UpdateOutcome {
  readonly object: UnknownObject;
  readonly isCreated: boolean;
}

const MODIFIED = 'the object has been modified; please apply your changes to the latest version and try again';

/**
 * Changes an object or a subresource of it. The first attempt starts from the watch cache where there is one: whatever it
 * leads to but a write that succeeds is tried again from the store.
 * @param mayCreate present where an object that is missing may be made; throws when this client may not
 * @throws StatusError NotFound, Conflict, Invalid, and what admission says
 */
export async function updateObject(
  core: RegistryCore,
  request: ObjectRequest,
  change: Change,
  mayCreate?: () => Promise<void>,
): Promise<UpdateOutcome> {
  const { view, name, namespace, signal } = request;
  const key = view.key(namespace, name);
  const fromStore = async (): Promise<StoredItem | null> => (await core.storage.get(key, signal)).item;
  const cached = core.caches.of(view.prefix).get(key);
  let current: StoredItem | null = cached ?? (await fromStore());
  let isLatest = cached === undefined;
  /** What was held against a change of the cached state, which may be the latest one after all. */
  let refusal: { readonly revision: number; readonly error: unknown } | undefined;
  let endTurn: (() => void) | undefined;
  try {
    for (;;) {
      signal.throwIfAborted();
      if (current === null) return await updateMissing(core, request, change, mayCreate);
      const planned = await plan(core, request, current, change).catch((error: unknown) => {
        if (isLatest) throw error;
        refusal = { revision: current?.revision ?? 0, error };
        return null; // made from an old state: what it is worth shows the new one
      });
      const isWorth = planned !== null && (isLatest || planned.write !== undefined);
      // What this throws is final: a write that failed may have been done, and must not be done twice.
      if (isWorth && (await carryOut(core, request, planned))) return { object: planned.object, isCreated: false };
      // Many writers of one object would make each other lose over and over: from now on they wait for each other.
      if (isLatest) endTurn ??= await core.turns.take(key, signal);
      current = await fromStore();
      isLatest = true;
      // Nothing else would come of it, and webhooks would be asked twice.
      if (refusal !== undefined && refusal.revision === current?.revision) throw refusal.error;
      refusal = undefined;
    }
  } finally {
    endTurn?.();
  }
}

async function updateMissing(
  core: RegistryCore,
  request: ObjectRequest,
  change: Change,
  mayCreate: (() => Promise<void>) | undefined,
): Promise<UpdateOutcome> {
  const { view, name } = request;
  if (mayCreate === undefined) throw notFound(view.resource, name);
  const missing = await change({ apiVersion: view.apiVersion, kind: view.kind.kind, metadata: {} });
  if (missing === null) throw notFound(view.resource, name);
  if (metaOf(missing).name !== name) checkIdentity(missing, {}, request);
  await mayCreate();
  return { object: await createMissing(core, request, missing), isCreated: true };
}

async function createMissing(
  core: RegistryCore,
  request: ObjectRequest,
  object: UnknownObject,
): Promise<UnknownObject> {
  if (metaOf(object).uid)
    throw conflict(
      request.view.resource,
      request.name,
      `Precondition failed: UID in precondition: ${metaOf(object).uid}, UID in object meta: `,
    );
  delete metaOf(object).resourceVersion;
  return createObject(core, request, object);
}

/** The object as it is to be, and what has to be written for that; undefined: nothing. */
interface Plan {
  readonly object: UnknownObject;
  readonly write?: {
    /** What is written over. */
    readonly current: StoredItem;
    /** The object ends with this write. */
    readonly isGone: boolean;
    readonly text: string;
    readonly reservation: Reservation | undefined;
    readonly context: StrategyContext;
  };
}

async function plan(core: RegistryCore, request: ObjectRequest, current: StoredItem, change: Change): Promise<Plan> {
  const { view, isDryRun, signal } = request;
  const stored = await view.loaded(current, signal);
  const asStored = view.read(stored);
  await breathe();
  const old = decodedAnew(asStored, view);
  await breathe();
  const own = copyJson(old);
  await breathe();
  const changed = await change(own);
  if (changed === null) return { object: asStored };
  checkIdentity(changed, old, request);
  const context = strategyContext(core, request);
  const object = await prepare(core, request, changed, old, context);
  await breathe();
  if (old !== asStored) keepStoredForm(object, old, asStored);
  await breathe();
  let text = await view.textOf(object, signal);
  metaOf(object).resourceVersion = String(current.revision);
  // Texts that differ only in times or in the order of their keys are of one length.
  const isSimilar = text !== current.text && text.length === current.text.length;
  const isSame = isSimilar && (keepTimes(object, asStored) || isSameValue(object, asStored));
  // A custom object may be stored in another version than it would be now: that is a change.
  if (isSame) text = view.kind.isCustom === true ? await view.textOf(object, signal) : current.text;
  const isGone = isFinished(object, old, view);
  if (text === current.text && !isGone) return { object };
  const reservation = await view.strategy.beginUpdate?.(object, old, context);
  if (isDryRun) return { object };
  // What has been reserved (addresses, ports) is in the object only now.
  const written = reservation === undefined ? text : await view.textOf(object, signal);
  return { object, write: { current, isGone, text: written, reservation, context } };
}

/** False when somebody else was faster. @throws StatusError of the store */
async function carryOut(core: RegistryCore, request: ObjectRequest, { object, write }: Plan): Promise<boolean> {
  if (write === undefined) return true;
  const { view, signal } = request;
  const { current, isGone, text, reservation, context } = write;
  const { key, revision: expectedRevision } = current;
  const ttlSeconds = view.strategy.ttlSeconds?.(object);
  const put = { key, text, expectedRevision, ...(ttlSeconds === undefined ? {} : { ttlSeconds }) };
  const result = await storeReserved(core, request, reservation, () =>
    isGone ? core.storage.delete(key, expectedRevision, signal) : core.storage.put(put, signal),
  );
  if (!result.ok) return false;
  metaOf(object).resourceVersion = String(result.revision);
  if (isGone) await view.strategy.afterDelete?.(object, context).catch(logFailure(core, view));
  return true;
}

/** The object as it will be stored: admitted, with what the path may not change taken from the old one, and valid. */
async function prepare(
  core: RegistryCore,
  request: ObjectRequest,
  object: UnknownObject,
  before: UnknownObject,
  context: StrategyContext,
): Promise<UnknownObject> {
  const { view, subresource, signal } = request;
  ensureNamespace(object, view, request.namespace);
  metaOf(object).resourceVersion ||= metaOf(before).resourceVersion ?? '';
  carryMeta(object, before);
  dropRepeatedOwners(object, request.warn);
  view.kind.schema.applyDefaults(object);
  await trackFields(core, request, object, before);
  const attributes = admissionAttributes(core, request, 'UPDATE', object, before);
  if (request.isAdmitted) {
    await core.admission.mutate(attributes, signal);
    view.kind.schema.applyDefaults(object);
  }
  await breathe();
  const isCompared = view.kind.isCustom !== true && subresource !== 'status';
  const old = isCompared ? withAmountsOf(before, object, view.kind.definition) : before;
  const rules = rulesOf(view, subresource);
  if (subresource === '' && hasStatus(view)) copyField('status', old, object);
  if (subresource === 'status') keepAllButStatus(object, old);
  await rules.prepareForUpdate?.(object, old, context);
  if (rules.keepsGeneration !== true) countGeneration(object, old, view);
  await breathe();
  const errorsOf = (one: UnknownObject): FieldError[] => [
    ...validateObjectMetaUpdate(metaOf(one), metaOf(old), view.strategy.takesAnyFinalizer),
    ...(subresource === '' ? (view.strategy.validate?.(one, context) ?? []) : []),
    ...(rules.validateUpdate?.(one, old, context) ?? []),
  ];
  const errors = firstErrors(() => {
    const found = errorsOf(object);
    // An object from before a rule may go on breaking it. Custom kinds do the same by their schemas.
    return found.length === 0 || view.kind.isCustom === true ? found : withoutErrors(found, errorsOf(old));
  });
  if (errors.length > 0) throw invalidObject(view.qualifiedKind, request.name, errors);
  if (subresource === '') for (const warning of warningsOf(view.resource, object, old)) request.warn(warning);
  view.strategy.canonicalize?.(object);
  if (request.isAdmitted) await core.admission.validate(attributes, signal);
  return object;
}

function rulesOf(view: KindView, subresource: string): UpdateRules {
  if (subresource === '') return view.strategy;
  const special = view.strategy.subresources?.[subresource];
  if (special?.type === 'update') return special;
  if (special?.type === 'view') return viewRules(view.strategy);
  if (subresource === 'status') return {};
  throw new StatusError('MethodNotAllowed', 'the server does not allow this method on the requested resource');
}

/** A status write changes status, and of metadata only what clients may need there. */
function keepAllButStatus(object: UnknownObject, old: UnknownObject): void {
  for (const field of Object.keys(object)) if (!(field in old) && field !== 'status') delete object[field];
  for (const field of Object.keys(old))
    if (field !== 'status' && field !== 'metadata') object[field] = copyJson(old[field]);
}

function copyField(field: string, from: UnknownObject, to: UnknownObject): void {
  if (from[field] === undefined) delete to[field];
  else to[field] = copyJson(from[field]);
}

/** Name, uid and resourceVersion of what the client sent must be those of what is there. */
function checkIdentity(object: UnknownObject, old: UnknownObject, { view, namespace, name }: ObjectRequest): void {
  const meta = metaOf(object);
  const before = metaOf(old);
  if (meta.name === undefined || meta.name === '')
    throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`);
  if (meta.name !== name)
    throw badRequest(`the name of the object (${meta.name}) does not match the name on the URL (${name})`);
  if (meta.uid && meta.uid !== before.uid)
    throw conflict(
      view.resource,
      name,
      `StorageError: invalid object, Code: 4, Key: ${view.key(namespace, name)}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${meta.uid}, UID in object meta: ${before.uid}`,
    );
  const said = revisionOf(meta.resourceVersion ?? '');
  if (said === 0n) {
    if (view.strategy.allowUnconditionalUpdate === false)
      throw invalidObject(view.qualifiedKind, name, [
        invalid('metadata.resourceVersion', 0, 'must be specified for an update'),
      ]);
    meta.resourceVersion = before.resourceVersion ?? '';
  } else if (said !== revisionOf(before.resourceVersion ?? '')) throw conflict(view.resource, name, MODIFIED);
  else meta.resourceVersion = before.resourceVersion ?? '';
}

/** The number, 0 for none. @throws StatusError Unknown, as upstream does for anything but a number (ObjectResourceVersion) */
function revisionOf(text: string): bigint {
  const isNumber = /^\d*$/.test(text);
  if (isNumber && BigInt(text) < 2n ** 64n) return BigInt(text);
  const why = isNumber ? 'value out of range' : 'invalid syntax';
  throw new StatusError('Unknown', `strconv.ParseUint: parsing ${JSON.stringify(text)}: ${why}`);
}

/** Whether an object that is being deleted has nothing left that holds it. */
function isFinished(object: UnknownObject, old: UnknownObject, { strategy }: KindView): boolean {
  const meta = metaOf(object);
  if (metaOf(old).deletionTimestamp === undefined) return false;
  if ((meta.finalizers ?? []).length > 0 || (meta.deletionGracePeriodSeconds ?? 0) > 0) return false;
  return strategy.isRemovable?.(object) ?? true;
}
