import { invalid, notSupported, required, type FieldError } from '../field-error.ts';
import type { PersistentVolume, Volume } from '../objects.ts';
import { allNeeded, between, needed, notLonger, oneOf, wellFormed, when } from './checks.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';
import { descendingPath } from './security-context.ts';

/** Volumes that a pod names itself or by a PersistentVolume (pkg/apis/core/validation). */

type PersistentSpec = NonNullable<PersistentVolume['spec']>;
/** The sources of a PersistentVolume are those of a pod, with a namespace in their references. */
type Sources = Omit<PersistentSpec, 'csi'> & Pick<Volume, 'gitRepo'>;
type Secret = { readonly name?: string; readonly namespace?: string } | undefined;

/** Where a source stands. */
export interface SourcePlace {
  readonly at: string;
  /** The name of the pod's volume or of the PersistentVolume. */
  readonly name: string;
  readonly isPersistent: boolean;
}

type Rules = { readonly [K in keyof Sources]?: (source: NonNullable<Sources[K]>, place: SourcePlace) => FieldError[] };

const RULES: Rules = {
  awsElasticBlockStore: (disk, { at }) => [...allNeeded(at, disk, 'volumeID'), ...partition(disk.partition, at)],
  azureDisk: validateAzureDisk,
  azureFile: (share, { at }) => [
    ...allNeeded(at, share, 'secretName', 'shareName'),
    ...when(share.secretNamespace === '', () => required(`${at}.secretNamespace`)),
  ],
  cephfs: ({ monitors }, { at }) => when(!monitors?.length, () => required(`${at}.monitors`)),
  cinder: (disk, place) => [...allNeeded(place.at, disk, 'volumeID'), ...secretRef(disk.secretRef, place)],
  fc: validateFibreChannel,
  flexVolume: ({ driver, options = {} }, { at }) => [
    ...needed(`${at}.driver`, driver),
    ...Object.keys(options)
      .filter((key) => /(?:^|\.)(?:kubernetes|k8s)\.io$/i.test(key.split('/')[0] ?? ''))
      .map((key) => invalid(`${at}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved')),
  ],
  flocker: ({ datasetName = '', datasetUUID = '' }, { at }) => [
    ...when(datasetName + datasetUUID === '', () => required(at, 'one of datasetName and datasetUUID is required')),
    ...when(datasetName !== '' && datasetUUID !== '', () =>
      invalid(at, 'resource', 'datasetName and datasetUUID can not be specified simultaneously'),
    ),
    ...when(datasetName.includes('/'), () => invalid(`${at}.datasetName`, datasetName, "must not contain '/'")),
  ],
  gcePersistentDisk: (disk, { at }) => [...allNeeded(at, disk, 'pdName'), ...partition(disk.partition, at)],
  gitRepo: ({ repository, directory = '' }, { at }) => [
    ...needed(`${at}.repository`, repository),
    ...descendingPath(directory, `${at}.directory`),
  ],
  glusterfs: (share, { at }) => [
    ...allNeeded(at, share, 'endpoints', 'path'),
    ...wellFormed(`${at}.endpointsNamespace`, share.endpointsNamespace, dns1123Label),
  ],
  iscsi: validateIscsi,
  photonPersistentDisk: (disk, { at }) => allNeeded(at, disk, 'pdID'),
  portworxVolume: (disk, { at }) => allNeeded(at, disk, 'volumeID'),
  quobyte: ({ registry, tenant = '', volume }, { at }) => [
    ...needed(`${at}.registry`, registry, hostsWithPorts),
    ...when(tenant.length > 64, () =>
      required(`${at}.tenant`, 'must be a UUID and may not exceed a length of 64 characters'),
    ),
    ...needed(`${at}.volume`, volume),
  ],
  rbd: ({ monitors, image }, { at }) => [
    ...when(!monitors?.length, () => required(`${at}.monitors`)),
    ...needed(`${at}.image`, image),
  ],
  scaleIO: (disk, { at }) => allNeeded(at, disk, 'gateway', 'system', 'volumeName'),
  storageos: (disk, place) => [
    ...needed(`${place.at}.volumeName`, disk.volumeName, dns1123Label),
    ...wellFormed(`${place.at}.volumeNamespace`, disk.volumeNamespace, dns1123Label),
    ...secretRef(disk.secretRef, place),
  ],
  vsphereVolume: (disk, { at }) => allNeeded(at, disk, 'volumePath'),
};

/** The source in the field `plugin` of a volume; nothing for a plugin that has its rules elsewhere. */
export function validatePlugin(volume: Volume | PersistentSpec, plugin: string, place: SourcePlace): FieldError[] {
  const rule = (RULES as Record<string, (source: unknown, place: SourcePlace) => FieldError[]>)[plugin];
  return rule?.((volume as Record<string, unknown>)[plugin], place) ?? [];
}

/** The name of a CSI driver, or of a driver of devices: a DNS subdomain in any case. */
export function validateDriverName(at: string, name: string | undefined): FieldError[] {
  return [...needed(at, name, (text) => dns1123Subdomain(text.toLowerCase())), ...notLonger(at, name, 63)];
}

function partition(number: number | undefined, at: string): FieldError[] {
  const isOutside = number !== undefined && (number < 0 || number > 255);
  return when(isOutside, () => invalid(`${at}.partition`, number, 'must be between 1 and 255, inclusive'));
}

function secretRef(secret: Secret, { at, isPersistent }: SourcePlace): FieldError[] {
  return allNeeded(`${at}.secretRef`, secret, 'name', ...(isPersistent ? (['namespace'] as const) : []));
}

function hostsWithPorts(list: string): string[] {
  const isRight = list.split(',').every((pair) => /^(?:\[[^[\]]*\]|[^:[\]]*):[^:[\]]*$/.test(pair));
  return isRight ? [] : ['must be a host:port pair or multiple pairs separated by commas'];
}

const ISCSI_NAME = /^(?:iqn\.\d{4}-\d\d\.[a-zA-Z\d.-]+:[^,;*&$|\s]+|eui.[a-zA-Z\d]{16}|naa.[a-zA-Z\d]{32})$/;

function iscsiName(name: string): string[] {
  if (ISCSI_NAME.test(name)) return [];
  return [
    /^(?:iqn|eui|naa)/.test(name) ? 'must be valid format' : 'must be valid format starting with iqn, eui, or naa',
  ];
}

function validateIscsi(disk: NonNullable<Sources['iscsi']>, { at, name, isPersistent }: SourcePlace): FieldError[] {
  const { targetPortal, iqn, lun, initiatorName, secretRef: secret } = disk;
  const needsSecret = disk.chapAuthDiscovery === true || disk.chapAuthSession === true;
  const why =
    'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.';
  return [
    ...needed(`${at}.targetPortal`, targetPortal),
    ...when(initiatorName !== undefined && `${name}:${targetPortal}`.length > 64, () =>
      invalid(`${at}.targetportal`, targetPortal, why),
    ),
    ...needed(`${at}.iqn`, iqn, iscsiName),
    ...between(`${at}.lun`, lun, 0, 255),
    ...when(needsSecret && secret === undefined, () => required(`${at}.secretRef`)),
    ...(isPersistent ? allNeeded(`${at}.secretRef`, secret, 'name') : []),
    ...wellFormed(`${at}.initiatorname`, initiatorName, iscsiName),
  ];
}

function validateFibreChannel(
  { targetWWNs, wwids, lun }: NonNullable<Sources['fc']>,
  { at }: SourcePlace,
): FieldError[] {
  if (targetWWNs === undefined)
    return when(wwids === undefined, () =>
      required(`${at}.targetWWNs`, 'must specify either targetWWNs or wwids, but not both'),
    );
  return [
    ...when(wwids !== undefined, () =>
      invalid(`${at}.targetWWNs`, targetWWNs, 'targetWWNs and wwids can not be specified simultaneously'),
    ),
    ...when(lun === undefined, () => required(`${at}.lun`, 'lun is required if targetWWNs is specified')),
    ...between(`${at}.lun`, lun, 0, 255),
  ];
}

function validateAzureDisk(disk: NonNullable<Sources['azureDisk']>, { at }: SourcePlace): FieldError[] {
  const { cachingMode, kind, diskURI } = disk;
  const [start, form] =
    kind === 'Managed'
      ? ['/subscriptions/', '{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}']
      : ['https://', '{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd'];
  return [
    ...allNeeded(at, disk, 'diskName', 'diskURI'),
    ...oneOf(`${at}.cachingMode`, cachingMode, ['None', 'ReadOnly', 'ReadWrite']),
    ...oneOf(`${at}.kind`, kind, ['Dedicated', 'Managed', 'Shared']),
    ...when(!diskURI.startsWith(start), () => notSupported(`${at}.diskURI`, diskURI, [start + form])),
  ];
}

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
];

/** A share on a file server. */
export function validateNfs({ server, path }: { server?: string; path?: string }, at: string): FieldError[] {
  const errors = server ? [] : [required(`${at}.server`)];
  if (!path) return [...errors, required(`${at}.path`)];
  return path.startsWith('/') ? errors : [...errors, invalid(`${at}.path`, path, 'must be an absolute path')];
}

/** A path of the node itself, and what must be there. */
export function validateHostPath(path: string, type: string, at: string): FieldError[] {
  if (path === '') return [required(`${at}.path`)];
  const errors = path.split('/').includes('..') ? [invalid(`${at}.path`, path, "must not contain '..'")] : [];
  if (!HOST_PATH_TYPES.includes(type)) errors.push(notSupported(`${at}.type`, type, HOST_PATH_TYPES));
  return errors;
}
