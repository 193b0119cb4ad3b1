import { criError } from '../cri/cri-call.ts';
import { GrpcChannel } from '../../wire/grpc/grpc-channel.ts';
import { grpcMethod } from '../../wire/grpc/grpc-method.ts';
import { claimsRequest, prepareResponse, unprepareResponse, type WireClaim, type WireDevice } from './dra-messages.ts';

/** A driver of devices on this board. Both calls may be made again for the same claims. */
export interface DeviceDriver {
  /** Makes the claims' devices ready. @returns them by the claim's uid @throws Error with what the driver says */
  prepare(claims: readonly WireClaim[], signal: AbortSignal): Promise<ReadonlyMap<string, readonly WireDevice[]>>;
  unprepare(claims: readonly WireClaim[], signal: AbortSignal): Promise<void>;
  close(): void;
}

/** Versions of the service that are spoken, the best first, as drivers name them when they register. */
const VERSIONS = ['v1', 'v1beta1'];
const CONNECT_MS = 5_000;
/** A driver may have to start a device up. */
const TIMEOUT_MS = 45_000;

/** The driver that serves on a unix socket. @throws Error when none of its versions is spoken here */
export function connectDeviceDriver(socket: string, supportedVersions: readonly string[]): DeviceDriver {
  const version = VERSIONS.find((one) => supportedVersions.includes(`${one}.DRAPlugin`));
  if (version === undefined)
    throw new Error(`none of the versions ${supportedVersions.join(', ')} is spoken by this kubelet`);
  const channel = new GrpcChannel({ url: `unix://${socket}`, connectTimeoutMs: CONNECT_MS });
  const service = `/k8s.io.kubelet.pkg.apis.dra.${version}.DRAPlugin`;
  const prepare = grpcMethod(`${service}/NodePrepareResources`, claimsRequest, prepareResponse);
  const unprepare = grpcMethod(`${service}/NodeUnprepareResources`, claimsRequest, unprepareResponse);
  const ask = async <T>(answer: Promise<T>): Promise<T> =>
    answer.catch((error: unknown) => {
      throw criError(error);
    });
  return {
    async prepare(claims, signal) {
      const answer = await ask(channel.unary(prepare, { claims: [...claims] }, { signal, timeoutMs: TIMEOUT_MS }));
      checkAll(claims, answer.claims);
      return new Map(claims.map(({ uid }) => [uid, answer.claims[uid]?.devices ?? []]));
    },
    async unprepare(claims, signal) {
      const answer = await ask(channel.unary(unprepare, { claims: [...claims] }, { signal, timeoutMs: TIMEOUT_MS }));
      checkAll(claims, answer.claims);
    },
    close: () => channel.close(),
  };
}

/** @throws Error for the first claim that went wrong, or was passed over */
function checkAll(claims: readonly WireClaim[], answers: Readonly<Record<string, { readonly error: string }>>): void {
  for (const { namespace, name, uid } of claims) {
    const error = answers[uid] === undefined ? 'the driver says nothing of it' : answers[uid].error;
    if (error !== '') throw new Error(`claim ${namespace}/${name}: ${error}`);
  }
}
