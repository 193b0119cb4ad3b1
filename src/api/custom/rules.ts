import { isDeepStrictEqual } from 'node:util';
import type { Program } from '../cel/environment.ts';
import { escapeName } from '../cel/escape.ts';
import { schemaType, type SchemaType } from '../cel/schema-type.ts';
import { NONE, Optional, type Value } from '../cel/value.ts';
import { duplicate, type FieldError, forbiddenField, invalid, invalidWhole, required } from '../field-error.ts';
import { type Before, fieldBefore, itemsBefore } from './before.ts';
import { isFields, type Fields, type JsonSchema, type ValidationRule } from './json-schema.ts';
import { compileRules, type Rule } from './rule.ts';

/** The cost of all rules on one object. Upstream allows five times as much, which here would stop all requests for a second. */
const BUDGET = 2_000_000;
const MESSAGE_MAX = 5 * 1024;
const SPENT = 'running out of cost budget, no further validation rules will be run';

/** The rules of one place in a schema and of all below it, compiled. */
interface Place {
  readonly schema: JsonSchema;
  readonly type: SchemaType;
  readonly rules: readonly Rule[];
  readonly items: Place | undefined;
  /** The place of a map's values. */
  readonly values: Place | undefined;
  readonly fields: ReadonlyMap<string, Place>;
  /** The places of the branches of `allOf`. */
  readonly branches: readonly Place[];
}

/** A value, and where it stands. */
interface Spot {
  readonly value: unknown;
  readonly path: string;
  readonly before: Before;
  /** The nearest value around this one, or itself, whose old value can be told: when that has not changed, errors are old. */
  readonly known: { readonly value: unknown; readonly before: unknown } | undefined;
}

/** What rules found: errors, and those that were there before and so refuse nothing. */
export interface Verdict {
  readonly errors: FieldError[];
  readonly old: FieldError[];
}

/** No rule is evaluated any more. */
class Spent extends Error {}

/** The CEL rules of a custom kind (apiextensions-apiserver pkg/apiserver/schema/cel). */
export class Rules {
  readonly #root: Place | undefined;

  constructor(schema: JsonSchema) {
    const type = hasRules(schema) ? schemaType(schema, 'selfType', true) : null;
    this.#root = type === null ? undefined : placeOf(schema, schema, type);
  }

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  /** @param before the old object on an update */
  validate(object: unknown, before?: Before): Verdict {
    const verdict: Verdict = { errors: [], old: [] };
    if (this.#root === undefined) return verdict;
    try {
      new Judge(verdict).value({ value: object, path: '', before, known: undefined }, this.#root);
    } catch (error) {
      if (!(error instanceof Spent)) throw error;
    }
    return verdict;
  }
}

/** Whether a schema has a rule somewhere; those in branches do not count, as upstream has it. */
function hasRules(schema: JsonSchema | undefined): boolean {
  if (schema === undefined) return false;
  const { items, properties = {}, additionalProperties } = schema;
  return (
    (schema['x-kubernetes-validations'] ?? []).length > 0 ||
    hasRules(items) ||
    (typeof additionalProperties === 'object' && hasRules(additionalProperties)) ||
    Object.values(properties).some(hasRules)
  );
}

/** @param own has the rules: the schema of the value itself, or a branch of it */
function placeOf(own: JsonSchema, schema: JsonSchema, type: SchemaType): Place | undefined {
  const rules = compileRules({ ...schema, 'x-kubernetes-validations': own['x-kubernetes-validations'] ?? [] }, type);
  const below = (inner: JsonSchema | undefined, spine: JsonSchema | undefined, its: SchemaType | null | undefined) =>
    inner === undefined || spine === undefined || !its ? undefined : placeOf(inner, spine, its);
  const items = below(own.items, schema.items, type.items);
  const values = below(mapValues(own), mapValues(schema), type.items);
  const fields = new Map<string, Place>();
  for (const [name, inner] of Object.entries(own.properties ?? {})) {
    const spine = schema.properties?.[name];
    const found = spine === undefined ? undefined : below(inner, spine, fieldType(type, name, spine));
    if (found !== undefined) fields.set(name, found);
  }
  const branches = (own.allOf ?? []).flatMap((branch) => placeOf(branch, schema, type) ?? []);
  const isEmpty = rules.length + fields.size + branches.length === 0 && items === undefined && values === undefined;
  const right = rules.filter((rule) => typeof rule === 'object'); // the definition was refused with any other
  return isEmpty ? undefined : { schema, type, rules: right, items, values, fields, branches };
}

function mapValues({ additionalProperties }: JsonSchema): JsonSchema | undefined {
  return typeof additionalProperties === 'object' ? additionalProperties : undefined;
}

/** The type of a field, which has a name in expressions or not. */
export function fieldType(type: SchemaType, name: string, schema: JsonSchema): SchemaType | null {
  const escaped = escapeName(name);
  if (escaped !== null) return type.fields?.get(escaped) ?? null;
  return schemaType(schema, 'selfType', schema['x-kubernetes-embedded-resource'] === true);
}

class Judge {
  readonly #verdict: Verdict;
  #budget = BUDGET;

  constructor(verdict: Verdict) {
    this.#verdict = verdict;
  }

  value(spot: Spot, place: Place): void {
    const { value, before } = spot;
    if (value === null || value === undefined) return;
    const own = before === undefined ? spot : { ...spot, known: { value, before: before.value } };
    this.#rules(own, place);
    for (const branch of place.branches) this.value({ ...spot, before: undefined }, branch);
    if (Array.isArray(value)) this.#items(value, own, place);
    else if (isFields(value)) this.#fields(value, own, place);
  }

  #items(values: readonly unknown[], { path, before, known }: Spot, { schema, items }: Place): void {
    if (items === undefined) return;
    const old = itemsBefore(schema, before);
    for (const [i, value] of values.entries())
      this.value({ value, path: `${path}[${i}]`, before: old(value), known }, items);
  }

  #fields(fields: Fields, { path, before, known }: Spot, { values, fields: places }: Place): void {
    for (const [name, value] of Object.entries(fields)) {
      // Old and new are brought to one version before they get here: whether these changed cannot be told.
      const isType = path === '' && (name === 'kind' || name === 'apiVersion');
      const old = isType ? undefined : fieldBefore(before, name);
      const place = places.get(name);
      const spot = { value, before: old, known: isType ? undefined : known };
      if (values !== undefined) this.value({ ...spot, path: `${path}[${name}]` }, values);
      if (place !== undefined) this.value({ ...spot, path: path === '' ? name : `${path}.${name}` }, place);
    }
  }

  #rules(spot: Spot, { rules, type, schema }: Place): void {
    if (rules.length === 0) return;
    const kind = schema.type ?? '';
    const hasOld = spot.before !== undefined && spot.before.value !== null;
    const self = type.toValue(spot.value);
    const oldSelf = hasOld ? type.toValue(spot.before?.value) : undefined;
    for (const rule of rules) {
      const isOptional = rule.source.optionalOldSelf === true;
      if (rule.isTransition && !hasOld && !isOptional) continue;
      const maybeOld = oldSelf === undefined ? NONE : new Optional(oldSelf);
      const variable = (name: string): Value | undefined =>
        name === 'self' ? self : name === 'oldSelf' ? (isOptional ? maybeOld : oldSelf) : undefined;
      const outcome = rule.program.evaluate(variable);
      this.#spend(outcome.cost, spot, kind, `validation failed due to ${SPENT}`);
      if ('error' in outcome) this.#failed(outcome, rule.source, spot, kind);
      else if (outcome.value !== true) this.#refused(rule, spot, kind, variable);
    }
  }

  #failed(
    { error, isTooCostly }: { error: string; isTooCostly: boolean },
    source: ValidationRule,
    spot: Spot,
    kind: string,
  ): void {
    const rule = (source.message || source.rule).trim();
    if (isTooCostly)
      this.#stop(
        spot,
        kind,
        `'${error}': no further validation rules will be run due to call cost exceeds limit for rule: ${rule}`,
      );
    const why = error.startsWith('no such overload')
      ? `'${error}': call arguments did not match a supported operator, function or macro signature for rule: ${rule}`
      : `${error} evaluating rule: ${rule}`;
    this.#verdict.errors.push(invalid(placeName(spot.path), kind, why));
  }

  #refused(rule: Rule, spot: Spot, kind: string, variable: (name: string) => Value | undefined): void {
    const { source, message, field, isTransition } = rule;
    const path = field === '' ? spot.path : spot.path === '' ? field : `${spot.path}.${field}`;
    const made = message === undefined ? undefined : this.#message(message, source, spot, kind, variable);
    const detail = made ?? (source.message ? source.message.trim() : `failed rule: ${source.rule.trim()}`);
    const error = errorFor(source.reason, placeName(path), spot.value, detail);
    const isOld = !isTransition && spot.known !== undefined && isDeepStrictEqual(spot.known.value, spot.known.before);
    this.#verdict[isOld ? 'old' : 'errors'].push(error);
  }

  /** What the rule's own expression says; undefined when that is nothing to be shown. */
  #message(
    program: Program,
    source: ValidationRule,
    spot: Spot,
    kind: string,
    variable: (name: string) => Value | undefined,
  ): string | undefined {
    const outcome = program.evaluate(variable);
    this.#spend(outcome.cost, spot, kind, `messageExpression evaluation failed due to ${SPENT}`);
    if ('error' in outcome) {
      if (outcome.isTooCostly)
        this.#stop(
          spot,
          kind,
          `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${JSON.stringify(source.messageExpression)}`,
        );
      return undefined;
    }
    const text = typeof outcome.value === 'string' ? outcome.value.trim() : '';
    return text === '' || text.includes('\n') || Buffer.byteLength(text) > MESSAGE_MAX ? undefined : text;
  }

  #spend(cost: number, spot: Spot, kind: string, why: string): void {
    if (cost > this.#budget) this.#stop(spot, kind, why);
    this.#budget -= cost;
  }

  #stop({ path }: Spot, kind: string, why: string): never {
    this.#verdict.errors.push(invalid(placeName(path), kind, why));
    throw new Spent();
  }
}

/** Upstream prints a path without steps like this. */
function placeName(path: string): string {
  return path === '' ? '<nil>' : path;
}

function errorFor(reason: string | undefined, path: string, value: unknown, detail: string): FieldError {
  const isWhole = typeof value === 'object';
  switch (reason) {
    case 'FieldValueForbidden':
      return forbiddenField(path, detail);
    case 'FieldValueRequired':
      return required(path, detail);
    case 'FieldValueDuplicate':
      return isWhole ? { type: reason, field: path, message: 'Duplicate value' } : duplicate(path, value);
    default:
      return isWhole ? invalidWhole(path, detail) : invalid(path, value, detail);
  }
}
