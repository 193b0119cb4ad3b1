import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { CertificateKeeper } from '../../../src/ingress/acme/certificate-keeper.ts';
import { failuresIn } from '../../../src/ingress/acme/order-failures.ts';
import { secrets } from '../../../src/client/resources.ts';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import { type Clock, systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { until } from '../../controller/real-cluster.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';

void t.test('three boards order as one, wait as a rate limit asks, and keep the first cause', async (t) => {
  let nowMs = Date.now();
  const root = await createAuthority('Root', nowMs);
  const own = await issue({
    authority: root,
    subject: { commonName: 'x' },
    altNames: ['127.0.0.1'],
    usages: ['server'],
    nowMs,
    lifetimeMs: 86_400_000,
  });
  let orders = 0;
  const server = createServer({ cert: own.certPem, key: own.keyPem }, (_, response) => {
    orders += 1;
    const refusal =
      orders === 1
        ? { detail: 'port 80 is closed' }
        : { type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too many' };
    response.writeHead(429, { 'retry-after': '7200' }).end(JSON.stringify(refusal));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const settings = {
    email: 'me@home',
    directory: `https://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    dnsHook: '',
    authority: root.certPem,
  };
  // The wall clock moves by hand; the keepers look every few milliseconds. Time stands still for Leases, so none runs out.
  const clock: Clock = {
    nowMs: () => nowMs,
    monotonicMs: () => 0,
    sleepMs: async (ms, signal) => systemClock.sleepMs([2000, 10_000, 60_000].includes(ms) ? 20 : ms, signal),
  };
  const client = createFakeApiClient();
  const stop = new AbortController();
  const keepers = ['c1', 'c2', 'c3'].map(
    (identity) => new CertificateKeeper({ client, identity, clock, log: silentLog, onProblems: () => undefined }),
  );
  for (const keeper of keepers) await keeper.thumbprint(stop.signal);
  for (const keeper of keepers) keeper.want([{ secret: 'home/blog', hosts: ['blog.example.org'] }], settings);
  const running = Promise.all(keepers.map(async (keeper) => keeper.run(stop.signal)));
  t.teardown(async () => {
    stop.abort();
    await running;
    server.close();
  });
  const failure = async () => failuresIn(await client.get(secrets, 'kube-system', 'bramble-acme-account'))['home/blog'];

  await until(() => keepers.every((keeper) => keeper.problemOf('home/blog') === 'port 80 is closed'));
  t.equal(orders, 1);
  nowMs += 61_000;
  await until(async () => (await failure())?.count === 2);
  t.has(await failure(), { why: 'port 80 is closed', untilMs: nowMs + 7_200_000 });
  t.equal(orders, 2);
  keepers[0]?.want([{ secret: 'home/blog', hosts: ['www.example.org'] }], settings);
  t.equal(keepers[0]?.problemOf('home/blog'), undefined, 'other hosts start afresh');
});
