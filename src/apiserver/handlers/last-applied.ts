import { applyConfig, type ApplyRequest, type Managed } from '../../api/apply/apply-config.ts';
import { changesBetween } from '../../api/apply/compare.ts';
import { ApplyConflict } from '../../api/apply/conflict.ts';
import { difference, hasField, type FieldSet } from '../../api/apply/field-set.ts';
import { fieldsOf } from '../../api/apply/fields-of.ts';
import { goJson } from '../../api/apply/list-items.ts';
import { sortedKeys } from '../../api/yaml.ts';
import { isFields } from '../../api/patch/safe-keys.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { parseJson } from '../../api/exact-json.ts';

/** Where `kubectl apply` without `--server-side` keeps what it sent the last time. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** The name by which kubectl applies unless it is told another. */
const KUBECTL = 'kubectl';
/** Upstream's limit for all annotations of an object. */
const ANNOTATIONS_BYTES_MAX = 256 * 1024;

/**
 * Applies a configuration. If kubectl applied the object on the client's side before, fields that are still as it left them
 * are no conflicts: they were its own. The annotation that tells of them is kept up to date.
 * @throws StatusError Conflict
 */
export async function applyForKubectl(live: Managed, request: ApplyRequest): Promise<Managed> {
  if (request.writer.manager !== KUBECTL) return applyConfig(live, request);
  const applied = await applyConfig(live, request).catch((error: unknown) => {
    const own = error instanceof ApplyConflict ? fieldsOnceApplied(live.object, request) : undefined;
    if (own === undefined || !(error instanceof ApplyConflict)) throw error;
    const others = error.conflicts.filter(({ path }) => !hasField(own, path));
    if (others.length > 0) throw new ApplyConflict(others);
    return applyConfig(live, { ...request, isForced: true });
  });
  return { ...applied, object: withLastApplied(applied.object, request.config) };
}

/** The fields of the annotation's configuration that the live object still has as they stand there. */
function fieldsOnceApplied(live: UnknownObject, { writer, versions }: ApplyRequest): FieldSet | undefined {
  const type = versions.typeOf(writer.apiVersion);
  const last = lastApplied(live);
  if (type === undefined || last === undefined || last.apiVersion !== writer.apiVersion) return undefined;
  const { set, removed } = changesBetween(last, live, type);
  return difference(difference(fieldsOf(last, type), set), removed);
}

function lastApplied({ metadata }: UnknownObject): UnknownObject | undefined {
  const text = metadata?.annotations?.[LAST_APPLIED];
  if (text === undefined || text === '') return undefined;
  try {
    const value: unknown = parseJson(text);
    return isFields(value) ? value : undefined;
  } catch {
    return undefined; // who wrote garbage there owns nothing by it
  }
}

/** The object with its annotation, if it has one, brought to what was applied now. */
function withLastApplied(object: UnknownObject, config: UnknownObject): UnknownObject {
  const annotations = object.metadata?.annotations ?? {};
  if (!annotations[LAST_APPLIED]) return object;
  const all: Record<string, string> = {
    ...annotations,
    [LAST_APPLIED]: `${goJson(sortedKeys(withoutLast(config)))}\n`,
  };
  const bytes = Object.entries(all).reduce((sum, [key, value]) => sum + Buffer.byteLength(key + value), 0);
  if (bytes > ANNOTATIONS_BYTES_MAX) delete all[LAST_APPLIED];
  return { ...object, metadata: { ...object.metadata, annotations: all } };
}

function withoutLast(config: UnknownObject): UnknownObject {
  if (!config.metadata?.annotations) return config;
  const { [LAST_APPLIED]: _last, ...annotations } = config.metadata.annotations;
  return { ...config, metadata: { ...config.metadata, annotations } };
}
