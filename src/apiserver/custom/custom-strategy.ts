import type { CustomSchema } from '../../api/custom/custom-schema.ts';
import type { DefinitionVersion, ScalePaths } from '../../api/custom/definition.ts';
import { validateEmbedded } from '../../api/custom/embedded-resource.ts';
import { parseJsonPath } from '../../api/custom/json-path.ts';
import { validateListTypes } from '../../api/custom/list-type.ts';
import { scaleOf, setReplicas, validateReplicas } from '../../api/custom/scale.ts';
import { validateValue } from '../../api/custom/validate-value.ts';
import { type FieldError, invalid } from '../../api/field-error.ts';
import { qualifiedResource } from '../../api/kinds/kind.ts';
import type { UnknownObject } from '../../api/objects.ts';
import { badRequest, forbidden } from '../../api/status.ts';
import type { Strategy, SubresourceStrategy } from '../registry/strategy.ts';

/** What may change of a definition while its kinds stay as they are. */
export interface DefinitionState {
  /** The definition is being deleted: its objects go, and no new ones come. */
  isTerminating: boolean;
}

/** The rules of a custom kind in one version (apiextensions-apiserver pkg/registry/customresource). */
export function customStrategy(version: DefinitionVersion, schema: CustomSchema, state: DefinitionState): Strategy {
  const scale = version.subresources?.scale;
  const fields = new Map(
    (version.selectableFields ?? []).map(({ jsonPath }) => [jsonPath.replace(/^\./, ''), jsonPath]),
  );
  return {
    allowUnconditionalUpdate: false,
    takesAnyFinalizer: true,
    prepareForCreate({ metadata }, { kind }) {
      if (state.isTerminating)
        throw forbidden(
          qualifiedResource(kind),
          metadata?.name ?? '',
          'create not allowed while custom resource definition is terminating',
        );
    },
    validateNew(object) {
      const errors = [
        ...validateValue(object, schema.root),
        ...replicaErrors(object, scale),
        ...validateEmbedded(object, schema.root),
        ...validateListTypes(object, schema.root),
      ];
      return withRules(errors, schema, () => schema.rules.validate(object).errors);
    },
    validateUpdate(object, old, { warn }) {
      const errors = [
        ...validateValue(object, schema.root, '', { value: old }),
        ...replicaErrors(object, scale),
        ...validateEmbedded(object, schema.root),
        ...listErrors(object, old, schema),
      ];
      return withRules(errors, schema, () => ruleErrors(object, old, schema, warn));
    },
    selectableField(object, path) {
      const [found] = parseJsonPath(fields.get(path) ?? '')?.find(object) ?? [];
      if (found === undefined || found === null) return '';
      return typeof found === 'string' ? found : JSON.stringify(found);
    },
    subresources: {
      ...(scale === undefined ? {} : { scale: scaleSubresource(scale) }),
      status: {
        type: 'update',
        keepsGeneration: true,
        prepareForUpdate(object, old) {
          const { resourceVersion = '' } = object.metadata ?? {};
          object.metadata = { ...structuredClone(old.metadata), resourceVersion };
        },
        validateUpdate(object, old, { warn }) {
          const errors = [
            ...statusErrors(object, old, schema),
            ...(scale === undefined ? [] : validateReplicas(object, scale.statusReplicasPath)),
            ...listErrors(object, old, schema),
          ];
          return withRules(errors, schema, () => ruleErrors(object, old, schema, warn));
        },
      },
    },
  };
}

/** Errors after which a value may not be what the rules take it for. */
const BLOCKING: ReadonlySet<FieldError['type']> = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
]);
const UNCHECKED =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';

/** Adds what the schema's CEL rules say of an object that is sound enough for them. */
function withRules(
  errors: readonly FieldError[],
  schema: CustomSchema,
  judge: () => readonly FieldError[],
): readonly FieldError[] {
  const isBlocked = !schema.rules.isEmpty && errors.some(({ type }) => BLOCKING.has(type));
  return [...errors, ...(isBlocked ? [invalid('<nil>', null, UNCHECKED)] : judge())];
}

/** What broke a rule before and has not changed is only warned of. */
function ruleErrors(
  object: UnknownObject,
  before: UnknownObject,
  schema: CustomSchema,
  warn: (text: string) => void,
): readonly FieldError[] {
  const { errors, old } = schema.rules.validate(object, { value: before });
  for (const { field, message } of old) warn(`${field}: ${message}`);
  return errors;
}

function statusErrors(object: UnknownObject, old: UnknownObject, { root }: CustomSchema): readonly FieldError[] {
  const own = root.properties?.['status'];
  if (own === undefined || object['status'] === undefined) return [];
  return validateValue(object['status'], own, 'status', { value: old['status'] });
}

function replicaErrors(object: UnknownObject, scale: ScalePaths | undefined): FieldError[] {
  if (scale === undefined) return [];
  return [...validateReplicas(object, scale.specReplicasPath), ...validateReplicas(object, scale.statusReplicasPath)];
}

/** Lists that were wrong before may stay so. */
function listErrors(object: UnknownObject, old: UnknownObject, { root }: CustomSchema): FieldError[] {
  const errors = validateListTypes(object, root);
  return errors.length > 0 && validateListTypes(old, root).length > 0 ? [] : errors;
}

function scaleSubresource(paths: ScalePaths): SubresourceStrategy {
  return {
    type: 'view',
    view: (object) => scaleOf(object, paths),
    apply(view, object) {
      const { replicas } = (view as { spec?: { replicas?: number } }).spec ?? {};
      if (replicas === undefined && scaleOf(object, paths)['spec'] === undefined)
        throw badRequest(`the spec replicas field ${JSON.stringify(paths.specReplicasPath)} cannot be empty`);
      const wanted = replicas ?? 0;
      if (wanted < 0) return [invalid('spec.replicas', wanted, 'must be greater than or equal to 0')];
      setReplicas(object, paths, wanted);
      return [];
    },
  };
}
