import { isDeepStrictEqual } from 'node:util';
import { copyJson } from '../../api/copy-json.ts';
import { BuiltInSchema } from '../../api/schema/built-in-schema.ts';
import { TypeMismatch } from '../../api/schema/conform.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { withAmountsOf } from '../../api/schema/same-amounts.ts';

const HOLDER = 'io.k8s.api.core.v1.PodTemplate';
const SCHEMA = new BuiltInSchema(HOLDER, 'PodTemplate');

/**
 * Whether two pod templates say the same, in whatever units. One that an earlier release stored has zero values that the API server now drops,
 * and lacks defaults that it now fills in.
 */
export function isEquivalentTemplate(a: unknown, b: unknown): boolean {
  if (isDeepStrictEqual(a, b)) return true;
  const other = decoded(b);
  return sameJson(withAmountsOf(decoded(a), other, HOLDER), other);
}

function decoded(template: unknown): unknown {
  const holder = { template: copyJson(template) };
  try {
    SCHEMA.conform(holder);
  } catch (error) {
    if (error instanceof TypeMismatch) return holder; // a ControllerRevision may hold anything
    throw error;
  }
  SCHEMA.applyDefaults(holder);
  return holder;
}
