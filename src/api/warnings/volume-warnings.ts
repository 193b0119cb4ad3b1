import type { PersistentVolumeClaim, Volume, VolumeProjection } from '../objects.ts';
import { canonicalQuantity, parseNano } from '../quantity.ts';
import { withEarlier } from './pairs.ts';

/** Plugins that are gone, by the field of a volume that asks for them. */
const GONE_PLUGINS: Readonly<Record<string, string>> = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
};

const NANO = 1_000_000_000n;

interface Mapping {
  readonly path: string;
  /** Which source of a projected volume it is from. */
  readonly source: string;
}

/** Warnings of a pod's volumes: plugins that are gone, and files that would lie on each other. */
export function volumeWarnings(volumes: readonly Volume[], path: string): string[] {
  const plugins = volumes.flatMap((volume, i) => [
    ...pluginWarnings(volume, `${path}[${i}]`),
    ...claimWarnings(volume.ephemeral?.volumeClaimTemplate?.spec, `${path}[${i}].ephemeral.volumeClaimTemplate.spec`),
  ]);
  return [...plugins, ...volumes.flatMap(overlapWarnings)];
}

/** Warnings of the plugin that a volume, or a PersistentVolume's spec, names. */
export function pluginWarnings(volume: object, path: string): string[] {
  return Object.entries(GONE_PLUGINS).flatMap(([field, why]) =>
    field in volume ? [`${path}.${field === 'storageos' ? 'storageOS' : field}: ${why}`] : [],
  );
}

/** Warnings of what a PersistentVolumeClaim's spec asks for. */
export function claimWarnings(spec: PersistentVolumeClaim['spec'], path: string): string[] {
  return (['requests', 'limits'] as const).flatMap((field) =>
    fractionWarning(spec?.resources?.[field]?.['storage'], `${path}.resources.${field}[storage]`),
  );
}

/** Memory and storage come in whole bytes. */
export function fractionWarning(value: string | number | undefined, path: string): string[] {
  if (value === undefined || parseNano(value) % NANO === 0n) return [];
  return [`${path}: fractional byte value "${canonicalQuantity(value)}" is invalid, must be an integer`];
}

function overlapWarnings(volume: Volume): string[] {
  const { name, configMap, secret, downwardAPI, projected } = volume;
  const say = (from: string, mappings: readonly Mapping[]): string[] =>
    overlaps(mappings).map((text) => `volume "${name}" (${from}): overlapping paths: ${text}`);
  const own = [
    ...say(`ConfigMap "${configMap?.name ?? ''}"`, mappingsOf(configMap?.items)),
    ...say(`Secret "${secret?.secretName ?? ''}"`, mappingsOf(secret?.items)),
    ...say('DownwardAPI', mappingsOf(downwardAPI?.items)),
  ];
  const sources = projected?.sources ?? [];
  const empty = sources.filter((source) => Object.keys(source).length === 0);
  return [
    ...own,
    ...empty.map(() => `volume "${name}" (Projected) has no sources provided`),
    ...say('Projected', sources.flatMap(projectedMappings)),
  ];
}

function projectedMappings(source: VolumeProjection): Mapping[] {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle } = source;
  if (configMap?.items !== undefined) return mappingsOf(configMap.items, `ConfigMap "${configMap.name ?? ''}"`);
  if (secret?.items !== undefined) return mappingsOf(secret.items, `Secret "${secret.name ?? ''}"`);
  if (downwardAPI?.items !== undefined) return mappingsOf(downwardAPI.items, 'DownwardAPI');
  if (serviceAccountToken !== undefined) return mappingsOf([serviceAccountToken], 'ServiceAccountToken');
  if (clusterTrustBundle === undefined) return [];
  const { name, signerName = '' } = clusterTrustBundle;
  return mappingsOf([clusterTrustBundle], `ClusterTrustBundle "${name ?? signerName}"`);
}

function mappingsOf(items: readonly { readonly path: string }[] = [], source = ''): Mapping[] {
  return items.map(({ path }) => ({ path: path.replace(/\/+$/, ''), source }));
}

/** Each pair of files of which one is the other, or would have to be a folder. */
function overlaps(mappings: readonly Mapping[]): string[] {
  return withEarlier(mappings, (mapping, earlier) =>
    earlier
      .filter((before) => isWithin(before.path, mapping.path) || isWithin(mapping.path, before.path))
      .map((before) => `${described(mapping)} with ${described(before)}`),
  );
}

function isWithin(path: string, folder: string): boolean {
  return path !== '' && folder !== '' && `${path}/`.startsWith(`${folder}/`);
}

function described({ path, source }: Mapping): string {
  return source === '' ? `"${path}"` : `"${path}" (${source})`;
}
