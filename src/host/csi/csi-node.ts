import { criError } from '../cri/cri-call.ts';
import { GrpcChannel } from '../../wire/grpc/grpc-channel.ts';
import { grpcMethod } from '../../wire/grpc/grpc-method.ts';
import { finishing } from '../../process/finishing.ts';
import type { MessageType } from '../../protobuf/protobuf.ts';
import * as wire from './csi-messages.ts';

/** What a driver can do on a node beyond publishing volumes (csi.proto, NodeServiceCapability). */
export const CAPABILITY = {
  stage: 1,
  stats: 2,
  expand: 3,
  singleNodeMultiWriter: 5,
  mountGroup: 6,
} as const;

/** How a node is known to a driver. */
export interface CsiNodeInfo {
  readonly nodeId: string;
  /** 0: no limit. */
  readonly volumesMax: number;
  readonly topology: Readonly<Record<string, string>>;
}

/** The node service of one storage driver. Failures are StatusErrors with the text that Go clients show. */
export interface CsiNode {
  info(signal: AbortSignal): Promise<CsiNodeInfo>;
  capabilities(signal: AbortSignal): Promise<ReadonlySet<number>>;
  stage(request: Partial<wire.StageRequest>, signal: AbortSignal): Promise<void>;
  unstage(volumeId: string, stagingTargetPath: string, signal: AbortSignal): Promise<void>;
  publish(request: Partial<wire.PublishRequest>, signal: AbortSignal): Promise<void>;
  unpublish(volumeId: string, targetPath: string, signal: AbortSignal): Promise<void>;
  expand(request: Partial<wire.ExpandRequest>, signal: AbortSignal): Promise<void>;
  close(): void;
}

/** Upstream's csiTimeout: attaching and formatting a disk takes its time. */
const TIMEOUT_MS = 120_000;
const CONNECT_MS = 5_000;

/** The driver that serves on a unix socket. A mount is `finishing`: one that is cancelled could land after its own unmount. */
export function connectCsiNode(socket: string): CsiNode {
  const channel = new GrpcChannel({ url: `unix://${socket}`, connectTimeoutMs: CONNECT_MS });
  const call = async <Req, Res>(
    name: string,
    request: MessageType<Req>,
    response: MessageType<Res>,
    body: Partial<Req>,
    signal: AbortSignal,
  ): Promise<Res> => {
    const method = grpcMethod(`/csi.v1.Node/${name}`, request, response);
    return callPlugin(channel.unary(method, body, { signal, timeoutMs: TIMEOUT_MS }));
  };
  const { empty } = wire;
  return {
    async info(signal) {
      const answer = await call('NodeGetInfo', empty, wire.nodeGetInfoResponse, {}, signal);
      return {
        nodeId: answer.nodeId,
        volumesMax: answer.maxVolumesPerNode,
        topology: answer.accessibleTopology?.segments ?? {},
      };
    },
    async capabilities(signal) {
      const answer = await call('NodeGetCapabilities', empty, wire.nodeGetCapabilitiesResponse, {}, signal);
      return new Set(answer.capabilities.map(({ rpc }) => rpc?.type ?? 0));
    },
    async stage(request, signal) {
      await finishing(signal, async (late) =>
        call('NodeStageVolume', wire.nodeStageVolumeRequest, empty, request, late),
      );
    },
    async unstage(volumeId, stagingTargetPath, signal) {
      await call('NodeUnstageVolume', wire.nodeUnstageVolumeRequest, empty, { volumeId, stagingTargetPath }, signal);
    },
    async publish(request, signal) {
      await finishing(signal, async (late) =>
        call('NodePublishVolume', wire.nodePublishVolumeRequest, empty, request, late),
      );
    },
    async unpublish(volumeId, targetPath, signal) {
      await call('NodeUnpublishVolume', wire.nodeUnpublishVolumeRequest, empty, { volumeId, targetPath }, signal);
    },
    async expand(request, signal) {
      await call('NodeExpandVolume', wire.nodeExpandVolumeRequest, wire.nodeExpandVolumeResponse, request, signal);
    },
    close: () => channel.close(),
  };
}

/** Asks a plugin who it is, lets `take` register it, and tells it how that went (pluginregistration v1). */
export async function registerPlugin(
  socket: string,
  take: (plugin: wire.PluginInfo) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const channel = new GrpcChannel({ url: `unix://${socket}`, connectTimeoutMs: CONNECT_MS });
  const options = { signal, timeoutMs: CONNECT_MS };
  const getInfo = grpcMethod('/pluginregistration.Registration/GetInfo', wire.empty, wire.pluginInfo);
  const notify = grpcMethod(
    '/pluginregistration.Registration/NotifyRegistrationStatus',
    wire.registrationStatus,
    wire.empty,
  );
  try {
    const plugin = await callPlugin(channel.unary(getInfo, {}, options));
    try {
      await take(plugin);
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      await channel.unary(notify, { pluginRegistered: false, error: text }, options).catch(() => undefined);
      throw error;
    }
    await callPlugin(channel.unary(notify, { pluginRegistered: true }, options));
  } finally {
    channel.close();
  }
}

/** @throws StatusError with the text that Go clients show */
async function callPlugin<T>(answer: Promise<T>): Promise<T> {
  return answer.catch((error: unknown) => {
    throw criError(error);
  });
}
