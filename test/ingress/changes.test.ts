import { once } from 'node:events';
import { createServer } from 'node:http';
import t, { type Test } from 'tap';
import { WebSocket, WebSocketServer } from 'ws';
import { INGRESS_PORTS } from '../../src/api/load-balancer.ts';
import { issue } from '../../src/pki/pki.ts';
import { until } from '../controller/real-cluster.ts';
import { EngineRig, HOME } from './rig/engine-rig.ts';
import { ingress, secret } from './rig/objects.ts';
import { skip, type Version, VERSIONS } from './rig/programs.ts';

t.setTimeout(300_000);

const { signal } = new AbortController();
const chat = ingress({ name: 'chat', host: 'chat.test', service: 'chat' });
/** Each number gives a filter of its own, which takes a reload. */
const filtered = (number: number) =>
  ingress({
    host: 'other.test',
    annotations: { 'upstream-vhost': `v${number}.test`, 'proxy-read-timeout': `${100 + number}` },
  });

async function open(
  version: Version,
  memoryBytes = 2 ** 34,
): Promise<{ rig: EngineRig; connect: () => Promise<WebSocket> }> {
  const rig = await EngineRig.open(version, { memoryBytes: async () => memoryBytes });
  const server = createServer();
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(data)));
  await rig.addApp('chat', server);
  await rig.serve([chat]);
  const connect = async (): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://${rig.address}:${INGRESS_PORTS.http}`, { headers: { host: 'chat.test' } });
    await once(socket, 'open');
    return socket;
  };
  return { rig, connect };
}

async function echoes(socket: WebSocket): Promise<boolean> {
  if (socket.readyState !== WebSocket.OPEN) return false;
  socket.send('hello');
  return Promise.race([once(socket, 'message').then(() => true), once(socket, 'close').then(() => false)]);
}

async function changeLive(t: Test, rig: EngineRig): Promise<void> {
  const secure = (host: string, vhost: string, secretName = '') =>
    ingress({ host, annotations: { 'upstream-vhost': vhost }, spec: { tls: [{ hosts: [host], secretName }] } });
  const own = async (commonName: string) => {
    const wish = { authority: HOME, subject: { commonName }, altNames: ['*.own.test'], nowMs: Date.now() };
    const { certPem, keyPem } = await issue({ ...wish, usages: ['server'], lifetimeMs: 86_400_000 });
    return secret('own', { 'tls.crt': certPem, 'tls.key': keyPem });
  };
  const seen = async (host: string): Promise<string> => {
    const { certificate, echo, status } = await rig.get(host, '/', { isTls: true });
    return `${String(certificate?.subject.CN)} ${echo?.headers.host ?? status}`;
  };
  const [one, two] = [secure('one.own.test', 'b', 'own'), secure('two.own.test', 'c', 'own')];
  await rig.serve([chat, secure('first.test', 'a')]);
  const { reloads } = rig;
  await rig.serve([chat]);
  t.equal(await seen('first.test'), 'ingress.local 404');
  await rig.serve([chat, secure('second.test', 'x-1.test:81'), one, two], [await own('old')]);
  t.same([await seen('second.test'), await seen('two.own.test')], ['second.test x-1.test:81', 'old c']);
  const renewed = await own('renewed');
  await rig.serve([chat, one, two], [renewed]);
  t.same([await seen('one.own.test'), await seen('two.own.test')], ['renewed b', 'renewed c']);
  await rig.serve([chat, two], [renewed]);
  t.same([await seen('one.own.test'), await seen('two.own.test')], ['ingress.local 404', 'renewed c']);
  t.equal(rig.reloads, reloads);
}

void t.test('changes of routes cut nothing, and requests are logged and counted', { skip }, async (t) => {
  const { rig, connect } = await open('3.0');
  t.teardown(async () => rig.close());
  const socket = await connect();

  const many = Array.from({ length: 500 }, (_, i) =>
    ingress({ name: `r${i}`, host: `r${i}.test`, path: '/app', service: i % 2 ? 'a' : 'b' }),
  );
  await rig.serve([chat, ...many]);
  t.same([await rig.say('r0.test', '/app'), await rig.say('r499.test', '/app/x')], ['b /app', 'a /app/x']);
  await rig.serve([chat, ...many.slice(2), ingress({ name: 'r0', host: 'r0.test', path: '/new', service: 'c' })]);
  t.same(
    [
      await rig.say('r0.test', '/new?token=1'),
      await rig.say('r0.test', '/app'),
      await rig.say('r1.test', '/app'),
      rig.reloads,
    ],
    ['c /new?token=1', '404', '404', 1],
    'hosts, paths and Services change without a reload',
  );

  await until(async () => (await rig.haproxy.accessLog(signal)).includes('r1.test'));
  const metrics = await rig.haproxy.metrics(signal);
  t.match(metrics, 'bramble_route_requests_total{kind="Ingress",namespace="home",name="r0"} 2\n');
  t.match(metrics, 'bramble_route_open_requests{kind="Ingress",namespace="home",name="chat"} 1\n');
  t.match(metrics, 'bramble_route_requests_total{kind="none",namespace="",name=""} 2\n');

  for (let i = 0; i < 10; i += 1) await rig.serve([chat, filtered(i)]);
  t.same([(await rig.get('other.test', '/')).echo?.headers.host, rig.reloads], ['v9.test', 11]);
  t.ok(await echoes(socket), 'a WebSocket outlives ten reloads');
  t.match(
    await rig.haproxy.accessLog(signal),
    /^\d{4}-\S+Z 127\.0\.0\.1 Ingress\/home\/r0 "r0\.test" GET "\/new" 200 \d+ \d+$/m,
    'and so does the access log, which has no queries',
  );
  const long = ingress({ host: 'long.test', path: `/${'é'.repeat(4000)}` });
  await rig.serve([chat, filtered(9), long, ingress({ host: 'beside.test' })]);
  t.equal(await rig.say('beside.test', '/'), 'a /', 'a path that is too long for the socket holds up no other');
  socket.terminate();
});

for (const version of VERSIONS) {
  void t.test(
    `beyond their memory, old processes of HAProxy ${version} lose their connections`,
    { skip },
    async (t) => {
      const { rig, connect } = await open(version, 0);
      t.teardown(async () => rig.close());
      await t.test('but certificates, texts and filters that it has had take no reload', async (t) =>
        changeLive(t, rig),
      );
      const first = await connect();
      await rig.serve([chat, filtered(1)]);
      const second = await connect();
      t.ok(await echoes(first), 'the latest old process is spared');
      await rig.serve([chat, filtered(2)]);
      await until(() => first.readyState === WebSocket.CLOSED);
      t.ok(await echoes(second));
      second.terminate();
    },
  );
}
