import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { empty, pluginInfo, registrationStatus } from '../../src/host/csi/csi-messages.ts';
import { claimsRequest, prepareResponse, unprepareResponse } from '../../src/host/dra/dra-messages.ts';
import { grpcMethod } from '../../src/wire/grpc/grpc-method.ts';
import { GrpcServer } from '../../src/wire/grpc/grpc-server.ts';
import { serveUnary } from '../../src/wire/grpc/grpc-service.ts';

/** A driver that gives each claim one device, named after it. */
export interface FakeDeviceDriver {
  /** What was asked of it, in order: `prepare camera`. */
  readonly calls: readonly string[];
  /** Says so from now on instead of making anything ready; the empty text ends that. */
  fault: string;
  close(): Promise<void>;
}

/** Serves in the kubelet's `plugins_registry`. */
export async function startDeviceDriver(name: string, rootDir: string): Promise<FakeDeviceDriver> {
  const calls: string[] = [];
  const folder = join(rootDir, 'plugins_registry');
  const socket = join(folder, `${name}-reg.sock`);
  const service = '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin';
  const server = new GrpcServer({
    methods: [
      serveUnary(grpcMethod('/pluginregistration.Registration/GetInfo', empty, pluginInfo), () => ({
        type: 'DRAPlugin',
        name,
        endpoint: socket,
        supportedVersions: ['v1.DRAPlugin', 'v1beta1.DRAPlugin'],
      })),
      serveUnary(
        grpcMethod('/pluginregistration.Registration/NotifyRegistrationStatus', registrationStatus, empty),
        () => ({}),
      ),
      serveUnary(grpcMethod(`${service}/NodePrepareResources`, claimsRequest, prepareResponse), ({ claims }) => {
        calls.push(...claims.map((claim) => `prepare ${claim.name}`));
        const ready = (claim: string) => ({
          devices: [{ requestNames: ['one'], cdiDeviceIds: [`${name}/device=${claim}`] }],
          error: driver.fault,
        });
        return { claims: Object.fromEntries(claims.map((claim) => [claim.uid, ready(claim.name)])) };
      }),
      serveUnary(grpcMethod(`${service}/NodeUnprepareResources`, claimsRequest, unprepareResponse), ({ claims }) => {
        calls.push(...claims.map((claim) => `unprepare ${claim.name}`));
        return { claims: Object.fromEntries(claims.map(({ uid }) => [uid, { error: '' }])) };
      }),
    ],
  });
  const driver: FakeDeviceDriver = { calls, fault: '', close: async () => server.close(0) };
  await mkdir(folder, { recursive: true });
  await server.listen({ path: socket });
  return driver;
}
