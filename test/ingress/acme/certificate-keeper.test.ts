import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import type { Secret } from '../../../src/api/objects.ts';
import { secrets } from '../../../src/client/resources.ts';
import { systemClock, type Clock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { readCertificate } from '../../../src/pki/pki.ts';
import type { AcmeSettings } from '../../../src/ingress/acme/acme-settings.ts';
import { CertificateKeeper } from '../../../src/ingress/acme/certificate-keeper.ts';
import { twin } from '../../cli/twin/twin-cluster.ts';
import { FakeAcmeAuthority, type Proofs } from '../../fake/acme-authority.ts';
import { createFakeApiClient, type FakeApiClient } from '../../fake/api-client.ts';
import { type Authority, startPebble } from './pebble.ts';

/** Nobody waits for a minute here. */
const clock: Clock = { ...systemClock, sleepMs: async (ms, signal) => systemClock.sleepMs(Math.min(ms, 20), signal) };

interface World {
  readonly client: FakeApiClient;
  readonly keeper: CertificateKeeper;
  /** Has the Secret kept; settles when it is there, or there is a problem. */
  keep(secret: string, host: string, settings?: Partial<AcmeSettings>): Promise<void>;
}

async function open(t: Test, authority: Authority): Promise<World> {
  const client = createFakeApiClient();
  const stop = new AbortController();
  let heard = Promise.withResolvers<void>();
  const onProblems = (): void => heard.resolve();
  const keeper = new CertificateKeeper({ client, identity: 'c1', clock, log: silentLog, onProblems });
  const running = keeper.run(stop.signal);
  t.teardown(async () => {
    stop.abort();
    await running;
    await authority.stop();
  });
  return {
    client,
    keeper,
    async keep(secret, host, settings = {}) {
      heard = Promise.withResolvers<void>();
      const own = { email: 'me@home', directory: authority.url('/directory'), dnsHook: '', authority: authority.root };
      keeper.want([{ secret, hosts: [host] }], { ...own, ...settings });
      await heard.promise;
    },
  };
}

const namesIn = ({ data }: Secret): readonly string[] =>
  readCertificate(Buffer.from(data?.['tls.crt'] ?? '', 'base64').toString('utf8')).altNames;

const AUTHORITIES = [
  {
    name: 'the fake',
    start: async (proofs: Proofs) => FakeAcmeAuthority.start(proofs),
    refusal: 'no such proof',
    skip: false,
  },
  {
    name: 'Pebble',
    start: startPebble,
    refusal: 'The key authorization file .* "the router"',
    skip: existsSync(twin('pebble')) ? false : 'needs pebble in BRAMBLE_TWIN_DIR: see test/cli/twin/README.md',
  },
];

for (const { name, start, refusal, skip } of AUTHORITIES) {
  const who = `CertificateKeeper, with ${name},`;

  void t.test(`${who} proves a host by its page, and puts the certificate into the Secret`, { skip }, async (t) => {
    const page = async (_: string, path: string): Promise<string> =>
      `${path.split('/').at(-1)}.${await world.keeper.thumbprint(new AbortController().signal)}`;
    const world = await open(t, await start({ page }));
    await world.keep('home/photos', 'photos.example.org');
    t.equal(world.keeper.problemOf('home/photos'), undefined);
    const secret = await world.client.get(secrets, 'home', 'photos');
    t.same(namesIn(secret), ['photos.example.org']);
    t.equal(secret.type, 'kubernetes.io/tls');
  });

  void t.test(`${who} says why a host is not proven, and leaves Secrets of others alone`, { skip }, async (t) => {
    const world = await open(t, await start({ page: async () => 'the router' }));
    await world.keep('home/photos', 'photos.example.org');
    t.match(world.keeper.problemOf('home/photos'), new RegExp(`^photos.example.org is not proven: ${refusal}$`));
    await t.rejects(world.client.get(secrets, 'home', 'photos'), /not found/);
  });

  void t.test(`${who} has a program of the owner write the records of a wildcard`, { skip }, async (t) => {
    const records = new Map<string, string[]>();
    const hook = createServer((request, response) => {
      void (async () => {
        const chunks: Buffer[] = [];
        for await (const chunk of request) chunks.push(chunk as Buffer);
        const { fqdn, value } = JSON.parse(Buffer.concat(chunks).toString('utf8')) as { fqdn: string; value: string };
        const isKnown = request.headers.authorization === `Basic ${Buffer.from('ada:p@ss').toString('base64')}`;
        if (!isKnown) response.statusCode = 401;
        else if (request.url === '/home/present') records.set(fqdn, [value]);
        else if (request.url === '/home/cleanup') records.delete(fqdn);
        response.end();
      })();
    }).listen(0, '127.0.0.1');
    await once(hook, 'listening');
    t.teardown(() => hook.close());
    const world = await open(t, await start({ records: (name) => records.get(name) ?? [] }));
    const dnsHook = `http://ada:p%40ss@127.0.0.1:${(hook.address() as AddressInfo).port}/home/`;
    await world.keep('home/all', '*.example.org', { dnsHook: dnsHook.replace('p%40ss', 'wrong') });
    t.match(world.keeper.problemOf('home/all'), /^the DNS hook at http:..127.0.0.1:\d+ did not write .* HTTP 401$/);
    await world.keep('home/all', '*.example.org', { dnsHook });
    t.equal(world.keeper.problemOf('home/all'), undefined);
    t.same(namesIn(await world.client.get(secrets, 'home', 'all')), ['*.example.org']);
    t.equal(records.size, 0, 'the records are cleared away');
  });
}
