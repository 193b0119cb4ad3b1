import { readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { homeAuthoritySecret } from '../../src/api/home-authority.ts';
import { INGRESS_SERVICE, LOCAL_NAMES } from '../../src/api/load-balancer.ts';
import { ingresses, secrets, services } from '../../src/client/resources.ts';
import { createAuthority } from '../../src/pki/pki.ts';
import { readHomeAuthority, replaceHomeAuthority } from '../../src/shelf/home-authority.ts';
import { certificateProblems } from '../../src/shelf/status/certificate-problems.ts';
import { emptyShelf } from '../../src/shelf/status/shelf.ts';
import { until } from '../controller/real-cluster.ts';
import { basic } from './rig/htpasswd.ts';
import { ingress, secret, service } from './rig/objects.ts';
import { skip } from './rig/programs.ts';
import { startPart } from './rig/running-part.ts';

void t.test(
  'runIngress() follows the cluster, and its last good configuration outlives a boot',
  { skip },
  async (t) => {
    const { rig, client, events, answers, stop } = await startPart(t);
    const old = await createAuthority('Bramble home authority', Date.now());
    client.seed(secrets, homeAuthoritySecret(old));
    client.seed(
      services,
      service('nas', { type: 'ExternalName', externalName: 'inside.lan.' }),
      service('dead', { clusterIP: '127.0.0.1', ports: [{ name: 'web', port: 1 }] }),
    );
    client.seed(
      ingresses,
      ingress({ name: 'vault', host: 'vault.local', annotations: { 'auth-type': 'basic', 'auth-secret': 'users' } }),
      ingress({ name: 'bad', host: 'bad.local', path: '/a{70000}', annotations: { 'use-regex': 'true' } }),
      ingress({ name: 'nas', host: 'c1.local', service: 'nas', port: 5000 }),
      ingress({ name: 'dead', host: 'dead.test', service: 'dead' }),
      ingress({ name: 'world', host: 'www.example.org', spec: { tls: [{}] } }),
    );
    const ada = { headers: basic('ada', 'one') };
    await answers('503', 'vault.local', ada);
    await client.create(secrets, secret('users', { auth: 'ada:{PLAIN}one' }));
    await answers('a /', 'vault.local', ada);
    const own = async () => client.get(services, INGRESS_SERVICE.namespace, INGRESS_SERVICE.name);
    await until(
      async () => events.includes('nas NameNotAnnounced') && (await own()).metadata?.annotations !== undefined,
    );
    t.same([...new Set(events)].toSorted(), [
      'bad RouteRefused',
      'nas BackendNotFound',
      'nas NameNotAnnounced',
      'vault AnnotationNotSupported',
    ]);
    t.equal((await own()).metadata?.annotations?.[LOCAL_NAMES], 'bad.local,vault.local');

    const said = async (): Promise<string[]> =>
      certificateProblems({ ...emptyShelf(Date.now()), services: [await own()] }).map(({ about }) => about);
    t.equal(
      await rig.say('www.example.org', '/', { isTls: true, ca: old.certPem }),
      'a /',
      'an old authority signs as before',
    );
    t.same(await said(), ['home authority']);
    await t.rejects(replaceHomeAuthority(client, ['not a domain'], Date.now()), /is no domain/);
    const fresh = await replaceHomeAuthority(client, ['*.Example.org'], Date.now());
    t.same(await readHomeAuthority(client), fresh);
    await answers('a /', 'www.example.org', { isTls: true, ca: fresh.certPem });
    await until(async () => (await said()).length === 0);

    await stop();
    await rig.stopEngine();
    await rm(join(rig.folder, 'run'), { recursive: true });
    const saved = join(rig.folder, 'saved.json');
    t.equal((await stat(saved)).mode & 0o777, 0o600);
    t.notMatch(await readFile(saved, 'utf8'), /resolvers/);
    const { signal } = new AbortController();
    await t.rejects(rig.haproxy.resume('192.0.2.1', signal), /does not listen on 192.0.2.1/);
    await rig.haproxy.resume(rig.address, signal);
    t.same(
      [await rig.say('vault.local', '/', ada), await rig.say('vault.local', '/')],
      ['a /', '401'],
      'served without the API',
    );
  },
);
