import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { Pod, ResourceClaim } from '../../../src/api/objects.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { nodes, resourceClaims } from '../../../src/client/resources.ts';
import { DeviceDrivers } from '../../../src/kubelet/devices/device-drivers.ts';
import { PodDevices } from '../../../src/kubelet/devices/pod-devices.ts';
import { CsiDrivers } from '../../../src/kubelet/volumes/csi/csi-drivers.ts';
import { startDeviceDriver } from '../../fake/device-driver.ts';
import { openVolumeWorld } from '../volumes/volume-world.ts';

const DRIVER = 'cameras.example.com';
const { signal } = new AbortController();

function podUsing(name: string, claim: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'ns', name, uid: `uid-of-${name}` },
    spec: {
      containers: [{ name: 'main', resources: { claims: [{ name: 'camera' }] } }, { name: 'other' }],
      resourceClaims: [{ name: 'camera', resourceClaimName: claim }],
    },
  };
}

function claimFor(name: string, ...users: readonly string[]): ResourceClaim {
  const results = [{ request: 'one', driver: DRIVER, pool: 'w1', device: 'csi0' }];
  return {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaim',
    metadata: { namespace: 'ns', name, uid: `uid-of-${name}` },
    spec: {},
    status: {
      allocation: { devices: { results } },
      reservedFor: users.map((user) => ({ resource: 'pods', name: user, uid: `uid-of-${user}` })),
    },
  };
}

/** As a scheduler leaves it: a new claim has no status. */
async function give(client: ApiClient, claim: ResourceClaim): Promise<void> {
  const created = await client.create(resourceClaims, claim);
  await client.update(resourceClaims, { ...created, status: claim.status ?? {} }, { subresource: 'status' });
}

/** A board whose driver has registered. */
async function arrange(t: Test) {
  const world = await openVolumeWorld();
  const { client, rootDir } = world.host;
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } });
  const driver = await startDeviceDriver(DRIVER, rootDir);
  const drivers = new DeviceDrivers();
  const stop = new AbortController();
  const following = new CsiDrivers({ ...world.host, deviceDrivers: drivers }).run(stop.signal);
  t.teardown(async () => {
    stop.abort();
    await following;
    drivers.drop(join(rootDir, 'plugins_registry', `${DRIVER}-reg.sock`));
    await driver.close();
    await world.close();
  });
  for (let i = 0; i < 500 && !hasDriver(drivers); i += 1) {
    await new Promise((resolve) => setTimeout(resolve, 10));
    await world.clock.advance(1000);
  }
  return { client, driver, rootDir, open: () => new PodDevices({ client, drivers, rootDir }) };
}

function hasDriver(drivers: DeviceDrivers): boolean {
  try {
    return drivers.get(DRIVER) !== undefined;
  } catch {
    return false;
  }
}

void t.test(
  'containers get the devices of their claims, and the driver has them back after the last pod',
  async (t) => {
    const { client, driver, rootDir, open } = await arrange(t);
    await give(client, claimFor('shared', 'a', 'b'));
    const [a, b] = [podUsing('a', 'shared'), podUsing('b', 'shared')];
    const devices = open();
    await devices.prepare(a, signal);
    await devices.prepare(a, signal);
    await devices.prepare(b, signal);
    const [main, other] = a.spec?.containers ?? [];
    t.same(main && devices.grant(a, main).cdiDevices, [{ name: `${DRIVER}/device=shared` }]);
    t.same(other && devices.grant(a, other).cdiDevices, []);

    await devices.release('uid-of-a', signal);
    t.same(driver.calls, ['prepare shared', 'prepare shared'], 'b still has it');
    await open().release('uid-of-b', signal);
    t.same(driver.calls.at(-1), 'unprepare shared', 'also by a kubelet that was restarted');
    t.same(await readdir(join(rootDir, 'device-claims')), []);
  },
);

void t.test('a pod does not start without its devices', async (t) => {
  const { client, driver, open } = await arrange(t);
  await give(client, claimFor('mine', 'a'));
  await t.rejects(
    open().prepare(podUsing('b', 'mine'), signal),
    /b_ns\(uid-of-b\) is not allowed to use resource claim/,
  );
  driver.fault = 'lens cap on';
  const devices = open();
  await t.rejects(devices.prepare(podUsing('a', 'mine'), signal), /claim ns\/mine: lens cap on/);
  driver.fault = '';
  await devices.prepare(podUsing('a', 'mine'), signal);
});

void t.test('a pod whose driver never came can end', async (t) => {
  const { client, rootDir } = await arrange(t);
  await give(client, claimFor('mine', 'a'));
  const devices = new PodDevices({ client, drivers: new DeviceDrivers(), rootDir });
  await t.rejects(devices.prepare(podUsing('a', 'mine'), signal), /is not registered/);
  await t.resolves(devices.release('uid-of-a', signal));
});
