import type { DeleteOptions, ObjectMeta, UnknownObject } from '../../api/objects.ts';
import { conflict, notFound, StatusError } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { parseStored } from '../storage/object-text.ts';
import type { StoredItem } from '../storage/storage.ts';
import { admissionAttributes, strategyContext, type ObjectRequest, type RegistryCore } from './core.ts';
import type { KindView } from './kind-view.ts';
import { metaOf } from './object-meta.ts';
import { logFailure } from './store-reserved.ts';
import type { Strategy } from './strategy.ts';

/** What a delete came to. */
export interface DeleteOutcome {
  /** The object as it was at last, or as it is while it goes. */
  readonly object: UnknownObject;
  readonly isGone: boolean;
}

const ORPHAN = 'orphan';
const FOREGROUND = 'foregroundDeletion';
const ATTEMPTS_MAX = 20;

/**
 * Deletes an object, or begins to: while finalizers or a grace period hold it, it gets a deletionTimestamp and stays.
 * @throws StatusError NotFound, Conflict (preconditions), and what admission says
 */
export async function deleteObject(
  core: RegistryCore,
  request: ObjectRequest,
  options: DeleteOptions,
): Promise<DeleteOutcome> {
  const { view, name, namespace, signal } = request;
  const key = view.key(namespace, name);
  let current = (await core.storage.get(key, signal)).item;
  if (current === null) throw notFound(view.resource, name);
  if (request.isAdmitted) {
    const old = view.read(await view.loaded(current, signal));
    await core.admission.mutate(admissionAttributes(core, request, 'DELETE', null, old), signal);
    await core.admission.validate(admissionAttributes(core, request, 'DELETE', null, old), signal);
  }
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    if (current === null) throw notFound(view.resource, name);
    const result = await deleteOnce(core, request, current, options);
    if (result.outcome !== undefined) return result.outcome;
    current = result.current;
  }
  throw new StatusError('Timeout', `could not delete ${view.resource} "${name}": it changes all the time`);
}

interface Attempt {
  readonly outcome?: DeleteOutcome;
  readonly current: StoredItem | null;
}

async function deleteOnce(
  core: RegistryCore,
  request: ObjectRequest,
  current: StoredItem,
  options: DeleteOptions,
): Promise<Attempt> {
  const { view, isDryRun, signal } = request;
  const stored = parseStored(current.text, current.revision);
  checkPreconditions(stored, options, request);
  const object = view.read(await view.loaded(current, signal));
  const before = JSON.stringify(object);
  const isHeld = markDeletion(object, options, view, core.clock.nowMs());
  if (isDryRun) return { outcome: { object, isGone: !isHeld }, current };
  if (isHeld) {
    if (JSON.stringify(object) === before) return { outcome: { object, isGone: false }, current };
    const text = await view.textOf(object, signal);
    const result = await core.storage.put({ key: current.key, text, expectedRevision: current.revision }, signal);
    if (!result.ok) return { current: result.current };
    metaOf(object).resourceVersion = String(result.revision);
    return { outcome: { object, isGone: false }, current };
  }
  const result = await core.storage.delete(current.key, current.revision, signal);
  if (!result.ok) return { current: result.current };
  metaOf(object).resourceVersion = String(result.revision);
  await view.strategy.afterDelete?.(object, strategyContext(core, request)).catch(logFailure(core, view));
  return { outcome: { object, isGone: true }, current };
}

/**
 * Marks the deletion on the object, in place; gives whether something still holds it (rest.BeforeDelete and the
 * registry's deletionFinalizersForGarbageCollection).
 */
function markDeletion(object: UnknownObject, options: DeleteOptions, view: KindView, nowMs: number): boolean {
  const meta = metaOf(object);
  const graceSeconds = graceSecondsOf(object, options, view);
  // The time is for whoever ends the object, and says when it has: others may cut it short, and do nothing else.
  if (graceSeconds === null) return true;
  const finalizers = finalizersAfter(meta, options, view.strategy);
  const isRemovable = finalizers.length === 0 && (view.strategy.isRemovable?.(object) ?? true);
  if (isRemovable && graceSeconds === 0) return false;
  if (finalizers.length > 0) meta.finalizers = finalizers;
  else delete meta.finalizers;
  const { deletionTimestamp, deletionGracePeriodSeconds: leftSeconds = 0 } = meta;
  if (deletionTimestamp !== undefined && graceSeconds === leftSeconds) return true;
  const requestedMs = deletionTimestamp === undefined ? nowMs : Date.parse(deletionTimestamp) - leftSeconds * 1000;
  meta.deletionTimestamp = rfc3339(requestedMs + graceSeconds * 1000);
  meta.deletionGracePeriodSeconds = graceSeconds;
  if (deletionTimestamp === undefined && (meta.generation ?? 0) > 0) meta.generation = (meta.generation ?? 0) + 1;
  view.strategy.markDeleting?.(object);
  return true;
}

/** Seconds that the object still gets, counted from the first delete; null when this one changes nothing of it. */
function graceSecondsOf(object: UnknownObject, options: DeleteOptions, { strategy }: KindView): number | null {
  const { deletionTimestamp, deletionGracePeriodSeconds: leftSeconds = 0 } = metaOf(object);
  if (deletionTimestamp === undefined) return strategy.gracefulDeletion?.(object, options).graceSeconds ?? 0;
  if (leftSeconds === 0) return 0;
  const askedSeconds = options.gracePeriodSeconds ?? leftSeconds;
  if (askedSeconds >= leftSeconds) return null;
  return askedSeconds < 0 ? 1 : askedSeconds;
}

function finalizersAfter(meta: ObjectMeta, options: DeleteOptions, strategy: Strategy): string[] {
  const { finalizers: current = [], deletionTimestamp } = meta;
  const { propagationPolicy, orphanDependents } = options;
  if (propagationPolicy === undefined && orphanDependents === undefined) {
    const isDecided = deletionTimestamp !== undefined || current.includes(ORPHAN) || current.includes(FOREGROUND);
    return strategy.orphansByDefault === true && !isDecided ? [...current, ORPHAN] : [...current];
  }
  const others = current.filter((finalizer) => finalizer !== ORPHAN && finalizer !== FOREGROUND);
  if (propagationPolicy === 'Orphan' || orphanDependents === true) return [...others, ORPHAN];
  if (propagationPolicy === 'Foreground') return [...others, FOREGROUND];
  return others;
}

function checkPreconditions(
  object: UnknownObject,
  { preconditions }: DeleteOptions,
  { view, name }: ObjectRequest,
): void {
  const { uid, resourceVersion } = metaOf(object);
  if (preconditions?.uid !== undefined && preconditions.uid !== uid)
    throw conflict(
      view.qualifiedKind,
      name,
      `the UID in the precondition (${preconditions.uid}) does not match the UID in record (${uid}). The object might have been deleted and then recreated`,
    );
  if (preconditions?.resourceVersion !== undefined && preconditions.resourceVersion !== resourceVersion)
    throw conflict(
      view.qualifiedKind,
      name,
      `the ResourceVersion in the precondition (${preconditions.resourceVersion}) does not match the ResourceVersion in record (${resourceVersion}). The object might have been modified`,
    );
}
