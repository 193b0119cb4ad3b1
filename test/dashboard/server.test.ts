import { X509Certificate } from 'node:crypto';
import { get, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { text } from 'node:stream/consumers';
import t from 'tap';
import type { KubeObject, TokenRequest } from '../../src/api/objects.ts';
import { pods, secrets } from '../../src/client/resources.ts';
import { findPage } from '../../src/dashboard/find-page.ts';
import { createPass, familyPass, listPasses, type Pass, withdrawPass } from '../../src/dashboard/passes.ts';
import { LIST_PATHS } from '../../src/shelf/status/shelf.ts';
import { newWebSocket } from '../../src/wire/accept-websocket.ts';
import { probeTcp } from '../../src/wire/tcp-probe.ts';
import { until } from '../controller/real-cluster.ts';
import { freePort } from '../fake/free-port.ts';
import { app } from './household.ts';
import { startTestShelf } from './test-shelf.ts';
import { Visitor } from './visitor.ts';

t.setTimeout(240_000);
const usualPorts = { https: await freePort(), http: await freePort() };
const shelf = await startTestShelf({ page: { usualPorts } });
t.teardown(async () => shelf.close());
await shelf.put(...app({ name: 'web', on: ['w1'] }));

const ADMIN = { username: 'ada', uid: '', groups: ['system:masters'], extra: {} };
const CONSOLE = '/api/v1/nodes/w1/console';
const POD = '/api/v1/namespaces/home/pods/web-7d9c5b6f4-0';

async function linkOf(pass: Partial<Pass> = {}): Promise<string> {
  return createPass(shelf.admin, { kind: 'link', user: ADMIN, endsMs: Date.now() + 600_000, ...pass }, Date.now());
}

async function signedIn(link: string): Promise<Visitor> {
  const visitor = new Visitor(shelf.url);
  await visitor.signIn({ link });
  return visitor;
}

/** A user with exactly these rights to Nodes' subresources. */
async function userWith(username: string, verbs: string[], resources: string[]): Promise<Pass['user']> {
  const apiGroup = 'rbac.authorization.k8s.io';
  const common = { apiVersion: `${apiGroup}/v1`, metadata: { name: username } };
  const roleRef = { apiGroup, kind: 'ClusterRole', name: username };
  await shelf.put(
    { ...common, kind: 'ClusterRole', rules: [{ apiGroups: [''], verbs, resources }] } as KubeObject,
    {
      ...common,
      kind: 'ClusterRoleBinding',
      roleRef,
      subjects: [{ apiGroup, kind: 'User', name: username }],
    } as KubeObject,
  );
  return { ...ADMIN, username, groups: [] };
}

void t.test('a link works once, also when two browsers race, and not after its time', async (t) => {
  const link = await linkOf();
  const codes = await Promise.all([1, 2, 3].map(async () => new Visitor(shelf.url).signIn({ link })));
  t.same(
    codes.toSorted((a = 0, b = 0) => a - b),
    [200, 401, 401],
  );
  const visitor = new Visitor(shelf.url);
  t.equal(await visitor.signIn({ link }), 401);
  t.equal(await visitor.signIn({ link: await linkOf({ endsMs: Date.now() - 1 }) }), 401);
  t.equal(
    await visitor.signIn({ link: (await linkOf()).replace(/\..*/, `.${'a'.repeat(22)}`) }),
    401,
    'a wrong secret',
  );
  t.notMatch(JSON.stringify(await shelf.admin.list(secrets)), link.split('.')[1]);
  t.same(
    (await listPasses(shelf.admin)).filter(({ endsMs }) => endsMs !== null && endsMs < Date.now()),
    [],
    'swept',
  );
});

void t.test('a session needs cookie and key, outlives its server, and ends with signing out', async (t) => {
  const visitor = await signedIn(await linkOf());
  t.equal(await visitor.code('GET', '/api/v1/pods', { headers: { 'bramble-key': '' } }), 401, 'cookie alone');
  t.equal(await visitor.code('GET', '/api/v1/pods', { headers: { cookie: '' } }), 401, 'key alone');
  await shelf.stopPage();
  await shelf.startPage('c1');
  t.same(await visitor.json('GET', '/page/session'), { name: 'ada', signedInBy: 'session' });
  const phone = await signedIn((await visitor.json('POST', '/page/link')) as string);
  t.equal(await visitor.code('DELETE', '/page/session'), 200);
  t.equal(await visitor.code('GET', '/api/v1/pods'), 401, 'a copy of the cookie is worthless');
  t.equal(await phone.code('GET', '/api/v1/pods'), 200);
});

void t.test('cookie and headers', async (t) => {
  const visitor = new Visitor(shelf.url);
  const { headers } = (await visitor.open('POST', '/page/session', { body: { link: await linkOf() } })).resume();
  t.match(
    headers['set-cookie']?.[0],
    /^__Host-bramble=[\w-]+; Max-Age=\d+; Path=\/; Secure; HttpOnly; SameSite=Strict$/,
  );
  t.match(headers, {
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    'content-security-policy': /sandbox/,
  });
  const policy = (await visitor.open('GET', '/')).resume().headers['content-security-policy'];
  t.match(policy, /script-src 'self';.*frame-ancestors 'none'; require-trusted-types-for 'script'/);
  t.equal(await visitor.code('GET', '/../../etc/passwd'), 404);
  for (const body of ['text', null, { link: 1 }, { token: 'x'.repeat(20_000) }])
    t.equal(await visitor.code('POST', '/page/session', { body }), 400);
  t.equal(await visitor.signIn({ token: 'wrong' }), 401);
});

void t.test('other origins can neither change anything nor open a terminal', async (t) => {
  const visitor = await signedIn(await linkOf());
  const scale = '/apis/apps/v1/namespaces/home/deployments/web/scale';
  const body = { spec: { replicas: 1 } };
  t.equal(await visitor.code('PATCH', scale, { body }), 200);
  for (const origin of ['https://127.0.0.1:6443', 'null', '']) {
    t.equal(await visitor.code('PATCH', scale, { body, headers: { origin } }), 403, origin);
    t.equal((await visitor.dial(CONSOLE, origin)).code, 403, origin);
  }
});

void t.test("nothing that a pod serves, and no Secret, comes through the page's origin", async (t) => {
  const visitor = await signedIn(await linkOf());
  const paths = [
    `${POD}/proxy`,
    `${POD}/proxy/`,
    `${POD}/log/../proxy/`,
    `${POD}%2Fproxy`,
    '/api/v1/proxy/namespaces/home/pods/web',
    '/api/v1/namespaces/home/services/web/proxy/pods',
    '/api/v1/nodes/w1/proxy/pods',
    '/api/v1/secrets',
  ];
  for (const path of paths) t.equal(await visitor.code('GET', path), 403, path);
});

void t.test('a family link shows all lists on any device, changes nothing, and its streams end with it', async (t) => {
  const link = await createPass(shelf.admin, familyPass('kids'), Date.now(), 'kids');
  const [visitor, tablet] = [await signedIn(link), await signedIn(link)];
  for (const path of Object.values(LIST_PATHS)) t.equal(await tablet.code('GET', path), 200, path);
  const headers = { 'x-remote-group': 'system:masters', 'impersonate-user': 'ada' };
  t.equal(await visitor.code('GET', `${POD}/log`, { headers }), 403);
  t.equal(await visitor.code('PATCH', '/apis/apps/v1/namespaces/home/deployments/web', { body: {}, headers }), 403);
  t.equal((await visitor.dial(CONSOLE)).code, 403);
  t.equal(await visitor.code('POST', '/page/link'), 400);
  const watch = await visitor.open('GET', '/api/v1/pods?watch=1');
  await withdrawPass(shelf.admin, 'kids');
  await text(watch).catch(() => undefined);
  t.equal(await tablet.code('GET', '/api/v1/pods'), 401);
});

void t.test('a token has the rights of its user, and the boards are hidden from who may not list nodes', async (t) => {
  const path = '/api/v1/namespaces/home/serviceaccounts/default/token';
  const { status } = (await shelf.admin.request('POST', path, { spec: {} })) as TokenRequest;
  const visitor = new Visitor(shelf.url);
  t.equal(await visitor.signIn({ token: status?.token ?? '' }), 200);
  t.same(await visitor.json('GET', '/page/session'), {
    name: 'system:serviceaccount:home:default',
    signedInBy: 'token',
  });
  t.equal(await visitor.code('GET', '/api/v1/pods'), 403);
  t.equal(await visitor.code('GET', '/page/history'), 403);
  const [first] = (await (await visitor.open('GET', '/page/live')).take(1).toArray()) as Buffer[];
  t.same(Object.keys(JSON.parse(String(first).split('\n')[0] ?? '') as object), ['nowMs', 'apiAwaySinceMs']);
  const lookalike = await signedIn(await linkOf({ user: { ...ADMIN, username: 'šda' } }));
  t.equal(await lookalike.code('GET', '/api/v1/pods'), 403, 'a name that no header carries');
});

void t.test('the console has a right of its own, names its user, and ends with the session', async (t) => {
  const proxier = await userWith('proxier', ['*'], ['nodes/proxy']);
  const reader = await userWith('reader', ['get'], ['nodes/console']);
  const link = await linkOf({ user: await userWith('bo', ['get', 'create'], ['nodes/console']) });
  const bo = await signedIn(link);
  await until(async () => (await bo.dial('/api/v1/nodes/nowhere/console')).code === 404);
  for (const user of [proxier, reader])
    t.equal((await (await signedIn(await linkOf({ user }))).dial(CONSOLE)).code, 403);
  const { certPem: cert, keyPem: key } = await shelf.api.issueClient('proxier');
  const options = { cert, key, ca: shelf.api.ca, headers: { 'bramble-console-user': 'bo' } };
  const proxied = await newWebSocket(`${shelf.api.url}/api/v1/nodes/w1/proxy/console`, ['v5.channel.k8s.io'], options);
  t.match(await new Promise((resolve) => proxied.on('error', resolve).on('open', resolve)), { message: /403/ });
  const { code, closed } = await bo.dial(CONSOLE);
  t.equal(code, 101);
  await withdrawPass(shelf.admin, link.split('.')[0] ?? '');
  await closed;
  await until(() => shelf.kubelet('w1').consoles.length === 2);
  t.same(shelf.kubelet('w1').consoles, ['bo opened', 'bo closed']);
});

void t.test('the right to get nodes/proxy opens no stream to a kubelet', async (t) => {
  await userWith('monitor', ['get'], ['nodes/proxy']);
  const { certPem: cert, keyPem: key } = await shelf.api.issueClient('monitor');
  const options = { cert, key, ca: shelf.api.ca };
  const proxy = `${shelf.api.url}/api/v1/nodes/w1/proxy`;
  const answerTo = async (path: string, headers = {}): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => httpsGet(proxy + path, { ...options, headers }, resolve).on('error', reject));
  await until(async () => (await answerTo('/metrics')).resume().statusCode === 200);
  const answer = await answerTo('/exec/home/web/main?command=id', { connection: 'Upgrade', upgrade: 'websocket' });
  t.match(await text(answer), /cannot create resource .+nodes\/proxy/);
});

void t.test('bramble board console passes keys and the exit code', async (t) => {
  await t.rejects(shelf.bramble(['board', 'console', 'w2'], 'echo sum=$((6*7)); exit 9\n'), {
    code: 9,
    stdout: /sum=42/,
  });
});

void t.test("the page is found by the home's authority, and leaves its ports to a pod that has them", async (t) => {
  const listens = async (port: number): Promise<boolean> => (await probeTcp('127.0.0.1', port, 5000)) === 'answers';
  await until(async () => listens(usualPorts.http));
  const found = await findPage(shelf.admin, '127.0.0.1', [
    shelf.kubelet('w1').port,
    Number(new URL(shelf.api.url).port),
    usualPorts.https,
  ]);
  const authority = new X509Certificate(await text(await new Visitor(shelf.url).open('GET', '/home.crt')));
  t.same(found, { url: `https://127.0.0.1:${usualPorts.https}/`, fingerprint: authority.fingerprint256 });
  const led = await new Promise((resolve) =>
    get(`http://127.0.0.1:${usualPorts.http}/`, (one) => resolve(one.resume().headers.location)),
  );
  t.equal(led, 'https://127.0.0.1/');
  const containers = [{ name: 'a', image: 'registry.test/a', ports: [{ containerPort: usualPorts.https }] }];
  await shelf.put(...app({ name: 'edge', kind: 'Pod', on: ['c1'], spec: { hostNetwork: true, containers } }));
  await until(async () => !(await listens(usualPorts.https)));
  await shelf.admin.delete(pods, { namespace: 'home', name: 'edge' }, { gracePeriodSeconds: 0 });
  await until(async () => listens(usualPorts.https));
});
