import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { Container, Pod } from '../../../src/api/objects.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { DEVICE_PLUGIN } from '../../../src/host/device-plugin.ts';
import { GrpcChannel } from '../../../src/wire/grpc/grpc-channel.ts';
import { GrpcServer } from '../../../src/wire/grpc/grpc-server.ts';
import { serveServerStream, serveUnary } from '../../../src/wire/grpc/grpc-service.ts';
import { silentLog } from '../../../src/process/log.ts';
import { DevicePlugins } from '../../../src/kubelet/devices/device-plugins.ts';

const STICK = 'squat.ai/serial';
const stick = (name: string): Container => ({ name, resources: { limits: { [STICK]: 1, cpu: '1' } } });
const pod = (uid: string, initContainers: Container[] = []): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { uid, name: uid },
  spec: { initContainers, containers: [stick('app')] },
});

async function until(isSo: () => boolean): Promise<void> {
  for (let i = 0; i < 500 && !isSo(); i += 1) await new Promise((resolve) => setTimeout(resolve, 10));
}

/** A kubelet's half that runs, with the pods that it has; `start` again is its restart. */
async function board(t: Test) {
  const rootDir = await mkdtemp(join(tmpdir(), 'dev-'));
  const pods = [pod('a'), pod('b')];
  const stops: (() => Promise<void>)[] = [];
  t.teardown(async () => {
    for (const stop of stops) await stop();
    await rm(rootDir, { recursive: true });
  });
  const start = () => {
    const devices = new DevicePlugins({
      rootDir,
      clock: systemClock,
      log: silentLog,
      pods: () => pods,
      onChange: () => undefined,
    });
    const stop = new AbortController();
    const running = devices.run(stop.signal);
    const end = async (): Promise<void> => {
      stop.abort();
      await running;
    };
    stops.push(end);
    return { devices, end };
  };
  return { folder: join(rootDir, 'device-plugins'), pods, start, stops };
}

/** A plugin with two sticks; the second can be broken. */
async function plugIn(folder: string, stops: (() => Promise<void>)[], asked: string[] = []) {
  let broken = false;
  let tell: () => void = () => undefined;
  const server = new GrpcServer({
    methods: [
      serveServerStream(DEVICE_PLUGIN.listAndWatch, async (_request, responses, call) => {
        while (!call.signal.aborted) {
          await responses.send({
            devices: [
              { id: '1', health: 'Healthy' },
              { id: '2', health: broken ? 'Unhealthy' : 'Healthy' },
            ],
          });
          await new Promise<void>((resolve) => {
            tell = resolve;
            call.signal.addEventListener('abort', () => resolve(), { once: true });
          });
        }
      }),
      serveUnary(DEVICE_PLUGIN.allocate, ({ containers }) => {
        const ids = containers[0]?.ids ?? [];
        asked.push(ids.join());
        const path = `/dev/ttyUSB${ids[0]}`;
        const devices = [{ containerPath: '/dev/stick', hostPath: path, permissions: 'rw' }];
        return { containers: [{ devices, envs: { STICK: path }, mounts: [], annotations: {}, cdiDevices: [] }] };
      }),
    ],
  });
  const register = async (version = 'v1beta1', resourceName = STICK) => {
    const channel = new GrpcChannel({ url: `unix://${folder}/kubelet.sock` });
    try {
      await channel.unary(DEVICE_PLUGIN.register, { version, endpoint: 'stick.sock', resourceName });
    } finally {
      channel.close();
    }
  };
  const serve = async (): Promise<void> => void (await server.listen({ path: join(folder, 'stick.sock') }));
  stops.unshift(async () => server.close(0));
  const breakOne = (): void => {
    broken = true;
    tell();
  };
  return { register, serve, breakOne, close: async () => server.close(0) };
}

const { signal } = new AbortController();

void t.test('a Node tells of a plugin’s devices, and each container gets its own', async (t) => {
  const { folder, pods, start, stops } = await board(t);
  const { devices, end } = start();
  t.same(await devices.give(pod('a'), stick('app'), signal), [], 'nobody has said that it is a device');
  const asked: string[] = [];
  const plugin = await plugIn(folder, stops, asked);
  await until(() => existsSync(join(folder, 'kubelet.sock')));
  await plugin.serve();
  await t.rejects(plugin.register('v1alpha'), /requested API version "v1alpha" is not supported/);
  await t.rejects(plugin.register('v1beta1', 'cpu'), /the ResourceName "cpu" is invalid/);
  await plugin.register();
  await until(() => devices.counts().get(STICK)?.healthy === 2);
  t.same([...devices.counts()], [[STICK, { all: 2, healthy: 2 }]]);

  const [first] = await devices.give(pod('a'), stick('app'), signal);
  t.match(first, {
    devices: [{ containerPath: '/dev/stick', hostPath: '/dev/ttyUSB1' }],
    envs: { STICK: '/dev/ttyUSB1' },
  });
  const [again] = await devices.give(pod('a'), stick('app'), signal);
  t.same(again, first, 'the same after its restart');
  const [second] = await devices.give(pod('b'), stick('app'), signal);
  t.match(second, { envs: { STICK: '/dev/ttyUSB2' } });
  t.same(asked, ['1', '2']);
  pods.push(pod('c'));
  await t.rejects(devices.give(pod('c'), stick('app'), signal), {
    message: `requested number of devices unavailable for ${STICK}. Requested: 1, Available: 0`,
  });
  pods.shift();
  t.match(
    (await devices.give(pod('c'), stick('app'), signal))[0],
    { envs: { STICK: '/dev/ttyUSB1' } },
    'its pod is gone',
  );
  plugin.breakOne();
  await until(() => devices.counts().get(STICK)?.healthy === 1);
  t.same(devices.counts().get(STICK), { all: 2, healthy: 1 });
  await t.rejects(devices.give(pod('b'), stick('app'), signal), /previously allocated devices are no longer healthy/);
  await end();

  const restarted = start();
  await until(() => restarted.devices.counts().has(STICK));
  t.same(restarted.devices.counts().get(STICK), { all: 0, healthy: 0 }, 'until the plugin has seen the new socket');
  await t.rejects(restarted.devices.give(pod('c'), stick('app'), signal), /cannot allocate unregistered device/);
});

void t.test('an init container hands its device on to the next', async (t) => {
  const { folder, pods, start, stops } = await board(t);
  const { devices } = start();
  const plugin = await plugIn(folder, stops);
  await until(() => existsSync(join(folder, 'kubelet.sock')));
  await plugin.serve();
  await plugin.register();
  await until(() => devices.counts().get(STICK)?.healthy === 2);
  const both = pod('both', [stick('first')]);
  pods.push(both);
  const [one] = await devices.give(both, stick('first'), signal);
  t.same(await devices.give(both, stick('app'), signal), [one]);
});
