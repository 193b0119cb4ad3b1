import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request as httpsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import t, { type Test } from 'tap';
import type { KubeObject } from '../../src/api/objects.ts';
import { StatusError } from '../../src/api/status.ts';
import { runPartServer, type PartServerOptions } from '../../src/board/part-server.ts';
import type { Resource } from '../../src/client/api-client.ts';
import { createLeaderMetrics } from '../../src/client/leader-metrics.ts';
import { configMaps } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { collectProcessMetrics, MetricRegistry } from '../../src/process/metrics.ts';
import { createAuthority, issue, type Authority } from '../../src/pki/pki.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { freePort } from '../fake/free-port.ts';

/** Knows the token `good`, of `prometheus`, who may read /metrics, and answers nothing while `isAway`. */
class ReviewingClient extends FakeApiClient {
  readonly asked: string[] = [];
  isAway = false;

  override async create<T extends KubeObject>(resource: Resource<T>, object: T): Promise<T> {
    if (this.isAway) throw new StatusError('ServiceUnavailable', 'no API server answers');
    const { spec } = object as unknown as { spec: Record<string, unknown> };
    if (resource.kind === 'TokenReview') {
      this.asked.push('token');
      return { ...object, status: { authenticated: spec['token'] === 'good', user: { username: 'prometheus' } } };
    }
    const { verb, path } = spec['nonResourceAttributes'] as Record<string, string>;
    this.asked.push(`${String(spec['user'])} ${verb} ${path}`);
    return {
      ...object,
      status: { allowed: spec['user'] === 'prometheus' && verb === 'get' && path?.startsWith('/metrics') },
    };
  }
}

interface Ask {
  readonly token?: string;
  readonly tls?: { readonly cert: string; readonly key: string };
}

class Served {
  readonly client = new ReviewingClient(() => new Date());
  readonly metrics = new MetricRegistry();
  readonly more = new MetricRegistry();
  isWell = true;
  #port = 0;

  async start(t: Test, options: Partial<PartServerOptions> = {}): Promise<void> {
    this.#port = await freePort();
    const stop = new AbortController();
    const own = {
      bindAddress: '127.0.0.1',
      securePort: this.#port,
      alwaysAllowPaths: ['/healthz', '/livez', '/readyz'],
      ...options,
    };
    const check = async (): Promise<void> => {
      if (!this.isWell) throw new Error('not yet');
    };
    const content = { metrics: [this.metrics, this.more], checks: [{ name: 'synced', isLiveness: false, check }] };
    const running = runPartServer(own, content, { client: this.client, log: silentLog }, stop.signal);
    t.teardown(async () => {
      stop.abort();
      await running;
    });
    const isUp = async (): Promise<boolean> =>
      this.get('/livez').then(
        () => true,
        () => false,
      );
    while (!(await isUp())) await Promise.race([sleep(20), running]);
  }

  async get(path: string, { token, tls }: Ask = {}): Promise<{ code: number; text: string; peer: PeerCertificate }> {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const { promise, resolve, reject } = Promise.withResolvers<{ code: number; text: string; peer: PeerCertificate }>();
    const options = {
      host: '127.0.0.1',
      port: this.#port,
      path,
      headers,
      agent: false,
      rejectUnauthorized: false,
      ...tls,
    };
    httpsRequest(options, (response) => {
      const peer = (response.socket as TLSSocket).getPeerCertificate();
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.once('end', () => resolve({ code: response.statusCode ?? 0, text, peer }));
    })
      .once('error', reject)
      .end();
    return promise;
  }
}

async function certificateOf(authority: Authority, commonName: string, organizations: string[] = []) {
  const usages = ['server', 'client'] as const;
  const subject = { commonName, organizations };
  const { certPem, keyPem } = await issue({ authority, usages, subject, nowMs: Date.now(), lifetimeMs: 3_600_000 });
  return { cert: certPem, key: keyPem };
}

async function served(t: Test, options?: Partial<PartServerOptions>): Promise<Served> {
  const one = new Served();
  await one.start(t, options);
  return one;
}

void t.test('health is told to anybody, by upstream’s paths and words', async (t) => {
  const part = await served(t);
  for (const path of ['/healthz', '/livez', '/readyz']) t.match(await part.get(path), { code: 200, text: 'ok' }, path);
  t.match(await part.get('/healthz?verbose'), { text: '[+]ping ok\n[+]synced ok\nhealthz check passed\n' });
  part.isWell = false;
  t.match(await part.get('/readyz'), { code: 500, text: /^\[-\]synced failed: reason withheld$/m });
  t.match(await part.get('/livez'), { code: 200 }, 'a restart would not help');
  t.same(part.client.asked, []);
  const { text } = await part.get('/metrics/slis', { token: 'good' });
  t.match(text, /^kubernetes_healthcheck\{name="synced",type="readyz"\} 0$/m);
  t.match(text, /^kubernetes_healthchecks_total\{name="synced",type="healthz",status="success"\} 2$/m);
  t.match(text, /^kubernetes_healthchecks_total\{name="synced",type="readyz",status="error"\} 1$/m);
});

void t.test('metrics are told to whom the API server lets read them, whose answers are remembered', async (t) => {
  const part = await served(t);
  createLeaderMetrics(part.metrics, 'kube-scheduler')(true);
  collectProcessMetrics(part.more);
  const answer = await part.get('/metrics', { token: 'good' });
  t.match(answer, { code: 200, text: /^leader_election_master_status\{name="kube-scheduler"\} 1$/m });
  t.match(answer.text, /^process_resident_memory_bytes [1-9]/m);
  await part.get('/metrics', { token: 'good' });
  t.same(part.client.asked, ['token', 'prometheus get /metrics']);
  t.match(await part.get('/none', { token: 'good' }), { code: 403 });
});

void t.test('who shows nothing is anonymous, and a false token is refused', async (t) => {
  const part = await served(t);
  const { code, text } = await part.get('/metrics');
  t.equal(code, 403);
  t.match(JSON.parse(text), {
    kind: 'Status',
    reason: 'Forbidden',
    message: 'forbidden: User "system:anonymous" cannot get path "/metrics"',
  });
  t.match(await part.get('/metrics', { token: 'bad' }), { code: 401, text: /"reason":"Unauthorized"/ });
  part.client.isAway = true;
  t.match(await part.get('/metrics', { token: 'other' }), { code: 401 }, 'while no API server answers');
  t.match(await part.get('/healthz'), { code: 200 });
});

void t.test('client certificates are believed of the authority that the cluster publishes, once it does', async (t) => {
  const [authority, other] = await Promise.all([createAuthority('k', Date.now()), createAuthority('k', Date.now())]);
  const admin = await certificateOf(authority, 'admin', ['system:masters']);
  const forged = await certificateOf(other, 'admin', ['system:masters']);
  const part = await served(t);
  t.match(await part.get('/metrics', { tls: admin }), { code: 403 }, 'not yet');
  const metadata = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
  const data = { 'client-ca-file': authority.certPem };
  part.client.seed(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  let code = 0;
  for (const endMs = Date.now() + 10_000; code !== 200 && Date.now() < endMs; await sleep(100))
    ({ code } = await part.get('/metrics', { tls: admin }));
  t.equal(code, 200, 'asks nobody about system:masters');
  t.match(await part.get('/metrics', { tls: forged }), { code: 403 });
  t.match(await part.get('/nothing', { tls: admin }), { code: 404 });
});

void t.test('the certificate is that of the files, or one of its own', async (t) => {
  t.match((await (await served(t)).get('/healthz')).peer.subjectaltname, /DNS:localhost,.*IP Address:127.0.0.1/);
  const folder = await mkdtemp(join(tmpdir(), 'bramble-part-server-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const authority = await createAuthority('k', Date.now());
  const { cert, key } = await certificateOf(authority, 'scheduler.example');
  const [certFile, keyFile, clientCaFile] = ['crt', 'key', 'ca'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  await Promise.all([writeFile(certFile, cert), writeFile(keyFile, key), writeFile(clientCaFile, authority.certPem)]);
  const part = await served(t, { serving: { certFile, keyFile }, clientCaFile });
  const admin = await certificateOf(authority, 'admin', ['system:masters']);
  const answer = await part.get('/metrics', { tls: admin });
  t.match(answer, { code: 200, peer: { subject: { CN: 'scheduler.example' } } });
  const gone = {
    bindAddress: '127.0.0.1',
    securePort: 1,
    alwaysAllowPaths: [],
    serving: { certFile, keyFile: '/nowhere' },
  };
  const to = { client: part.client, log: silentLog };
  const failure = runPartServer(gone, { metrics: [part.metrics], checks: [] }, to, new AbortController().signal);
  await t.rejects(failure, { code: 'ENOENT' });
  t.notOk(await failure.catch((error: unknown) => error instanceof StatusError));
});
