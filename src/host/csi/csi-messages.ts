import { field, map, message, optional, repeated } from '../../protobuf/protobuf.ts';

/** Messages of the Container Storage Interface's node service (csi.proto, v1) and of plugin registration: only the fields we use. */

type Texts = Record<string, string>;

export const empty = message<object>('Empty', {});

/** What a plugin says of itself on its registration socket. */
export interface PluginInfo {
  /** `CSIPlugin` or `DevicePlugin`. */
  type: string;
  name: string;
  /** Socket on which it serves; its registration socket when empty. */
  endpoint: string;
  supportedVersions: string[];
}

export const pluginInfo = message<PluginInfo>('PluginInfo', {
  type: field(1, 'string'),
  name: field(2, 'string'),
  endpoint: field(3, 'string'),
  supportedVersions: repeated(4, 'string'),
});

export const registrationStatus = message<{ pluginRegistered: boolean; error: string }>('RegistrationStatus', {
  pluginRegistered: field(1, 'bool'),
  error: field(2, 'string'),
});

const topology = message<{ segments: Texts }>('Topology', { segments: map(1, 'string', 'string') });

export interface NodeInfoAnswer {
  nodeId: string;
  maxVolumesPerNode: number;
  accessibleTopology: { segments: Texts } | undefined;
}

export const nodeGetInfoResponse = message<NodeInfoAnswer>('NodeGetInfoResponse', {
  nodeId: field(1, 'string'),
  maxVolumesPerNode: field(2, 'int64'),
  accessibleTopology: field(3, topology),
});

const rpc = message<{ type: number }>('NodeServiceCapability.RPC', { type: field(1, 'int32') });
const capability = message<{ rpc: { type: number } | undefined }>('NodeServiceCapability', { rpc: optional(1, rpc) });

export const nodeGetCapabilitiesResponse = message<{ capabilities: { rpc: { type: number } | undefined }[] }>(
  'NodeGetCapabilitiesResponse',
  { capabilities: repeated(1, capability) },
);

interface MountVolume {
  fsType: string;
  mountFlags: string[];
  volumeMountGroup: string;
}

const mountVolume = message<MountVolume>('VolumeCapability.MountVolume', {
  fsType: field(1, 'string'),
  mountFlags: repeated(2, 'string'),
  volumeMountGroup: field(3, 'string'),
});

const accessMode = message<{ mode: number }>('VolumeCapability.AccessMode', { mode: field(1, 'int32') });

/** How a volume is to be had: as a file system or as a block device, by whom. */
export interface VolumeCapability {
  block: object | undefined;
  mount: MountVolume | undefined;
  accessMode: { mode: number } | undefined;
}

const volumeCapability = message<VolumeCapability>('VolumeCapability', {
  block: optional(1, empty),
  mount: optional(2, mountVolume),
  accessMode: field(3, accessMode),
});

export interface StageRequest {
  volumeId: string;
  publishContext: Texts;
  stagingTargetPath: string;
  volumeCapability: VolumeCapability | undefined;
  secrets: Texts;
  volumeContext: Texts;
}

export const nodeStageVolumeRequest = message<StageRequest>('NodeStageVolumeRequest', {
  volumeId: field(1, 'string'),
  publishContext: map(2, 'string', 'string'),
  stagingTargetPath: field(3, 'string'),
  volumeCapability: field(4, volumeCapability),
  secrets: map(5, 'string', 'string'),
  volumeContext: map(6, 'string', 'string'),
});

export const nodeUnstageVolumeRequest = message<{ volumeId: string; stagingTargetPath: string }>(
  'NodeUnstageVolumeRequest',
  { volumeId: field(1, 'string'), stagingTargetPath: field(2, 'string') },
);

export interface PublishRequest extends StageRequest {
  targetPath: string;
  readonly: boolean;
}

export const nodePublishVolumeRequest = message<PublishRequest>('NodePublishVolumeRequest', {
  volumeId: field(1, 'string'),
  publishContext: map(2, 'string', 'string'),
  stagingTargetPath: field(3, 'string'),
  targetPath: field(4, 'string'),
  volumeCapability: field(5, volumeCapability),
  readonly: field(6, 'bool'),
  secrets: map(7, 'string', 'string'),
  volumeContext: map(8, 'string', 'string'),
});

export const nodeUnpublishVolumeRequest = message<{ volumeId: string; targetPath: string }>(
  'NodeUnpublishVolumeRequest',
  { volumeId: field(1, 'string'), targetPath: field(2, 'string') },
);

const capacityRange = message<{ requiredBytes: number }>('CapacityRange', { requiredBytes: field(1, 'int64') });

export interface ExpandRequest {
  volumeId: string;
  volumePath: string;
  capacityRange: { requiredBytes: number } | undefined;
  stagingTargetPath: string;
  volumeCapability: VolumeCapability | undefined;
  secrets: Texts;
}

export const nodeExpandVolumeRequest = message<ExpandRequest>('NodeExpandVolumeRequest', {
  volumeId: field(1, 'string'),
  volumePath: field(2, 'string'),
  capacityRange: field(3, capacityRange),
  stagingTargetPath: field(4, 'string'),
  volumeCapability: field(5, volumeCapability),
  secrets: map(6, 'string', 'string'),
});

export const nodeExpandVolumeResponse = message<{ capacityBytes: number }>('NodeExpandVolumeResponse', {
  capacityBytes: field(1, 'int64'),
});
