import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import t from 'tap';
import { wantedCertificates } from '../../../src/ingress/acme/certificate-plan.ts';
import { DatagramRelay } from '../../../src/ingress/datagram-relay.ts';
import type {
  BackendTlsPolicy,
  GatewayObjects,
  GatewayRoute,
  Listener,
  ListenerSet,
} from '../../../src/ingress/gateway/gateway-objects.ts';
import { type GatewayPlan, planGateways } from '../../../src/ingress/gateway/plan-gateways.ts';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import type { Question } from '../rig/ask.ts';
import { echoing, EngineRig, HOME } from '../rig/engine-rig.ts';
import { metadataOf, secret, service, viewOf } from '../rig/objects.ts';
import { skip, VERSIONS } from '../rig/programs.ts';
import { gateway, HTTP, objectsOf, route } from './objects.ts';

t.setTimeout(300_000);

const nowMs = Date.now();
const authority = await createAuthority('Apps', nowMs);
const issued = async (name: string, usage: 'server' | 'client') => {
  const { certPem, keyPem } = await issue({
    authority,
    subject: { commonName: name },
    altNames: [name],
    usages: [usage],
    lifetimeMs: 86_400_000,
    nowMs,
  });
  return { cert: certPem, key: keyPem };
};
const [ofServer, ofClient] = [await issued('nas.test', 'server'), await issued('phone', 'client')];
const CA = { group: '', kind: 'Secret', name: 'ca' };
const ONLY_FROM = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '127.0.0.9' };

function policy(name: string, hostname: string, ca = CA): BackendTlsPolicy {
  const spec = {
    targetRefs: [{ group: '', kind: 'Service', name }],
    validation: { hostname, caCertificateRefs: [ca] },
  };
  return { kind: 'BackendTLSPolicy', metadata: metadataOf('home', name), spec };
}

for (const version of VERSIONS) {
  void t.test(`streams and checked certificates, with HAProxy ${version}`, { skip }, async (t) => {
    const rig = await EngineRig.open(version);
    t.teardown(async () => rig.close());
    for (const name of ['nas', 'misnamed', 'unchecked'])
      await rig.addApp(name, createHttpsServer(ofServer, echoing(name)));
    const loginPort = await rig.addApp(
      'login',
      createServer(({ headers }, response) => response.writeHead(headers.cookie === 'in' ? 200 : 401).end()),
    );
    const login = { 'nginx.ingress.kubernetes.io/auth-url': `http://login.home.svc:${loginPort}/` };
    const to = (kind: string, sectionName: string, host: string, name: string, annotations = {}): GatewayRoute => {
      const port = rig.services.find(({ metadata }) => metadata?.name === name)?.spec?.ports?.[0]?.port ?? 80;
      const parentRefs = [
        sectionName === 'set' ? { kind: 'ListenerSet', name: 'more' } : { name: 'door', sectionName },
      ];
      return route(
        `${sectionName}-${name}`,
        { parentRefs, hostnames: host === '' ? [] : [host], rules: [{ backendRefs: [{ name, port }] }] },
        { kind, annotations },
      );
    };
    const listeners: Listener[] = [
      HTTP,
      { name: 'https', port: 443, protocol: 'HTTPS', hostname: '*.web.test' },
      { name: 'through', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' } },
      { name: 'ended', port: 443, protocol: 'TLS', hostname: 'mqtt.test', tls: { mode: 'Terminate' } },
      { name: 'tcp', port: 9000, protocol: 'TCP' },
      { name: 'locked', port: 9001, protocol: 'TCP' },
      { name: 'private', port: 8443, protocol: 'HTTPS' },
    ];
    const door = gateway('door', listeners, {
      allowedListeners: { namespaces: { from: 'Same' } },
      tls: { frontend: { perPort: [{ port: 8443, tls: { validation: { caCertificateRefs: [CA] } } }] } },
    });
    const set: ListenerSet = {
      kind: 'ListenerSet',
      metadata: metadataOf('home', 'more'),
      spec: {
        parentRef: { name: 'door' },
        listeners: [{ name: 'set', port: 443, protocol: 'HTTPS', hostname: 'set.test' }],
      },
    };
    const routes = [
      to('HTTPRoute', 'https', 'a.web.test', 'a'),
      to('HTTPRoute', 'set', '', 'c'),
      to('HTTPRoute', 'private', 'private.test', 'a'),
      to('TLSRoute', 'through', 'nas.test', 'nas'),
      to('TLSRoute', 'through', 'gone.test', 'gone'),
      to('TLSRoute', 'ended', 'mqtt.test', 'b', ONLY_FROM),
      to('TCPRoute', 'tcp', '', 'c', ONLY_FROM),
      to('TCPRoute', 'locked', '', 'c', login),
      to('HTTPRoute', 'https', 'b.web.test', 'b', login),
      ...['nas', 'misnamed', 'unchecked'].map((name) => to('HTTPRoute', 'http', `${name}.test`, name)),
    ];
    const policies = [
      policy('nas', 'nas.test'),
      policy('misnamed', 'other.test'),
      policy('unchecked', 'nas.test', { ...CA, name: 'gone' }),
    ];
    const objects: GatewayObjects = { ...objectsOf([door], routes), listenerSets: [set], policies };
    let plan: GatewayPlan | undefined;
    const known = [secret('ca', { 'ca.crt': authority.certPem })];
    t.same(await rig.servePlan((cluster) => (plan = planGateways(objects, cluster)), known), []);
    const portOf = (number: number): number =>
      plan?.frontends.flatMap(({ ports }) => ports).find(({ publicPort }) => publicPort === number)?.port ?? 0;
    const say = async (port: number, host: string, question: Question = {}): Promise<string> =>
      rig.say(host, '/', { ...question, port: portOf(port) }).catch(() => 'refused');
    const [atHome, from] = [{ isTls: true, ca: HOME.certPem }, '127.0.0.9'];

    t.equal(
      await say(443, 'nas.test', { isTls: true, ca: authority.certPem }),
      'nas /',
      "passthrough shows the app's certificate",
    );
    t.same(
      [await say(443, 'gone.test', { isTls: true }), await say(443, 'none.test', { isTls: true })],
      ['refused', 'refused'],
    );
    t.has(
      (await rig.get('a.web.test', '/', { ...atHome, from, port: portOf(443) })).echo,
      { app: 'a', headers: { 'x-forwarded-for': from, 'x-forwarded-proto': 'https' } },
      'HTTPS shares the port, and sees the client',
    );
    t.same(
      [await say(443, 'b.web.test', { ...atHome, headers: { cookie: 'in' } }), await say(443, 'b.web.test', atHome)],
      ['b /', '401'],
      'a login service guards a route',
    );
    t.equal(await say(443, 'set.test', atHome), 'c /', "a ListenerSet gets the home's certificate");
    t.same(
      [await say(443, 'mqtt.test', { ...atHome, from }), await say(443, 'mqtt.test', atHome)],
      ['b /', 'refused'],
      'TLS is ended',
    );
    t.same(
      [await say(9000, 'x', { from }), await say(9000, 'x'), await say(9001, 'x')],
      ['c /', 'refused', 'refused'],
      'TCP has its guards',
    );
    t.same(
      [await say(8443, 'private.test', { ...atHome, identity: ofClient }), await say(8443, 'private.test', atHome)],
      ['a /', 'refused'],
      'a client needs its certificate',
    );
    t.same(
      [await say(80, 'nas.test'), await say(80, 'misnamed.test'), await say(80, 'unchecked.test')],
      ['nas /', '503', '500'],
      'a backend needs the certificate that its policy names',
    );
  });
}

void t.test('a public authority is asked for the missing Secrets of Gateways and ListenerSets', (t) => {
  const listener = (name: string, protocol: string): Listener => ({
    name,
    protocol,
    port: 443,
    hostname: `${name}.example.org`,
    tls: { certificateRefs: [{ name }] },
  });
  const door = gateway('door', [HTTP, listener('web', 'HTTPS')], { allowedListeners: { namespaces: { from: 'All' } } });
  const spec = { parentRef: { namespace: 'home', name: 'door' }, listeners: [listener('mqtt', 'TLS')] };
  const listenerSets = [{ kind: 'ListenerSet', metadata: metadataOf('other', 'more'), spec }];
  const wanted = wantedCertificates(planGateways({ ...objectsOf([door], []), listenerSets }, viewOf([])));
  t.same(wanted, [
    { secret: 'home/web', hosts: ['web.example.org'] },
    { secret: 'other/mqtt', hosts: ['mqtt.example.org'] },
  ]);
  t.end();
});

void t.test('DatagramRelay passes datagrams of allowed clients both ways, and follows changes', async (t) => {
  const { signal } = new AbortController();
  const bound = async (address: string) => {
    const socket = createSocket('udp4').bind(0, address);
    t.teardown(() => void socket.close());
    await once(socket, 'listening');
    return socket;
  };
  const [relay, address] = [new DatagramRelay((error) => t.fail(String(error))), `127.77.${process.pid % 250}.1`];
  t.teardown(async () => relay.close());
  const [friend, stranger] = [await bound('127.0.0.9'), await bound('127.0.0.1')];
  for (const name of ['first', 'second']) {
    const app = await bound('127.0.0.1');
    const { port } = app.address();
    const heard: string[] = [];
    app.on('message', (datagram, from) => {
      heard.push(String(datagram));
      app.send(name, from.port, from.address);
    });
    const udp = route(
      'dns',
      { rules: [{ backendRefs: [{ name, port }] }] },
      { kind: 'UDPRoute', annotations: ONLY_FROM },
    );
    const cluster = viewOf([service(name, { clusterIP: '127.0.0.1', ports: [{ port, protocol: 'UDP' }] })]);
    const { frontends } = planGateways(
      objectsOf([gateway('door', [{ name: 'dns', port: 53, protocol: 'UDP' }])], [udp]),
      cluster,
    );
    await relay.serve(address, frontends, signal);
    const own = frontends[0]?.ports[0]?.port ?? 0;
    await new Promise((resolve) => stranger.send('stranger', own, address, resolve));
    friend.send('friend', own, address);
    const [answer] = (await once(friend, 'message')) as [Buffer];
    t.same([String(answer), heard], [name, ['friend']]);
  }
});
