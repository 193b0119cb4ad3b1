import type { FieldError } from '../field-error.ts';
import { duplicate, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { Volume, VolumeProjection } from '../objects.ts';
import { compareQuantity, isQuantity } from '../quantity.ts';
import { validateResourceFieldRef, validateVolumeFieldRef } from './env.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';
import { descendingPath } from './security-context.ts';
import { validateDriverName, validateHostPath, validateNfs, validatePlugin } from './volume-plugins.ts';
import { validateClaimSpec } from './persistent-volume-claim.ts';
import { needed } from './checks.ts';
import { validateTemplateMeta } from './object-meta.ts';
import { validateBundleProjection, validateCertificateProjection } from './pod-certificate.ts';

const PULL_POLICIES = ['Always', 'IfNotPresent', 'Never'];
const CERTIFICATE_PATHS = ['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const;
const MODE = 'must be a number between 0 and 0777 (octal), both inclusive';
/** A projected token lives at least ten minutes and at most 2^32 seconds. */
const TOKEN_SECONDS_MIN = 600;
const TOKEN_SECONDS_MAX = 2 ** 32;

/** The volumes of a pod: unique names, one source each. */
export function validateVolumes(volumes: readonly Volume[], path: string): FieldError[] {
  const names = new Set<string>();
  return volumes.flatMap((volume, i) => {
    const at = `${path}[${i}]`;
    const errors = validateSources(volume, at);
    if (!volume.name) errors.push(required(`${at}.name`));
    else errors.push(...dns1123Label(volume.name).map((why) => invalid(`${at}.name`, volume.name, why)));
    if (names.has(volume.name)) errors.push(duplicate(`${at}.name`, volume.name));
    names.add(volume.name);
    return errors;
  });
}

function validateSources(volume: Volume, at: string): FieldError[] {
  const sources = Object.keys(volume).filter((key) => key !== 'name');
  if (sources.length === 0) return [required(at, 'must specify a volume type')];
  const errors: FieldError[] = [];
  for (const [i, source] of sources.entries()) {
    if (i > 0) errors.push(forbiddenField(`${at}.${source}`, 'may not specify more than 1 volume type'));
    else errors.push(...validateSource(volume, source, `${at}.${source}`));
  }
  return errors;
}

function validateSource(volume: Volume, source: string, at: string): FieldError[] {
  const { emptyDir, hostPath, secret, configMap, downwardAPI, projected, persistentVolumeClaim, nfs, csi, image } =
    volume;
  switch (source) {
    case 'emptyDir':
      return isQuantity(emptyDir?.sizeLimit) && compareQuantity(emptyDir.sizeLimit, 0) < 0
        ? [forbiddenField(`${at}.sizeLimit`, 'SizeLimit field must be a valid resource quantity')]
        : [];
    case 'hostPath':
      return validateHostPath(hostPath?.path ?? '', hostPath?.type ?? '', at);
    case 'secret':
      return [...(secret?.secretName ? [] : [required(`${at}.secretName`)]), ...validateFiles(secret ?? {}, at)];
    case 'configMap':
      return [...(configMap?.name ? [] : [required(`${at}.name`)]), ...validateFiles(configMap ?? {}, at)];
    case 'downwardAPI':
      return validateDownward(downwardAPI ?? {}, at);
    case 'projected':
      return validateProjected(projected ?? {}, at);
    case 'persistentVolumeClaim':
      return persistentVolumeClaim?.claimName ? [] : [required(`${at}.claimName`)];
    case 'nfs':
      return validateNfs(nfs ?? {}, at);
    case 'csi':
      return [
        ...validateDriverName(`${at}.driver`, csi?.driver),
        ...(csi?.nodePublishSecretRef === undefined
          ? []
          : needed(`${at}.nodePublishSecretRef.name`, csi.nodePublishSecretRef.name, dns1123Subdomain)),
      ];
    case 'ephemeral':
      return validateClaimTemplate(volume.ephemeral?.volumeClaimTemplate, `${at}.volumeClaimTemplate`);
    case 'image':
      return validatePullPolicy(image?.pullPolicy, `${at}.pullPolicy`);
    default:
      return validatePlugin(volume, source, { at, name: volume.name, isPersistent: false });
  }
}

function validateClaimTemplate(
  template: NonNullable<Volume['ephemeral']>['volumeClaimTemplate'],
  at: string,
): FieldError[] {
  if (template === undefined) return [required(at)];
  return [
    ...validateTemplateMeta(template.metadata, `${at}.metadata`),
    ...validateClaimSpec(template.spec, `${at}.spec`),
  ];
}

/** When an image is pulled, be it a container's or a volume's. */
export function validatePullPolicy(policy: string | undefined, at: string): FieldError[] {
  return PULL_POLICIES.includes(policy ?? 'IfNotPresent') ? [] : [notSupported(at, policy, PULL_POLICIES)];
}

interface Files {
  defaultMode?: number;
  items?: readonly { key?: string; path?: string; mode?: number }[];
}

function validateFiles({ defaultMode, items }: Files, at: string): FieldError[] {
  const errors = validateMode(defaultMode, `${at}.defaultMode`);
  for (const [i, item] of (items ?? []).entries()) {
    const here = `${at}.items[${i}]`;
    if (!item.key) errors.push(required(`${here}.key`));
    if (!item.path) errors.push(required(`${here}.path`));
    errors.push(...validateFilePath(item.path ?? '', `${here}.path`));
    if (item.mode !== undefined && (item.mode < 0 || item.mode > 0o777))
      errors.push(invalid(`${here}.mode`, item.mode, MODE));
  }
  return errors;
}

/** A file inside a volume: relative, never up, never a name that the kubelet's own links have. */
function validateFilePath(path: string, at: string): FieldError[] {
  const errors = descendingPath(path, at);
  if (path.startsWith('..') && !path.startsWith('../')) errors.push(invalid(at, path, "must not start with '..'"));
  return errors;
}

function validateMode(mode: number | undefined, at: string): FieldError[] {
  return mode !== undefined && (mode < 0 || mode > 0o777) ? [invalid(at, mode, MODE)] : [];
}

type Downward = NonNullable<VolumeProjection['downwardAPI']> & { defaultMode?: number };

function validateDownward({ defaultMode, items }: Downward, at: string): FieldError[] {
  const errors = validateMode(defaultMode, `${at}.defaultMode`);
  for (const [i, { path, fieldRef, resourceFieldRef, mode }] of (items ?? []).entries()) {
    const here = `${at}.items[${i}]`;
    if (!path) errors.push(required(`${here}.path`));
    errors.push(...validateFilePath(path ?? '', `${here}.path`));
    if (fieldRef !== undefined) {
      errors.push(...validateVolumeFieldRef(fieldRef, `${here}.fieldRef`));
      if (resourceFieldRef !== undefined)
        errors.push(invalid(here, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously'));
    } else if (resourceFieldRef !== undefined) {
      errors.push(...validateResourceFieldRef(resourceFieldRef, true, `${here}.resourceFieldRef`));
    } else {
      errors.push(required(`${here}.fieldRef`, 'one of fieldRef and resourceFieldRef is required'));
    }
    errors.push(...validateMode(mode, `${here}.mode`));
  }
  return errors;
}

function validateProjected(projected: NonNullable<Volume['projected']>, at: string): FieldError[] {
  const errors = validateMode(projected.defaultMode, `${at}.defaultMode`);
  const paths = new Set<string>();
  for (const [i, source] of (projected.sources ?? []).entries()) {
    const here = `${at}.sources[${i}]`;
    const kinds = Object.keys(source);
    for (const extra of kinds.slice(1))
      errors.push(forbiddenField(`${here}.${extra}`, 'may not specify more than 1 volume type'));
    errors.push(...validateProjection(source, here));
    for (const [file, named] of filesOf(source)) {
      if (paths.has(file)) errors.push(invalid(at, named, 'conflicting duplicate paths'));
      paths.add(file);
    }
  }
  return errors;
}

function validateProjection(source: VolumeProjection, at: string): FieldError[] {
  const { secret, configMap, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } = source;
  const errors: FieldError[] = [];
  if (secret !== undefined) {
    if (!secret.name) errors.push(required(`${at}.secret.name`));
    errors.push(...validateFiles(secret, `${at}.secret`));
  }
  if (configMap !== undefined) {
    if (!configMap.name) errors.push(required(`${at}.configMap.name`));
    errors.push(...validateFiles(configMap, `${at}.configMap`));
  }
  if (downwardAPI !== undefined) errors.push(...validateDownward(downwardAPI, `${at}.downwardAPI`));
  if (serviceAccountToken !== undefined) {
    const { expirationSeconds, path } = serviceAccountToken;
    const here = `${at}.serviceAccountToken`;
    errors.push(...validateTokenSeconds(expirationSeconds, here));
    if (!path) errors.push(required(`${here}.path`));
    else errors.push(...validateFilePath(path, `${here}.path`));
  }
  if (clusterTrustBundle !== undefined) {
    const here = `${at}.clusterTrustBundle`;
    errors.push(
      ...validateBundleProjection(clusterTrustBundle, here),
      ...needed(`${here}.path`, clusterTrustBundle.path),
    );
    errors.push(...validateFilePath(clusterTrustBundle.path, `${here}.path`));
  }
  if (podCertificate !== undefined) {
    const here = `${at}.podCertificate`;
    errors.push(...validateCertificateProjection(podCertificate, here));
    for (const field of CERTIFICATE_PATHS)
      errors.push(...validateFilePath(podCertificate[field] ?? '', `${here}.${field}`));
  }
  return errors;
}

/** How long a token for a pod is to live. @param at path of the struct that has `expirationSeconds` */
export function validateTokenSeconds(seconds: number | undefined, at: string): FieldError[] {
  if (seconds === undefined || (seconds >= TOKEN_SECONDS_MIN && seconds <= TOKEN_SECONDS_MAX)) return [];
  const bound = seconds < TOKEN_SECONDS_MIN ? 'less than 10 minutes' : 'larger than 2^32 seconds';
  return [invalid(`${at}.expirationSeconds`, seconds, `may not specify a duration ${bound}`)];
}

/** Paths that a source writes, each with what upstream says of a double one: the source's name, or the path. */
function filesOf({
  secret,
  configMap,
  downwardAPI,
  clusterTrustBundle,
  podCertificate,
}: VolumeProjection): [string, string][] {
  const named = [secret, configMap].flatMap((source) =>
    (source?.items ?? []).map(({ path }): [string, string] => [path, source?.name ?? '']),
  );
  const plain = [
    ...(downwardAPI?.items ?? []).map(({ path }) => path),
    clusterTrustBundle?.path ?? '',
    ...CERTIFICATE_PATHS.map((field) => podCertificate?.[field] ?? ''),
  ];
  return [...named, ...plain.map((path): [string, string] => [path, path])].filter(([path]) => path !== '');
}
