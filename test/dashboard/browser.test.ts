import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { deployments, nodes, pods } from '../../src/client/resources.ts';
import { until } from '../controller/real-cluster.ts';
import { barriersOf, launchChromium, typeIntoTerminal, visit } from './browser.ts';
import { app } from './household.ts';
import { startStandInProvider } from './stand-in-provider.ts';
import { startTestShelf } from './test-shelf.ts';

/** The page in Chromium before a real API server. Kubelets and the OpenID Connect provider are stood in for. */

const LONG = { timeout: 240_000 };
t.setTimeout(2 * LONG.timeout);
const MARKUP = '<img src=x id=planted onerror=alert(1)>"\'</a><script>alert(2)</script>';
const APP = '#/app/home/Deployment/photos';

const provider = await startStandInProvider('bo');
const issuer = {
  ...provider,
  discoveryUrl: undefined,
  audiences: [provider.clientId],
  algorithms: [],
  claimRules: [],
  username: { claim: 'sub', prefix: '' },
  groups: undefined,
  uid: undefined,
  extra: [],
  userRules: [],
};
const shelf = await startTestShelf({
  api: { outsideTokens: { issuer: async () => issuer } },
  page: { oidc: async () => provider },
});
const browser = await launchChromium();
t.teardown(async () => {
  await browser.close();
  await shelf.close();
  provider.close();
});
const tile = { name: MARKUP, description: MARKUP, group: MARKUP, icon: MARKUP, href: 'javascript:alert(3)' };
await shelf.put(...app({ name: 'photos', on: ['w1'], size: '1Gi', tile }), ...app({ name: 'site', on: ['w1', 'w2'] }));
const link = await shelf.bramble(['open', '--url', shelf.url]);
const { page, faults } = await visit(browser, link);
page.on('dialog', (dialog) => {
  if (dialog.type() !== 'confirm') faults.push(`a dialog says ${dialog.message()}`);
  void dialog.accept();
});

void t.test('the link of `bramble open` signs in, and leaves the address bar', LONG, async (t) => {
  await page.getByText('5 of 5 boards running').waitFor();
  await page.locator('[data-board=w1]', { hasText: '50 °C' }).waitFor();
  t.equal(page.url(), `${shelf.url}/`);
  t.equal(await page.evaluate('document.cookie'), '');
  t.same(await barriersOf(page), []);
});

void t.test('all but the terminal is below 80 KB compressed', (t) => {
  const files = readdirSync(shelf.assetFolder).filter((name) => !name.startsWith('run-terminal'));
  const bytes = files.reduce((sum, name) => sum + statSync(join(shelf.assetFolder, name)).size, 0);
  t.ok(bytes < 80_000, `${bytes} bytes`);
  t.end();
});

void t.test('markup in any field stays text, at 320 px in the dark', LONG, async (t) => {
  const key = { namespace: 'home', name: 'photos-7d9c5b6f4-0' };
  const setStatus = async (resource: typeof nodes | typeof pods, name: typeof key, status: object) =>
    shelf.admin.patch(
      resource as typeof pods,
      name,
      { type: 'strategic', body: { status } },
      { subresource: 'status' },
    );
  const state = { waiting: { reason: MARKUP, message: MARKUP } };
  const { metadata } = await setStatus(pods, key, {
    conditions: [{ type: 'Ready', status: 'False' }],
    containerStatuses: [{ name: 'photos', image: MARKUP, imageID: '', ready: false, restartCount: 3, state }],
  });
  const conditions = [{ type: MARKUP, status: 'True', message: `${MARKUP}: ${MARKUP}` }];
  await setStatus(nodes, { namespace: '', name: 'w1' }, { conditions, nodeInfo: { kubeletVersion: MARKUP } });
  const event = { involvedObject: { ...key, uid: metadata?.uid }, reason: 'Odd', message: MARKUP };
  await shelf.put({ apiVersion: 'v1', kind: 'Event', metadata: key, ...event });
  await page.setViewportSize({ width: 320, height: 640 });
  await page.emulateMedia({ colorScheme: 'dark' });
  const views = { '#/': '.problems', '#/board/w1': '.forecast', '#/day': '.timeline', [APP]: '.timeline' };
  for (const [route, place] of Object.entries(views)) {
    await page.goto(`${shelf.url}/${route}`);
    await page.locator(place, { hasText: MARKUP }).waitFor();
    t.equal(await page.locator('#planted, body script, [href^=javascript]').count(), 0, route);
    t.same(await barriersOf(page), [], route);
  }
  shelf.kubelet('w1').log(`\u001b[31m${MARKUP}`);
  await page.getByRole('log').getByText(MARKUP, { exact: true }).waitFor();
  t.same(faults, []);
});

void t.test('an app is scaled and restarted', LONG, async (t) => {
  await page.getByRole('button', { name: 'One replica more' }).click();
  await page.getByText('2 replicas').waitFor();
  await page.getByRole('button', { name: 'Restart' }).click();
  const read = async () => (await shelf.admin.get(deployments, 'home', 'photos')).spec;
  await until(
    async () => (await read())?.template.metadata?.annotations?.['kubectl.kubernetes.io/restartedAt'] !== undefined,
  );
  t.equal((await read())?.replicas, 2);
});

void t.test("a board's console is typed into", LONG, async (t) => {
  await page.goto(`${shelf.url}/#/board/w2`);
  await page.getByRole('button', { name: 'Open console' }).click();
  await typeIntoTerminal(page);
  t.same(await barriersOf(page), []);
  await page.keyboard.type('exit\n');
  await page.getByText('The shell has ended.').waitFor();
  t.same(faults, []);
});

void t.test(
  'a pulled plug shows before the Node says so, also that of the board that served the page',
  LONG,
  async (t) => {
    await page.goto(`${shelf.url}/#/`);
    shelf.unplugged.add('w2');
    await page.locator('[data-board=w2]', { hasText: 'No answer' }).waitFor();
    await page.getByText('1 of 2 running').waitFor();
    await shelf.stopPage();
    await page.getByText(/No answer from c1, which served this page\. This is the state of \d+ s ago/).waitFor();
    t.equal(await page.locator('[data-board]').count(), 5, 'the last state stays');
    await shelf.put(...app({ name: 'meanwhile', on: ['c3'] }));
    await shelf.startPage('c2');
    await page.getByRole('link', { name: 'meanwhile' }).waitFor();
    t.equal(await page.getByText('Still trying').count(), 0);
  },
);

void t.test('the family sees no controls, and is signed out when its link is withdrawn', LONG, async (t) => {
  await page.goto(await shelf.bramble(['page', 'share', 'kids', '--url', shelf.url]));
  await page.locator('.who', { hasText: 'kids' }).waitFor({ state: 'attached' });
  await page.goto(`${shelf.url}/${APP}`);
  await page.locator('.timeline').waitFor();
  t.same(await page.locator('button, [role=log]').allTextContents(), ['Sign out']);
  await shelf.bramble(['page', 'withdraw', 'kids']);
  await page.getByText('Your session has ended or was withdrawn.').waitFor();
  t.same(await barriersOf(page), []);
});

void t.test('OpenID Connect signs in a user whose rights end at a namespace', LONG, async (t) => {
  const apiGroup = 'rbac.authorization.k8s.io';
  const binding = {
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'bramble:family' },
    subjects: [{ apiGroup, kind: 'User', name: 'bo' }],
  };
  await shelf.put({
    apiVersion: `${apiGroup}/v1`,
    kind: 'RoleBinding',
    metadata: { namespace: 'home', name: 'bo' },
    ...binding,
  });
  await page.getByRole('button', { name: "Sign in with your home's account" }).click();
  await page.getByText('You may not see all of the shelf').waitFor();
  await page.getByLabel('Show the apps of one namespace').fill('home');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: 'meanwhile' }).waitFor();
  t.equal(await page.locator('[data-board]').count(), 0);
  t.same(faults, []);
});
