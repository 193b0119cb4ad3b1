import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { decode, encode } from 'dns-packet';
import t from 'tap';
import type { ListOf, Pod } from '../../src/api/objects.ts';
import { barriersOf, launchChromium, typeIntoTerminal, visit } from '../dashboard/browser.ts';
import { openRack, stopwatch, until } from './harness.ts';

/** The page in Chromium at the floating address, and its forecast held against a real plug. */

const { signal } = new AbortController();
const LONG = { timeout: 300_000 };
const PATIENT = { timeoutMs: 90_000, everyMs: 500, signal };
t.setTimeout(LONG.timeout);

const IMAGE = 'docker.io/library/busybox:1';
const HOSTNAME = 'kubernetes.io/hostname';

/** A Deployment that prefers one board, and may run on control boards. */
function deployment(name: string, board: string, more: object = {}, replicas = 1): object {
  const labels = { app: name };
  const preference = { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [board] }] };
  const command = [
    'sh',
    '-c',
    'trap exit TERM; echo hello from $HOSTNAME; until [ -e /tmp/die ]; do sleep 1; done; exit 1',
  ];
  const spec = {
    containers: [{ name, image: IMAGE, imagePullPolicy: 'Never', command }],
    tolerations: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }],
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } },
    terminationGracePeriodSeconds: 1,
    ...more,
  };
  const template = { metadata: { labels }, spec };
  const metadata = { namespace: 'page', name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

/** Asks the rack's network for a name, as a phone does. */
async function addressByMulticast(name: string, ownAddress: string): Promise<unknown> {
  const socket = createSocket({ type: 'udp4', reuseAddr: true });
  let found: unknown;
  socket.on('message', (message) => {
    found ??= decode(message).answers?.find((one) => one.type === 'A' && one.name === name);
  });
  await once(socket.bind(5353), 'listening');
  socket.addMembership('224.0.0.251', ownAddress);
  socket.setMulticastInterface(ownAddress);
  const ask = async (): Promise<unknown> => {
    socket.send(encode({ type: 'query', questions: [{ type: 'A', name }] }), 5353, '224.0.0.251');
    return (found as { data: string } | undefined)?.data;
  };
  return until(`an answer for ${name}`, ask, PATIENT).finally(() => socket.close());
}

void t.test('the page on the rack', LONG, async (t) => {
  const rack = await openRack('cluster', signal);
  const { apiAddress } = rack.layout;
  const bramble = async (...args: string[]): Promise<string> => {
    const env = { ...process.env, KUBECONFIG: rack.paths.kubeconfig };
    const main = join(import.meta.dirname, '../../src/main.ts');
    return (await promisify(execFile)(process.execPath, [main, ...args], { env })).stdout.trim();
  };
  const holder = await rack.kubectl([
    '-n',
    'kube-system',
    'get',
    'lease/bramble-api-address',
    '-o=jsonpath={.spec.holderIdentity}',
  ]);
  const [serving = ''] = holder.split('_');
  const apart = {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: HOSTNAME, labelSelector: { matchLabels: { app: 'pair' } } },
    ],
  };
  const either = {
    nodeSelectorTerms: [{ matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [serving, 'w1'] }] }],
  };
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'page' } },
    deployment('single', serving),
    deployment('pinned', serving, { nodeSelector: { [HOSTNAME]: serving } }),
    deployment(
      'pair',
      serving,
      {
        affinity: { podAntiAffinity: apart, nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: either } },
      },
      2,
    ),
  ];
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const browser = await launchChromium(apiAddress);
  t.teardown(async () => {
    await browser.close();
    await rack.restore();
    await rack.tryKubectl(['delete', 'namespace', 'page', '--wait=false']);
  });
  /** The boards on which the app has a pod that is ready. */
  const boardsOf = async (name: string): Promise<(string | undefined)[]> => {
    const list = JSON.parse(
      await rack.kubectl(['-n', 'page', 'get', 'pods', `-l=app=${name}`, '-o=json']),
    ) as ListOf<Pod>;
    const ready = list.items.filter(({ status }) =>
      status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True'),
    );
    return ready.map(({ spec }) => spec?.nodeName);
  };

  const link = await bramble('open', '--no-browser');
  t.match(link, `https://${apiAddress}/#link=`);
  const { page, faults } = await visit(browser, link);
  const go = async (route: string): Promise<unknown> => page.goto(`https://${apiAddress}/#/${route}`);
  await page.locator('[data-board=w1]', { hasText: /Load\d+ %Memory\d+ %Disk\d+ %/ }).waitFor();
  t.same(await barriersOf(page), []);
  t.equal(
    await addressByMulticast('bramble.local', rack.layout.hostAddress),
    apiAddress,
    'bramble.local is the floating address',
  );

  await go('app/page/Deployment/single');
  await page.getByRole('log').getByText('hello from single-').waitFor();
  await page.getByRole('button', { name: 'Open terminal' }).click();
  await typeIntoTerminal(page);
  await page.keyboard.type('touch /tmp/die\n');
  await page.getByRole('cell', { name: '1', exact: true }).waitFor();
  t.pass('a pod that dies shows its restart');

  await go('board/w2');
  await page.getByRole('button', { name: 'Open console' }).click();
  await typeIntoTerminal(page);
  await page.keyboard.type('echo at=$(id -un)@$(hostname)\n');
  await page.locator('.xterm-rows', { hasText: 'at=root@w2' }).waitFor();
  t.match(
    await rack.kubectl(['get', 'events', '--field-selector=reason=ConsoleOpened']),
    'console of kubernetes-admin',
  );

  await go('');
  await rack.kubectl(['-n', 'page', 'wait', '--for=condition=Available', 'deployment', '--all', '--timeout=50s']);
  const forecast = JSON.parse(await bramble('status', '--if-lost', serving, '--json')) as {
    apps: { namespace: string; name: string; fate: string; seconds?: number }[];
  };
  const fates = forecast.apps.filter(({ namespace }) => namespace === 'page');
  t.same(
    fates.map(({ name, fate }) => `${name} ${fate}`),
    ['pinned stops', 'single moves', 'pair goes on'],
  );
  const card = (state: string) => page.locator(`[data-board=${serving}]`, { hasText: state });
  await card(serving).filter({ hasNotText: 'No answer' }).waitFor();
  const sincePull = stopwatch();
  const [shownMs] = await Promise.all([card('No answer').waitFor().then(sincePull), rack.pull(serving)]);
  t.comment(`the page showed the plug of its own board after ${shownMs} ms`);
  await until('single runs elsewhere', async () => (await boardsOf('single')).some((one) => one !== serving), PATIENT);
  t.comment(`single was back after ${sincePull()} ms; the forecast said ${fates[1]?.seconds} s`);
  t.same(await boardsOf('pinned'), []);
  t.same(await boardsOf('pair'), ['w1']);
  await page.getByText('4 of 5 boards running').waitFor();
  await page.locator('.others li', { hasText: 'pinned' }).getByText('Down').waitFor();
  await go('day');
  await page.getByText(`${serving} fell silent`).first().waitFor();
  t.same(faults, []);
});
