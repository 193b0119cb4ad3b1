import { createHash } from 'node:crypto';
import { applyDefaults } from '../api/defaults/apply-defaults.ts';
import type { FieldError } from '../api/field-error.ts';
import type { Pod } from '../api/objects.ts';
import { BuiltInSchema } from '../api/schema/built-in-schema.ts';
import { validatePod, validatePodCreate } from '../api/validation/pod.ts';
import { parseYaml } from '../api/yaml.ts';
import { staticPodAnnotations } from './pod-identity.ts';

/** How long a static pod tolerates everything: for ever. */
const TOLERATION = { operator: 'Exists', effect: 'NoExecute' } as const;
const SCHEMA = new BuiltInSchema('io.k8s.api.core.v1.Pod');

/**
 * A file's pod with the name, uid and defaults that a static pod gets, checked as the API server checks others (upstream
 * config/common.go). @throws Error that says what is wrong with the file
 */
export function staticPod(text: string, path: string, nodeName: string): Pod {
  const parsed: unknown = parseYaml(text);
  if (typeof parsed !== 'object' || parsed === null || !('kind' in parsed) || parsed.kind !== 'Pod')
    throw new Error(`"${path}" holds no Pod`);
  SCHEMA.conform(parsed);
  const given = parsed as Pod;
  if (given.spec === undefined || (given.metadata?.name ?? '') === '')
    throw new Error(`"${path}" holds a Pod without a name or spec`);
  const uid =
    given.metadata?.uid ?? createHash('md5').update(`host:${nodeName}file:${path}`).update(text).digest('hex');
  const pod: Pod = {
    ...given,
    metadata: {
      ...given.metadata,
      uid,
      name: `${given.metadata?.name}-${nodeName.toLowerCase()}`,
      namespace: given.metadata?.namespace ?? 'default',
      annotations: { ...given.metadata?.annotations, ...staticPodAnnotations(uid) },
    },
    spec: { ...given.spec, nodeName, tolerations: [...(given.spec.tolerations ?? []), TOLERATION] },
    status: { phase: 'Pending' },
  };
  applyDefaults('Pod', pod);
  const errors = [...validatePod(pod), ...validatePodCreate(pod)];
  if (errors.length > 0) throw new Error(`"${path}" holds a Pod that is not valid: ${errors.map(describe).join(', ')}`);
  return pod;
}

function describe({ field, message }: FieldError): string {
  return `${field}: ${message}`;
}
