import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { APPS } from '../homelab/apps.ts';
import { Home } from '../homelab/home.ts';
import { installImages } from '../homelab/install-images.ts';
import { tryApps } from '../homelab/try-app.ts';
import { IS_LONG } from '../runner/long.ts';
import { openRack } from './harness.ts';

/** Apps of `npm run homelab` that need no program to be built. The long list uses each part of the cluster at least once. */
const FEW = ['home-assistant', 'pi-hole', 'postgres', 'redis', 'traefik'];
const MORE = ['argo-cd', 'flux', 'headlamp', 'longhorn', 'minio', 'node-feature-discovery', 'vaultwarden'];
const WANTED = new Set(IS_LONG ? [...FEW, ...MORE] : FEW);

t.setTimeout(800_000);

void t.test('what people host at home does its job', { timeout: 800_000 }, async (t) => {
  const { signal } = new AbortController();
  const rack = await openRack('cluster', signal);
  const scratch = await mkdtemp(join(tmpdir(), 'bramble-homelab-'));
  t.teardown(async () => rm(scratch, { recursive: true }));
  const apps = APPS.filter(({ name }) => WANTED.has(name));
  await installImages(rack, scratch, apps);

  const options = { pullsPlugs: false, keeps: false };
  await tryApps(new Home(rack, signal), apps, scratch, options, ({ app, result, why }) =>
    t.equal(result, 'well', `${app} ${why}`),
  );
});
