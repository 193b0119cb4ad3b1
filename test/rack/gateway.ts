/**
 * The example of docs/gateway.md on the rack: its `.local` name and the home's certificate, then a login service and a public
 * certificate. The login service and the ACME authority are stand-ins.
 *
 *   sudo node test/rack/gateway.ts
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import packet from 'dns-packet';
import { GATEWAY_VERSION } from '../../src/ingress/gateway/gateway-objects.ts';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { FakeAcmeAuthority } from '../fake/acme-authority.ts';
import { type Answer, ask, type Question } from '../ingress/rig/ask.ts';
import { until } from './harness.ts';
import { applied, apply, bramble, create, field, IN_HOME, rack, WAIT } from './network-stage.ts';

const { hostAddress } = rack.layout;
const settings = await applied();
const PUBLIC = 'photos.example.org';
const PAGES = String.raw`mkdir -p /www/cgi-bin; cd /www; printf photos >index.html
printf '%s\n' '#!/bin/sh' 'printf "\r\n%s" "$HTTP_REMOTE_USER"' >cgi-bin/who
printf '%s\n' '#!/bin/sh' 'case $HTTP_COOKIE in s=ada) printf "Remote-User: ada\r\n\r\n";; *) printf "Status: 401 No\r\n\r\n";; esac' >cgi-bin/login
chmod +x cgi-bin/*; exec httpd -f -p 8080`;

async function step(what: string, check: () => Promise<boolean>): Promise<void> {
  await until(what, check, WAIT);
  console.log(`ok ${what}`);
}

/** Asks the rack's link by multicast DNS. */
async function lookUp(name: string): Promise<unknown> {
  const socket = createSocket('udp4');
  try {
    await once(socket.bind(0, hostAddress), 'listening');
    socket.setMulticastInterface(hostAddress);
    socket.send(packet.encode({ type: 'query', id: 1, questions: [{ type: 'A', name }] }), 5353, '224.0.0.251');
    const [message] = (await once(socket, 'message', { signal: AbortSignal.timeout(2000) })) as [Buffer];
    return packet.decode(message).answers?.flatMap((one) => (one.type === 'A' ? one.data : []))[0];
  } finally {
    socket.close();
  }
}

function route(
  name: string,
  host: string,
  more: { sectionName?: string; annotations?: object; rule?: object },
): object {
  const { sectionName, annotations, rule = { backendRefs: [{ name: 'photos', port: 80 }] } } = more;
  const spec = { parentRefs: [{ name: 'door', sectionName }], hostnames: [host], rules: [rule] };
  return { apiVersion: GATEWAY_VERSION, kind: 'HTTPRoute', metadata: { name, annotations }, spec };
}

const metadata = { name: 'photos', labels: { app: 'photos' } };
const containers = [{ name: 'photos', image: BUSYBOX_IMAGE, command: ['sh', '-c', PAGES] }];
await create(
  { apiVersion: 'v1', kind: 'Pod', metadata, spec: { terminationGracePeriodSeconds: 1, containers } },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: metadata.labels, ports: [{ port: 80, targetPort: 8080 }] },
  },
);
const manual = await readFile(new URL('../../docs/gateway.md', import.meta.url), 'utf8');
const example = /<<END\n(.*?)\nEND/s.exec(manual)?.[1] ?? '';
await until('the example is taken', async () => rack.kubectl(['apply', ...IN_HOME, '-f', '-'], example), WAIT);
const address = await until(
  'an address',
  async () => (await field('gateway/door', '.status.addresses[0].value')) || undefined,
  WAIT,
);
const get = async (host: string, path: string, question: Question = {}): Promise<Answer> =>
  ask({ address, port: question.ca === undefined ? 80 : 443 }, host, path, {
    from: hostAddress,
    isTls: question.ca !== undefined,
    ...question,
  });
const authority = await FakeAcmeAuthority.start(
  { page: async (host, path) => (await get(host, path)).text },
  hostAddress,
);

try {
  await step('the home finds photos.local', async () => (await lookUp('photos.local')) === address);
  const ca = await bramble('home-authority', 'show');
  await step("it has the home's certificate", async () => (await get('photos.local', '/', { ca })).text === 'photos');
  const fromPod = ['exec', ...IN_HOME, 'photos', '--', 'wget', '-T', '5', '-qO-', 'http://photos.local'];
  await step('a pod finds it too', async () => (await rack.kubectl(fromPod)) === 'photos');

  const annotations = {
    'nginx.ingress.kubernetes.io/auth-url': 'http://photos.home.svc.cluster.local/cgi-bin/login',
    'nginx.ingress.kubernetes.io/auth-signin': 'https://login.local/',
    'nginx.ingress.kubernetes.io/auth-response-headers': 'Remote-User',
  };
  await create(route('private', 'private.local', { annotations }));
  const who = async (headers: Record<string, string>): Promise<Answer> =>
    get('private.local', '/cgi-bin/who', { ca, headers });
  await step('the login service names the user', async () => (await who({ cookie: 's=ada' })).text === 'ada');
  const { status, headers } = await who({ 'remote-user': 'ada' });
  assert.deepEqual([status, headers.location], [302, 'https://login.local/?rd=https://private.local%2Fcgi-bin%2Fwho']);

  await apply({
    ...settings,
    acmeEmail: 'ada@example.org',
    acmeDirectory: authority.url('/directory'),
    acmeAuthority: authority.root,
  });
  const tls = { certificateRefs: [{ name: 'public' }] };
  const value = { name: 'public', port: 443, protocol: 'HTTPS', hostname: PUBLIC, tls };
  const filters = [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }];
  await create(
    route('public', PUBLIC, { sectionName: 'public' }),
    route('to-https', PUBLIC, { sectionName: 'http', rule: { filters } }),
  );
  const patch = JSON.stringify([{ op: 'add', path: '/spec/listeners/-', value }]);
  await rack.kubectl(['patch', ...IN_HOME, 'gateway/door', '--type=json', '-p', patch]);
  await step(
    'a public name gets its certificate, although plain HTTP is redirected',
    async () => (await get(PUBLIC, '/', { ca: authority.root })).text === 'photos',
  );
  assert.equal((await get(PUBLIC, '/')).headers.location, `https://${PUBLIC}/`);
  assert.equal((await get('photos.local', '/', { ca })).text, 'photos');
} finally {
  authority.stop();
}
await rack.kubectl(['delete', 'namespace/home', 'gatewayclass/bramble', '--wait=false']);
await apply(settings);
