import { forbiddenField, invalid, valueNotFound, type FieldError } from '../field-error.ts';
import type { Container, PodSpec } from '../objects.ts';
import { containersNeed } from '../pod-requests.ts';
import { compareQuantity } from '../quantity.ts';
import { each, needed, unique, wellFormed, when } from './checks.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';

/** The errors of each container of a pod, of whatever sort. */
export function eachContainer(
  spec: PodSpec,
  path: string,
  validate: (container: Container, at: string) => readonly FieldError[],
): FieldError[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((field) =>
    each<Container>(`${path}.${field}`, spec[field], validate),
  );
}

/** The rules that tie a pod's containers to other fields of its spec. */
export function validateReferences(spec: PodSpec, path: string): FieldError[] {
  const claims = new Set(spec.resourceClaims?.map(({ name }) => name));
  const volumes = new Map(spec.volumes?.map((volume) => [volume.name, volume]));
  const inContainers = eachContainer(spec, path, (container, at) => [
    ...each(`${at}.resources.claims`, container.resources?.claims, ({ name }, here) =>
      when(name !== '' && !claims.has(name), () => valueNotFound(here, name)),
    ),
    ...each(`${at}.env`, container.env, ({ valueFrom }, here) => {
      const name = valueFrom?.fileKeyRef?.volumeName;
      const field = `${here}.valueFrom.fileKeyRef.volumeName`;
      if (name === undefined || volumes.get(name)?.emptyDir !== undefined) return [];
      return [
        volumes.has(name)
          ? invalid(field, name, 'referenced volume must be of type emptyDir')
          : valueNotFound(field, name),
      ];
    }),
    ...when(container.securityContext?.procMount === 'Unmasked' && spec.hostUsers !== false, () =>
      invalid(`${at}.securityContext.procMount`, 'Unmasked', '`hostUsers` must be false to use `Unmasked`'),
    ),
    ...when(container.volumeDevices !== undefined && spec.hostUsers === false, () =>
      forbiddenField(`${at}.volumeDevices`, 'when `hostUsers` is false'),
    ),
    ...validateSleeps(container, spec.terminationGracePeriodSeconds ?? Infinity, at),
  ]);
  return [...validateClaims(spec, `${path}.resourceClaims`), ...inContainers, ...validateWhole(spec, path)];
}

function validateSleeps({ lifecycle }: Container, graceSeconds: number, at: string): FieldError[] {
  const why = `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`;
  return (['postStart', 'preStop'] as const).flatMap((hook) => {
    const seconds = lifecycle?.[hook]?.sleep?.seconds ?? 0;
    return when(seconds > graceSeconds, () => invalid(`${at}.lifecycle.${hook}.sleep`, seconds, why));
  });
}

function validateClaims({ resourceClaims = [] }: PodSpec, path: string): FieldError[] {
  return [
    ...each(path, resourceClaims, (claim, at) => {
      const { name, resourceClaimName: own, resourceClaimTemplateName: template } = claim;
      return [
        ...needed(`${at}.name`, name, dns1123Label),
        ...when(own !== undefined && template !== undefined, () =>
          invalid(at, claim, 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified'),
        ),
        ...when(own === undefined && template === undefined, () =>
          invalid(at, claim, 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`'),
        ),
        ...wellFormed(`${at}.resourceClaimName`, own, dns1123Subdomain),
        ...wellFormed(`${at}.resourceClaimTemplateName`, template, dns1123Subdomain),
      ];
    }),
    ...unique(
      path,
      resourceClaims.map(({ name }) => name),
      '.name',
    ),
  ];
}

/** The resources of the pod as a whole hold those of its containers (validatePodResourceConsistency). */
function validateWhole(spec: PodSpec, path: string): FieldError[] {
  if (spec.resources === undefined) return [];
  const { requests = {}, limits = {}, claims } = spec.resources;
  const at = `${path}.resources`;
  return [
    ...when(claims !== undefined, () =>
      forbiddenField(`${at}.claims`, 'claims may not be set for Resources at pod-level'),
    ),
    ...Object.entries(containersNeed(spec)).flatMap(([name, sum]) =>
      when(compareQuantity(sum, requests[name] ?? sum) > 0, () =>
        invalid(
          `${at}.requests[${name}]`,
          requests[name],
          `must be greater than or equal to aggregate container requests of ${sum}`,
        ),
      ),
    ),
    ...each(`${at}.containers`, spec.containers, ({ resources }, here) =>
      Object.entries(resources?.limits ?? {}).flatMap(([name, limit]) =>
        when(compareQuantity(limit, limits[name] ?? limit) > 0, () =>
          invalid(`${here}[${name}].limits`, limit, `must be less than or equal to pod limits of ${limits[name]}`),
        ),
      ),
    ),
  ];
}
