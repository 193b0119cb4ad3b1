import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { APPS } from '../homelab/apps.ts';
import { Home } from '../homelab/home.ts';
import { installImages } from '../homelab/install-images.ts';
import { tryApps } from '../homelab/try-app.ts';
import { openRack } from './harness.ts';

/** A dozen of `npm run homelab`'s apps: such as need no program to be built, and each part of the cluster at least once. */
const WANTED = new Set([
  'argo-cd',
  'flux',
  'headlamp',
  'home-assistant',
  'longhorn',
  'minio',
  'node-feature-discovery',
  'pi-hole',
  'postgres',
  'redis',
  'traefik',
  'vaultwarden',
]);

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
