import type { MapType } from '../apply/merge-type.ts';
import { customType } from '../apply/schema-type.ts';
import type { UnknownObject } from '../objects.ts';
import type { ObjectSchema } from '../schema/object-schema.ts';
import { duplicateFields, PROBLEMS_MAX } from '../schema/strict-scan.ts';
import { applyDefaultValues, dropNulls, hasDefaults } from './default-values.ts';
import { conformEmbedded, conformMeta, embedsResources, metaProblems, metaType } from './embedded-resource.ts';
import type { Fields, JsonSchema } from './json-schema.ts';
import { prune } from './prune.ts';
import { Rules } from './rules.ts';

/** The schema of a custom kind. It is read when it is first needed: most kinds of a cluster are never written here. */
export class CustomSchema implements ObjectSchema {
  readonly #read: () => JsonSchema;
  #root: JsonSchema | undefined;
  #hasDefaults = false;
  #embeds = false;
  #mergeType: MapType | undefined;
  #rules: Rules | undefined;

  /** @param read gives the schema of `openAPIV3Schema`; an empty one where there is none */
  constructor(read: () => JsonSchema) {
    this.#read = read;
  }

  get root(): JsonSchema {
    if (this.#root === undefined) {
      this.#root = this.#read();
      this.#hasDefaults = hasDefaults(this.#root);
      this.#embeds = embedsResources(this.#root);
    }
    return this.#root;
  }

  /** Compiled when the first object is written. */
  get rules(): Rules {
    this.#rules ??= new Rules(this.root);
    return this.#rules;
  }

  conform(object: unknown, keepsNulls = false): void {
    const { root } = this;
    const fields = object as Fields;
    conformMeta(fields);
    prune(fields, root);
    if (!keepsNulls) dropNulls(fields, root);
    if (this.#embeds) conformEmbedded(fields, root);
  }

  strictProblems(text: string): string[] {
    const { root } = this;
    const object = JSON.parse(text) as Fields;
    const inMeta = metaProblems(object, this.#embeds ? root : undefined);
    const unknown: string[] = [];
    prune(
      object,
      root,
      (path) => unknown.length < PROBLEMS_MAX && unknown.push(`unknown field ${JSON.stringify(path)}`),
    );
    return [...duplicateFields(text), ...inMeta, ...unknown.sort()].slice(0, PROBLEMS_MAX);
  }

  mergeType(): MapType {
    this.#mergeType ??= customType(this.root, metaType());
    return this.#mergeType;
  }

  applyDefaults(object: UnknownObject): void {
    const { root } = this;
    if (this.#hasDefaults) applyDefaultValues(object, root);
  }
}
