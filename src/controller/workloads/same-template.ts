import { isDeepStrictEqual } from 'node:util';
import { copyJson } from '../../api/copy-json.ts';
import { BuiltInSchema } from '../../api/schema/built-in-schema.ts';
import { TypeMismatch } from '../../api/schema/conform.ts';
import { sameJson } from '../../api/validation/object-meta.ts';

const SCHEMA = new BuiltInSchema('io.k8s.api.core.v1.PodTemplate', 'PodTemplate');

/**
 * Whether two pod templates say the same. One that an earlier release stored has zero values that the API server now drops,
 * and lacks defaults that it now fills in.
 */
export function isEquivalentTemplate(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(a, b) || sameJson(decoded(a), decoded(b));
}

function decoded(template: unknown): unknown {
  const holder = { template: copyJson(template) };
  try {
    SCHEMA.conform(holder);
  } catch (error) {
    if (error instanceof TypeMismatch) return template; // a ControllerRevision may hold anything
    throw error;
  }
  SCHEMA.applyDefaults(holder);
  return holder.template;
}
