import { chmod, rm } from 'node:fs/promises';
import { GrpcChannel } from '../wire/grpc/grpc-channel.ts';
import { grpcMethod } from '../wire/grpc/grpc-method.ts';
import { GrpcServer } from '../wire/grpc/grpc-server.ts';
import { serveUnary } from '../wire/grpc/grpc-service.ts';
import { field, map, message, repeated } from '../protobuf/protobuf.ts';

/** What a device plugin wants to be asked beyond the least. */
interface PluginOptions {
  readonly preStartRequired: boolean;
  readonly getPreferredAllocationAvailable: boolean;
}

/** How a device plugin makes itself known. */
export interface PluginRegistration {
  /** The API's version: `v1beta1`. */
  readonly version: string;
  /** Its socket's name, beside the kubelet's. */
  readonly endpoint: string;
  /** `squat.ai/serial` */
  readonly resourceName: string;
  readonly options: PluginOptions | undefined;
}

/** One device; `health` is `Healthy` or anything else. */
export interface Device {
  readonly id: string;
  readonly health: string;
}

/** What a container gets with its devices. */
export interface DeviceGrant {
  readonly envs: Readonly<Record<string, string>>;
  readonly mounts: readonly { readonly containerPath: string; readonly hostPath: string; readonly readOnly: boolean }[];
  readonly devices: readonly {
    readonly containerPath: string;
    readonly hostPath: string;
    readonly permissions: string;
  }[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly { readonly name: string }[];
}

interface Empty {}
interface Ids {
  readonly ids: readonly string[];
}
interface DeviceList {
  readonly devices: readonly Device[];
}
interface PreferenceRequest {
  readonly available: readonly string[];
  readonly mustInclude: readonly string[];
  readonly size: number;
}

/** Requests and answers are for several containers; we always ask for one. */
interface ForContainers<T> {
  readonly containers: readonly T[];
}

const empty = message<Empty>('Empty', {});
const pluginOptions = message<PluginOptions>('DevicePluginOptions', {
  preStartRequired: field(1, 'bool'),
  getPreferredAllocationAvailable: field(2, 'bool'),
});
const registration = message<PluginRegistration>('RegisterRequest', {
  version: field(1, 'string'),
  endpoint: field(2, 'string'),
  resourceName: field(3, 'string'),
  options: field(4, pluginOptions),
});
const device = message<Device>('Device', { id: field(1, 'string'), health: field(2, 'string') });
const deviceList = message<DeviceList>('ListAndWatchResponse', { devices: repeated(1, device) });
const ids = message<Ids>('DeviceIds', { ids: repeated(1, 'string') });
const preferenceRequest = message<PreferenceRequest>('ContainerPreferredAllocationRequest', {
  available: repeated(1, 'string'),
  mustInclude: repeated(2, 'string'),
  size: field(3, 'int32'),
});
const grantedMount = message<DeviceGrant['mounts'][number]>('Mount', {
  containerPath: field(1, 'string'),
  hostPath: field(2, 'string'),
  readOnly: field(3, 'bool'),
});
const grantedDevice = message<DeviceGrant['devices'][number]>('DeviceSpec', {
  containerPath: field(1, 'string'),
  hostPath: field(2, 'string'),
  permissions: field(3, 'string'),
});
const cdiDevice = message<DeviceGrant['cdiDevices'][number]>('CDIDevice', { name: field(1, 'string') });
/** The wire form of `DeviceGrant`. */
const deviceGrant = message<DeviceGrant>('ContainerAllocateResponse', {
  envs: map(1, 'string', 'string'),
  mounts: repeated(2, grantedMount),
  devices: repeated(3, grantedDevice),
  annotations: map(4, 'string', 'string'),
  cdiDevices: repeated(5, cdiDevice),
});
const idsOfContainers = message<ForContainers<Ids>>('AllocateRequest', { containers: repeated(1, ids) });
const grants = message<ForContainers<DeviceGrant>>('AllocateResponse', { containers: repeated(1, deviceGrant) });
const preferenceRequests = message<ForContainers<PreferenceRequest>>('PreferredAllocationRequest', {
  containers: repeated(1, preferenceRequest),
});

/** The services v1beta1.Registration, the kubelet's, and v1beta1.DevicePlugin (kubelet/pkg/apis/deviceplugin). */
export const DEVICE_PLUGIN = {
  register: grpcMethod('/v1beta1.Registration/Register', registration, empty),
  listAndWatch: grpcMethod('/v1beta1.DevicePlugin/ListAndWatch', empty, deviceList),
  prefer: grpcMethod('/v1beta1.DevicePlugin/GetPreferredAllocation', preferenceRequests, idsOfContainers),
  allocate: grpcMethod('/v1beta1.DevicePlugin/Allocate', idsOfContainers, grants),
  preStart: grpcMethod('/v1beta1.DevicePlugin/PreStartContainer', ids, empty),
};

/** One device plugin. Calls end with a GrpcError when it fails. */
export interface DevicePlugin {
  /** Hands over the devices, and again when they change; settles when the plugin is gone. */
  follow(onDevices: (devices: readonly Device[]) => void, signal: AbortSignal): Promise<void>;
  /** Which of the devices fit together best; may be fewer. */
  prefer(available: readonly string[], size: number, signal: AbortSignal): Promise<readonly string[]>;
  allocate(ids: readonly string[], signal: AbortSignal): Promise<DeviceGrant>;
  preStart(ids: readonly string[], signal: AbortSignal): Promise<void>;
  close(): void;
}

const CONNECT_MS = 10_000;
const CALL_MS = 30_000;

/** The plugin that serves on a unix socket. */
export function connectDevicePlugin(socket: string): DevicePlugin {
  const channel = new GrpcChannel({ url: `unix://${socket}`, connectTimeoutMs: CONNECT_MS });
  return {
    async follow(onDevices, signal) {
      for await (const { devices } of channel.serverStream(DEVICE_PLUGIN.listAndWatch, {}, { signal }))
        onDevices(devices);
    },
    async prefer(available, size, signal) {
      const containers = [{ available, mustInclude: [], size }];
      const answer = await channel.unary(DEVICE_PLUGIN.prefer, { containers }, { signal, timeoutMs: CALL_MS });
      return answer.containers[0]?.ids ?? [];
    },
    async allocate(wanted, signal) {
      const containers = [{ ids: wanted }];
      const answer = await channel.unary(DEVICE_PLUGIN.allocate, { containers }, { signal, timeoutMs: CALL_MS });
      const [grant] = answer.containers;
      if (grant === undefined) throw new Error('no containers return in allocation response');
      return grant;
    },
    async preStart(wanted, signal) {
      await channel.unary(DEVICE_PLUGIN.preStart, { ids: wanted }, { signal, timeoutMs: CALL_MS });
    },
    close: () => channel.close(),
  };
}

/** Takes registrations on a unix socket until closed. @param register may throw what the plugin is told */
export async function serveRegistrations(
  socket: string,
  register: (request: PluginRegistration) => void,
): Promise<{ close(): Promise<void> }> {
  const method = serveUnary(DEVICE_PLUGIN.register, (request) => {
    register(request);
    return {};
  });
  const server = new GrpcServer({ methods: [method] });
  await rm(socket, { force: true });
  await server.listen({ path: socket });
  await chmod(socket, 0o600);
  return { close: async () => server.close(0) };
}
