import type { Managed } from '../../api/apply/apply-config.ts';
import { typeProblems } from '../../api/apply/check-type.ts';
import { errorText } from '../../api/error-text.ts';
import { forbiddenField, invalidObject } from '../../api/field-error.ts';
import { splitApiVersion } from '../../api/kinds/kind-table.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { isFields, refuseUnsafeKeys } from '../../api/patch/safe-keys.ts';
import { TypeMismatch } from '../../api/schema/conform.ts';
import { badRequest, StatusError } from '../../api/status.ts';
import { parseYamlLenient } from '../../api/yaml.ts';
import { beyondLimits, keyCount } from '../../api/json-limits.ts';
import { managedOf, setEntries, writeScope } from '../registry/field-owners.ts';
import type { Change } from '../registry/update-object.ts';
import { expectedBody, fieldValidation, objectRequest, type Endpoint, type Expected } from './endpoint.ts';
import { checkFieldManager } from './field-manager.ts';
import { applyForKubectl } from './last-applied.ts';
import { changeAndAnswer } from './write.ts';
import { isTrue } from '../../api/query-flag.ts';
import { parseJson } from '../../api/exact-json.ts';
import { copyJson } from '../../api/copy-json.ts';
import { isSameValue } from '../../api/apply/compare.ts';
import { breathe } from '../next-turn.ts';

/** PATCH with a configuration that somebody applies (server-side apply, KEP-555); what is missing is made. */
export async function handleApply(endpoint: Endpoint): Promise<void> {
  const { api, exchange } = endpoint;
  const { query } = exchange;
  const expected = expectedBody(endpoint, fieldValidation(query, 'PatchOptions'));
  checkFieldManager(query, 'PatchOptions', true);
  const request = { ...objectRequest(endpoint, 'PatchOptions'), fieldManager: null };
  const config = readConfig((await exchange.readBody()).toString('utf8'), expected, (text) => exchange.warn(text));
  await breathe();
  const scope = writeScope(api.registry, request, query.get('fieldManager') ?? '');
  const isForced = isTrue(query.get('force'));
  const hasNulls = endpoint.view.kind.isCustom === true && holdsNull({ ...config, metadata: {} });
  const change: Change = async (current) => {
    checkConfig(config, expected, endpoint);
    await breathe();
    const live = managedOf(current);
    // A copy: the merged object shares its values, and is altered before a second attempt.
    const applied = await applyForKubectl(live, { ...scope, config: copyJson(config), isForced });
    const { entries } = applied;
    const lenient = conform(hasNulls ? copyJson(applied.object) : applied.object, expected, false);
    // Earlier releases dropped a null that a custom kind forbids: applying the same again stays possible.
    const object =
      hasNulls && !isRepeated(live, { object: lenient, entries }) ? conform(applied.object, expected, true) : lenient;
    setEntries(object, entries);
    return object;
  };
  await changeAndAnswer(endpoint, request, change, true);
}

/** Options of other patches. @throws StatusError Invalid */
export function refuseForce(query: URLSearchParams): void {
  if (query.has('force'))
    throw invalidObject('PatchOptions.meta.k8s.io', '', [
      forbiddenField('force', 'may not be specified for non-apply patch'),
    ]);
}

/** @throws StatusError BadRequest */
function readConfig(text: string, { validation }: Expected, warn: (text: string) => void): UnknownObject {
  const isJson = /^\s*\{\s*"/.test(text);
  if (isJson) checkLimits(text);
  const json = isJson ? asJson(text) : undefined;
  let read: ReturnType<typeof parseYamlLenient>;
  try {
    read = json ?? parseYamlLenient(text);
  } catch (error) {
    throw badRequest(`error decoding YAML: error converting YAML to JSON: yaml: ${errorText(error)}`);
  }
  const { value, duplicates } = read;
  const config = value ?? {};
  if (!isFields(config))
    throw badRequest(
      `error decoding YAML: error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${Array.isArray(config) ? 'array' : typeof config} into Go value of type map[string]interface {}`,
    );
  if (json === undefined) checkLimits(JSON.stringify(config));
  refuseUnsafeKeys(config);
  if (duplicates.length > 0 && validation !== 'Ignore') {
    const problem = `error converting YAML to JSON: yaml: unmarshal errors:\n${duplicates.map((one) => `  ${one}`).join('\n')}`;
    if (validation === 'Strict') throw badRequest(`error strict decoding YAML: ${problem}`);
    warn(problem);
  }
  return config;
}

function checkLimits(json: string): void {
  const beyond = beyondLimits(json);
  if (beyond !== null) throw badRequest(`error decoding YAML: ${beyond}`);
}

/** Programs send JSON, which is read ten times faster than YAML. If it comes out again with all its keys, it has none twice. */
function asJson(text: string): ReturnType<typeof parseYamlLenient> | undefined {
  try {
    const value: unknown = parseJson(text);
    return keyCount(JSON.stringify(value)) === keyCount(text) ? { value, duplicates: [] } : undefined;
  } catch {
    return undefined; // YAML's reader takes it, or says what is wrong
  }
}

/** @throws StatusError in upstream's words: a configuration of another kind, or one that its schema does not allow */
function checkConfig(config: UnknownObject, expected: Expected, { info, view }: Endpoint): void {
  const { apiVersion = '', kind = '' } = config;
  const type = typeText(apiVersion, kind);
  if (apiVersion !== expected.apiVersion || kind !== expected.kind) throw badRequest(`invalid object type: ${type}`);
  if (config.metadata?.managedFields !== undefined && config.metadata.managedFields !== null)
    throw badRequest('metadata.managedFields must be nil');
  const problems = typeProblems(config, expected.schema.mergeType());
  if (problems === null) return;
  const { namespace = view.kind.namespaced ? info.namespace : '', name = info.name } = config.metadata ?? {};
  throw new StatusError('Unknown', `failed to create typed patch object (${namespace}/${name}; ${type}): ${problems}`);
}

function typeText(apiVersion: string, kind: string): string {
  const [group, version] = splitApiVersion(apiVersion);
  return `${group}/${version}, Kind=${kind}`;
}

function holdsNull(value: unknown): boolean {
  return value === null || (typeof value === 'object' && Object.values(value).some(holdsNull));
}

/** Whether an apply leaves the object and its owners as they are. */
function isRepeated(live: Managed, applied: Managed): boolean {
  const fieldsOf = ({ entries }: Managed): Set<string> =>
    new Set(entries.map(({ fieldsV1 }) => JSON.stringify(fieldsV1)));
  const owned = fieldsOf(live);
  return isSameValue(live.object, applied.object) && [...fieldsOf(applied)].every((fields) => owned.has(fields));
}

function conform(object: UnknownObject, { schema }: Expected, keepsNulls: boolean): UnknownObject {
  try {
    schema.conform(object, keepsNulls);
    return object;
  } catch (error) {
    if (error instanceof TypeMismatch) throw new StatusError('Unknown', error.message, { cause: error });
    throw error;
  }
}
