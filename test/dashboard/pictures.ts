import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { nodes, services } from '../../src/client/resources.ts';
import { STEP_MS } from '../../src/dashboard/history/day-record.ts';
import { HEAT, SHARES } from '../../src/dashboard/messages.ts';
import { launchChromium, visit } from './browser.ts';
import { app, type AppPlan, BOARDS } from './household.ts';
import { startTestShelf } from './test-shelf.ts';

/**
 * Takes the pictures of the README and docs/page.md: the real page and API server, with a made-up household and readings.
 * `npm run pictures` runs this in a network namespace that has the household's addresses.
 *
 *   npm run pictures [folder]     With a folder: every view, light and dark, wide and narrow.
 */
const APPS: readonly AppPlan[] = [
  { name: 'photos', on: ['w1'], size: '200Gi', tile: { name: 'Photos', description: 'Since 2009' } },
  { name: 'jellyfin', on: ['w2'], tile: { name: 'Jellyfin', description: 'Films and music' } },
  { name: 'home', on: ['w1'], tile: { name: 'Home Assistant', description: 'Lights and heating' } },
  { name: 'recipes', on: ['w1', 'c3'], tile: { name: 'Recipes', description: 'And the shopping list' } },
  { name: 'pihole', on: ['c1', 'w2'], address: '192.168.1.53' },
  { name: 'postgres', on: ['c2'], kind: 'StatefulSet', size: '10Gi' },
  { name: 'mosquitto', on: ['c3'] },
  { name: 'zigbee', on: ['w2'] },
  { name: 'ddns', on: ['c1'] },
  { name: 'exporter', on: BOARDS, kind: 'DaemonSet' },
];
const READINGS = [
  { heat: 48, load: 0.12, memory: 0.38, disk: 0.21 },
  { heat: 52, load: 0.22, memory: 0.55, disk: 0.34 },
  { heat: 46, load: 0.09, memory: 0.41, disk: 0.19 },
  { heat: 57, load: 0.34, memory: 0.62, disk: 0.71 },
  { heat: 61, load: 0.58, memory: 0.47, disk: 0.44 },
];
const HOUR_MS = 3_600_000;

const folder = process.argv[2];
const shelf = await startTestShelf({ network: '192.168.1' });
const browser = await launchChromium();
try {
  await furnish();
  const link = await shelf.bramble(['open', '--url', shelf.url]);
  const { page, faults } = await visit(browser, link, { locale: 'en-GB' });
  await page.getByText('58 %').waitFor();
  await (folder === undefined ? forDocs(page) : everyView(page, folder));
  if (faults.length > 0) throw new Error(faults.join('\n'));
} finally {
  await browser.close();
  await shelf.close();
}

async function forDocs(page: Page): Promise<void> {
  const docs = join(import.meta.dirname, '../../docs/pictures');
  await take(page, '', [1320, 'light'], join(docs, 'shelf.png'));
  await take(page, 'board/w1', [1320, 'dark', 498], join(docs, 'plug.png'));
  await take(page, 'day', [1320, 'light', 654], join(docs, 'day.png'));
}

async function everyView(page: Page, into: string): Promise<void> {
  const routes = ['', 'board/w1', 'app/home/Deployment/photos', 'day', 'phone'];
  for (const route of routes) {
    const name = route.split('/')[0] || 'shelf';
    await take(page, route, [1320, 'light'], join(into, `${name}-wide.png`));
    await take(page, route, [320, 'dark'], join(into, `${name}-narrow.png`));
  }
  shelf.unplugged.add('w1');
  await page.goto(`${shelf.url}/#/`);
  await page.getByText('No answer').waitFor();
  await take(page, '', [1320, 'dark'], join(into, 'lost-wide.png'));
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByText('Sign in to your shelf').waitFor();
  await take(page, '', [320, 'light'], join(into, 'sign-in-narrow.png'));
}

async function take(
  page: Page,
  route: string,
  [width, colorScheme, height]: [number, 'light' | 'dark', number?],
  path: string,
) {
  await page.setViewportSize({ width, height: height ?? 600 });
  await page.emulateMedia({ colorScheme });
  await page.goto(`${shelf.url}/#/${route}`);
  await page.waitForTimeout(1500);
  mkdirSync(join(path, '..'), { recursive: true });
  await page.screenshot({ path, fullPage: height === undefined });
}

async function furnish(): Promise<void> {
  const nowMs = Date.now();
  await shelf.put(...APPS.flatMap(app));
  const { metadata } = await shelf.admin.get(services, 'home', 'pihole');
  const lease = {
    kind: 'Lease',
    metadata: { namespace: 'kube-system', name: 'bramble-api-address' },
    spec: { holderIdentity: 'c1' },
  };
  const announced = {
    kind: 'Event',
    metadata: { namespace: 'home', name: 'announced' },
    involvedObject: { namespace: 'home', name: 'pihole', uid: metadata?.uid },
    reason: 'AddressAnnounced',
    message: 'answering for 192.168.1.53',
    source: { host: 'w2' },
  };
  await shelf.put(lease, announced);
  const annotations = { 'bramble/copied': JSON.stringify({ home_photos: new Date(nowMs - 7 * HOUR_MS) }) };
  await shelf.admin.patch(nodes, { namespace: '', name: 'w1' }, { type: 'merge', body: { metadata: { annotations } } });
  for (const line of ['Listening on port 80', 'Library has 48,211 photos', 'Upload from phone: 12 photos'])
    shelf.kubelet('w1').log(line);
  for (const [index, readings] of READINGS.entries()) {
    const name = BOARDS[index] ?? '';
    Object.assign(shelf.kubelet(name).readings, readings);
    for (let step = 1; step < 288; step += 1) {
      if (name === 'w2' && step > 100 && step < 109) continue;
      const wave = Math.sin(step / (25 + 4 * index)) * 0.3 + Math.sin(step / 3 + index) * Math.sin(step / 7) * 0.1;
      const values = {
        [HEAT]: readings.heat + 12 * wave,
        [SHARES.load]: readings.load * (1 + wave),
        [SHARES.memory]: readings.memory * (1 + wave / 6),
      };
      shelf.record.put(name, nowMs - step * STEP_MS, values);
    }
  }
  shelf.record.mark({ atMs: nowMs - 109 * STEP_MS, kind: 'lost', board: 'w2', text: 'w2 fell silent' });
  shelf.record.mark({ atMs: nowMs - 100 * STEP_MS, kind: 'back', board: 'w2', text: 'w2 is ready' });
  shelf.record.mark({
    atMs: nowMs - 3 * HOUR_MS,
    kind: 'restart',
    board: 'w2',
    text: 'home/zigbee-7d9c5b6f4-0 started again',
  });
}
