import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as wire from '../../src/host/csi/csi-messages.ts';
import { type GrpcCode, GrpcError } from '../../src/wire/grpc/grpc-error.ts';
import { GrpcServer } from '../../src/wire/grpc/grpc-server.ts';
import { grpcMethod } from '../../src/wire/grpc/grpc-method.ts';
import { serveUnary } from '../../src/wire/grpc/grpc-service.ts';
import type { MessageType } from '../../src/protobuf/protobuf.ts';
import { bindMount, mountsBelow, unmountBelow } from '../../src/host/mount.ts';

/** A storage driver whose volumes are folders, as csi-driver-host-path's are. */
export interface FakeCsiDriver {
  /** What was asked of it, in order: `stage vol-1`. */
  readonly calls: readonly string[];
  readonly published: readonly wire.PublishRequest[];
  /** What kubelets said of its registration. */
  readonly registrations: readonly { pluginRegistered: boolean; error: string }[];
  /** What a test may change while it runs. */
  readonly settings: { volumesMax: number; expandFailure?: GrpcCode; beforePublish?: () => Promise<unknown> };
  close(): Promise<void>;
}

interface DriverOptions {
  readonly name: string;
  /** The kubelet's: the driver's socket goes into `plugins_registry`. */
  readonly rootDir: string;
  /** Holds a folder for each volume. */
  readonly data: string;
  /** As in csi.proto, NodeServiceCapability. */
  readonly capabilities?: readonly number[];
}

export async function startCsiDriver({
  name,
  rootDir,
  data,
  capabilities = [1],
}: DriverOptions): Promise<FakeCsiDriver> {
  const calls: string[] = [];
  const published: wire.PublishRequest[] = [];
  const registrations: { pluginRegistered: boolean; error: string }[] = [];
  const node = <Req, Res>(method: string, request: MessageType<Req>, response: MessageType<Res>) =>
    grpcMethod(`/csi.v1.Node/${method}`, request, response);
  const registration = <Req, Res>(method: string, request: MessageType<Req>, response: MessageType<Res>) =>
    grpcMethod(`/pluginregistration.Registration/${method}`, request, response);
  const settings: FakeCsiDriver['settings'] = { volumesMax: 7 };
  const { empty } = wire;
  const server = new GrpcServer({
    methods: [
      serveUnary(registration('GetInfo', empty, wire.pluginInfo), () => ({
        type: 'CSIPlugin',
        name,
        supportedVersions: ['1.0.0'],
      })),
      serveUnary(registration('NotifyRegistrationStatus', wire.registrationStatus, empty), (status) => {
        registrations.push(status);
        return {};
      }),
      serveUnary(node('NodeGetInfo', empty, wire.nodeGetInfoResponse), () => ({
        nodeId: 'board-1',
        maxVolumesPerNode: settings.volumesMax,
        accessibleTopology: { segments: { [`topology.${name}/node`]: 'board-1' } },
      })),
      serveUnary(node('NodeGetCapabilities', empty, wire.nodeGetCapabilitiesResponse), () => ({
        capabilities: capabilities.map((type) => ({ rpc: { type } })),
      })),
      serveUnary(node('NodeStageVolume', wire.nodeStageVolumeRequest, empty), async (request) => {
        calls.push(`stage ${request.volumeId}`);
        await show(join(data, request.volumeId), request.stagingTargetPath);
        return {};
      }),
      serveUnary(node('NodeUnstageVolume', wire.nodeUnstageVolumeRequest, empty), async (request) => {
        calls.push(`unstage ${request.volumeId}`);
        await unmountBelow(request.stagingTargetPath);
        return {};
      }),
      serveUnary(node('NodePublishVolume', wire.nodePublishVolumeRequest, empty), async (request) => {
        await settings.beforePublish?.();
        calls.push(`publish ${request.volumeId}`);
        published.push(request);
        await show(request.stagingTargetPath || join(data, request.volumeId), request.targetPath);
        return {};
      }),
      serveUnary(node('NodeUnpublishVolume', wire.nodeUnpublishVolumeRequest, empty), async (request) => {
        calls.push(`unpublish ${request.volumeId}`);
        await unmountBelow(request.targetPath);
        await rmdir(request.targetPath).catch(() => undefined);
        return {};
      }),
      serveUnary(
        node('NodeExpandVolume', wire.nodeExpandVolumeRequest, wire.nodeExpandVolumeResponse),
        ({ volumeId, capacityRange }) => {
          if (settings.expandFailure !== undefined) throw new GrpcError(settings.expandFailure, 'it cannot grow');
          const capacityBytes = capacityRange?.requiredBytes ?? 0;
          calls.push(`expand ${volumeId} ${capacityBytes}`);
          return { capacityBytes };
        },
      ),
    ],
  });
  await mkdir(join(rootDir, 'plugins_registry'), { recursive: true });
  await server.listen({ path: join(rootDir, 'plugins_registry', `${name}-reg.sock`) });
  return { calls, published, registrations, settings, close: async () => server.close(0) };
}

async function show(source: string, target: string): Promise<void> {
  await mkdir(source, { recursive: true });
  await mkdir(target, { recursive: true });
  if (!(await mountsBelow(target)).includes(target)) await bindMount(source, target);
}
