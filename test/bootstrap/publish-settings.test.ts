import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { NETWORK_SETTINGS } from '../../src/api/load-balancer.ts';
import { runSettingsPublisher } from '../../src/bootstrap/publish-settings.ts';
import { configMaps } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';

const RELEASED = join(import.meta.dirname, '../testdata/released/0.2.0/network.yaml');

void t.test("only a change of a board's own file changes the cluster's settings", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-settings-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const client = createFakeApiClient();
  const { namespace, name } = NETWORK_SETTINGS;
  const settings = async (): Promise<object> => {
    const { data = {} } = await client.get(configMaps, namespace, name);
    return Object.fromEntries(Object.entries(data).filter(([, text]) => text !== ''));
  };
  /** A control board starts with this file. */
  const start = async (board: string, text: string): Promise<void> => {
    const files = { networkSettings: join(folder, board), networkSettingsPublished: join(folder, `${board}.old`) };
    await writeFile(files.networkSettings, text);
    const clock = createFakeClock();
    const stop = new AbortController();
    const running = runSettingsPublisher({ client, files, clock, log: silentLog }, stop.signal);
    while (clock.sleeping === 0) await new Promise((resolve) => setImmediate(resolve));
    stop.abort();
    await running;
  };
  const released = await readFile(RELEASED, 'utf8');
  const dnsRecords = 'nas.home 192.168.1.5 192.168.1.6\n';
  const first = { loadBalancerAddresses: '192.168.1.200-192.168.1.219', dnsRecords };

  await start('c1', released);
  await start('c2', released);
  t.same(await settings(), first, 'the first file founds them');

  const acmeEmail = 'ann@example.org';
  await client.patch(configMaps, NETWORK_SETTINGS, { type: 'merge', body: { data: { acmeEmail } } });
  await start('new-card', 'loadBalancerAddresses: "10.0.0.1"\nacmeEmail: ""\ndnsRecords: ""\n');
  t.same(await settings(), { ...first, acmeEmail }, 'a new card erases nothing');

  await start('c1', JSON.stringify({ loadBalancerAddresses: '10.0.0.2' }));
  const changed = { loadBalancerAddresses: '10.0.0.2', acmeEmail };
  t.same(await settings(), changed, 'the playbook changed one variable and removed one; what `apply` set stays');

  await start('c2', released);
  t.same(await settings(), changed, 'a board that was off has the old file');
});
