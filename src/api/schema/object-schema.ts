import type { MapType } from '../apply/merge-type.ts';
import type { UnknownObject } from '../objects.ts';

/** What decoding and patching ask of a kind's schema. */
export interface ObjectSchema {
  /**
   * Brings a decoded object to the schema, in place: what the schema does not know goes.
   * @param keepsNulls whether a custom object keeps nulls that its schema forbids, for validation to refuse: so it is after an apply
   * @throws TypeMismatch for a value that cannot be decoded into its field
   */
  conform(object: unknown, keepsNulls?: boolean): void;
  /** What strict decoding holds against a valid JSON text, in the order of the text: `unknown field "spec.x"`. */
  strictProblems(text: string): string[];
  /** Fills in the kind's defaults, in place. Idempotent. */
  applyDefaults(object: UnknownObject): void;
  /** How objects are merged when somebody applies one: a custom kind's schema gives it by `customType()`. */
  mergeType(): MapType;
}
