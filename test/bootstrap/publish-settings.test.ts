import { mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { NETWORK_SETTINGS } from '../../src/api/load-balancer.ts';
import { runSettingsPublisher } from '../../src/bootstrap/publish-settings.ts';
import { configMaps } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';

void t.test('the settings written last count, and what a person changed since stays', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-settings-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const client = createFakeApiClient();
  const { namespace, name } = NETWORK_SETTINGS;
  const pool = async (): Promise<string | undefined> =>
    (await client.get(configMaps, namespace, name)).data?.['loadBalancerAddresses'];
  const file = join(folder, 'network.yaml');
  /** One control board with the file as written then. */
  const publish = async (addresses: string, writtenSeconds: number): Promise<void> => {
    await writeFile(file, `loadBalancerAddresses: "${addresses}"\n`);
    await utimes(file, writtenSeconds, writtenSeconds);
    const clock = createFakeClock();
    const stop = new AbortController();
    const running = runSettingsPublisher({ client, file, clock, log: silentLog }, stop.signal);
    while (clock.sleeping === 0) await new Promise((resolve) => setImmediate(resolve));
    stop.abort();
    await running;
  };

  await publish('10.0.0.1', 1000);
  t.equal(await pool(), '10.0.0.1');
  await publish('10.0.0.2', 2000);
  t.equal(await pool(), '10.0.0.2');
  await publish('10.0.0.1', 1000);
  t.equal(await pool(), '10.0.0.2', 'a board that was off has an older file');

  const changed = await client.get(configMaps, namespace, name);
  await client.update(configMaps, { ...changed, data: { loadBalancerAddresses: '10.0.0.3' } });
  await publish('10.0.0.2', 2000);
  t.equal(await pool(), '10.0.0.3');
});
