import { copyJson } from '../../api/copy-json.ts';
import { invalidObject, firstErrors } from '../../api/field-error.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { alreadyExists, StatusError } from '../../api/status.ts';
import { dns1123Subdomain } from '../../api/validation/names.ts';
import { validateObjectMeta } from '../../api/validation/object-meta.ts';
import { warningsOf } from '../../api/warnings/warnings-of.ts';
import { admissionAttributes, strategyContext, type ObjectRequest, type RegistryCore } from './core.ts';
import { trackFields } from './field-owners.ts';
import { hasStatus, type KindView } from './kind-view.ts';
import { ensureNamespace, fillMeta, generateName, metaOf, dropRepeatedOwners, zeroObject } from './object-meta.ts';
import { storeReserved } from './store-reserved.ts';
import type { StrategyContext } from './strategy.ts';
import { breathe } from '../next-turn.ts';

/** How often a generated name is made anew when it is taken (KEP-4420). */
const GENERATE_ATTEMPTS_MAX = 8;

/** Creates an object; gives it as stored. @throws StatusError AlreadyExists, Invalid, and what admission says */
export async function createObject(
  core: RegistryCore,
  request: ObjectRequest,
  body: UnknownObject,
): Promise<UnknownObject> {
  const { view } = request;
  const generateBase = body.metadata?.generateName;
  const isGenerated = !body.metadata?.name && generateBase !== undefined && generateBase !== '';
  for (let attempt = 1; ; attempt += 1) {
    const object = isGenerated ? copyJson(body) : body;
    if (isGenerated) metaOf(object).name = generateName(generateBase);
    try {
      return await createOnce(core, request, object);
    } catch (error) {
      const isTaken = error instanceof StatusError && error.reason === 'AlreadyExists';
      if (!isTaken || !isGenerated) throw error;
      if (attempt >= GENERATE_ATTEMPTS_MAX)
        throw new StatusError(
          'AlreadyExists',
          `${view.resource} "${metaOf(object).name}" already exists, the server was not able to generate a unique name for the object`,
          { cause: error, ...(error.details === undefined ? {} : { details: error.details }) },
        );
    }
  }
}

async function createOnce(core: RegistryCore, request: ObjectRequest, object: UnknownObject): Promise<UnknownObject> {
  const { view, signal } = request;
  await breathe();
  const context = strategyContext(core, request);
  ensureNamespace(object, view, request.namespace);
  if (view.strategy.review !== undefined) return review(core, request, object, context);
  fillMeta(object, view, context.nowMs);
  dropRepeatedOwners(object, request.warn);
  view.kind.schema.applyDefaults(object);
  await trackFields(core, request, object, null);
  const attributes = admissionAttributes(core, request, 'CREATE', object, null);
  if (request.isAdmitted) await core.admission.mutate(attributes, signal);
  if (hasStatus(view) && view.strategy.keepsStatusOnCreate !== true) resetStatus(object, view);
  view.kind.schema.applyDefaults(object);
  await view.strategy.prepareForCreate?.(object, context);
  const named = { ...context, name: metaOf(object).name ?? '' };
  await breathe();
  checkNew(object, view, named);
  await breathe();
  for (const warning of warningsOf(view.resource, object, null)) request.warn(warning);
  view.strategy.canonicalize?.(object);
  if (request.isAdmitted) await core.admission.validate(attributes, signal);
  if (metaOf(object).resourceVersion)
    throw new StatusError('Unknown', 'resourceVersion should not be set on objects to be created');
  return store(core, request, object, named);
}

/** A new object of a built-in kind has the zero value as its status, one of a custom kind has none. */
function resetStatus(object: UnknownObject, view: KindView): void {
  const { status } = zeroObject(view);
  if (status === undefined) delete object['status'];
  else object['status'] = status;
}

async function review(
  core: RegistryCore,
  request: ObjectRequest,
  object: UnknownObject,
  context: StrategyContext,
): Promise<UnknownObject> {
  const { view, signal } = request;
  view.kind.schema.applyDefaults(object);
  const attributes = admissionAttributes(core, request, 'CREATE', object, null);
  if (request.isAdmitted) await core.admission.mutate(attributes, signal);
  const errors = firstErrors(() => view.strategy.validate?.(object, context) ?? []);
  if (errors.length > 0) throw invalidObject(view.qualifiedKind, metaOf(object).name ?? '', errors);
  if (request.isAdmitted) await core.admission.validate(attributes, signal);
  return (await view.strategy.review?.(object, context)) ?? object;
}

async function store(
  core: RegistryCore,
  request: ObjectRequest,
  object: UnknownObject,
  context: StrategyContext,
): Promise<UnknownObject> {
  const { view, isDryRun, signal } = request;
  const key = view.key(context.namespace, context.name);
  const reservation = await view.strategy.beginCreate?.(object, context);
  if (isDryRun) {
    if ((await core.storage.get(key, signal)).item !== null) throw alreadyExists(view.resource, context.name);
    return object;
  }
  const ttlSeconds = view.strategy.ttlSeconds?.(object);
  const text = await view.textOf(object, signal);
  const write = { key, text, expectedRevision: 0, ...(ttlSeconds === undefined ? {} : { ttlSeconds }) };
  const result = await storeReserved(core, request, reservation, () => core.storage.put(write, signal));
  if (!result.ok) throw alreadyExists(view.resource, context.name);
  metaOf(object).resourceVersion = String(result.revision);
  return object;
}

function checkNew(object: UnknownObject, view: KindView, context: StrategyContext): void {
  const { namespaced, strategy } = view.kind;
  const rules = { namespaced, name: nameCheck(view), takesAnyFinalizer: strategy.takesAnyFinalizer === true };
  const errors = firstErrors(() => [
    ...validateObjectMeta(metaOf(object), rules),
    ...(strategy.validate?.(object, context) ?? []),
    ...(strategy.validateNew?.(object, context) ?? []),
  ]);
  if (errors.length > 0) throw invalidObject(view.qualifiedKind, metaOf(object).name ?? '', errors);
}

function nameCheck({ strategy }: KindView): (name: string, isPrefix: boolean) => readonly string[] {
  return (name, isPrefix) => strategy.validateName?.(name, isPrefix) ?? dns1123Subdomain(name);
}
