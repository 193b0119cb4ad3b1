import type { IncomingHttpHeaders } from 'node:http';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import { call } from '../http-client.ts';
import { startTestCluster, type TestCluster, type TestClusterOptions } from '../test-cluster.ts';
import { type Answer, startHookServer } from '../webhook/hook-server.ts';

const GROUP = '/apis/fruit.example.com/v1';
const RESOURCES = {
  kind: 'APIResourceList',
  groupVersion: 'fruit.example.com/v1',
  resources: [
    { name: 'apples', singularName: 'apple', namespaced: true, kind: 'Apple', verbs: ['get', 'list'] },
    { name: 'apples/status', singularName: '', namespaced: true, kind: 'Apple', verbs: ['get'] },
  ],
};
const OPEN_API_2 = {
  paths: { [`${GROUP}/apples`]: { get: { schema: { $ref: '#/definitions/Apple' } } }, '/other': {} },
  definitions: { Apple: { properties: { seed: { $ref: '#/definitions/Seed' } } }, Seed: {}, Other: {} },
};
const APPLES = {
  kind: 'AppleList',
  apiVersion: 'fruit.example.com/v1',
  metadata: {},
  items: [{ kind: 'Apple', apiVersion: 'fruit.example.com/v1', metadata: { name: 'red', namespace: 'default' } }],
};

interface FrontProxy {
  readonly caPem: string;
  readonly options: Required<Pick<TestClusterOptions, 'proxyClient' | 'requestHeader'>>;
}

/** The authority of front proxies, and settings with a certificate of it. */
async function frontProxy(t: Test): Promise<FrontProxy> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-front-proxy-'));
  const authority = await createAuthority('front-proxy-ca', Date.now());
  const client = await issue({
    authority,
    subject: { commonName: 'front-proxy-client' },
    usages: ['client'],
    altNames: [],
    lifetimeMs: 3_600_000,
    nowMs: Date.now(),
  });
  const file = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text);
    return join(folder, name);
  };
  t.teardown(() => rm(folder, { recursive: true }));
  const proxyClient = {
    certFile: await file('proxy.crt', client.certPem),
    keyFile: await file('proxy.key', client.keyPem),
  };
  const requestHeader = { clientCaFile: await file('ca.crt', authority.certPem), allowedNames: ['front-proxy-client'] };
  return { caPem: authority.certPem, options: { proxyClient, requestHeader } };
}

/** An API server with an APIService `v1.fruit.example.com`, behind which `answer` is. */
async function withRemote(t: Test, answer: Answer): Promise<TestCluster> {
  const { caPem, options } = await frontProxy(t);
  const remote = await startHookServer(answer, caPem);
  const cluster = await startTestCluster(options);
  t.teardown(async () => {
    await cluster.close();
    await remote.close();
  });
  const service = {
    metadata: { name: 'hook', namespace: 'tools' },
    spec: { type: 'ExternalName', externalName: 'localhost' },
  };
  const apiService = {
    metadata: { name: 'v1.fruit.example.com' },
    spec: {
      group: 'fruit.example.com',
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 10,
      service: { namespace: 'tools', name: 'hook', port: remote.port },
      caBundle: remote.caBundle,
    },
  };
  await call(cluster, 'POST', '/api/v1/namespaces', { body: { metadata: { name: 'tools' } } });
  const made = [
    await call(cluster, 'POST', '/api/v1/namespaces/tools/services', { body: service }),
    await call(cluster, 'POST', '/apis/apiregistration.k8s.io/v1/apiservices', { body: apiService }),
  ];
  t.same(
    made.map(({ code }) => code),
    [201, 201],
  );
  return cluster;
}

const waitFor = (cluster: TestCluster, condition: string): Promise<string> =>
  cluster.kubectl(['wait', `--for=condition=${condition}`, 'apiservice/v1.fruit.example.com', '--timeout=20s']);

void t.test('a group version of another server is discovered and passed on with who asks', async (t) => {
  const seen: { url: string; headers: IncomingHttpHeaders }[] = [];
  const cluster = await withRemote(t, (_body, response, { url = '', headers }) => {
    seen.push({ url, headers });
    if (url === GROUP) return RESOURCES;
    if (url === '/openapi/v3')
      return { paths: { [GROUP.slice(1)]: { serverRelativeURL: `/openapi/v3${GROUP}?hash=1` } } };
    if (url.startsWith('/openapi/v3/')) return { openapi: '3.0.0' };
    if (url === '/openapi/v2') return OPEN_API_2;
    if (url.startsWith(`${GROUP}/namespaces/default/apples`)) return APPLES;
    response.writeHead(404).end();
    return undefined;
  });
  await waitFor(cluster, 'Available');
  t.match(
    await cluster.kubectl(['api-resources', '--api-group=fruit.example.com']),
    /apples .*fruit.example.com\/v1 +true +Apple/,
  );
  t.match(await cluster.kubectl(['get', 'apples']), /red/);

  const headers = { 'x-remote-user': 'somebody', 'x-remote-group': 'else' };
  const answer = await call(cluster, 'GET', `${GROUP}/namespaces/default/apples?limit=5`, { headers });
  t.same(answer.json, APPLES);
  const { url, headers: passed } = seen.at(-1) ?? {};
  t.equal(url, `${GROUP}/namespaces/default/apples?limit=5`);
  t.match(passed, { 'x-remote-user': 'kubernetes-admin', 'x-remote-group': 'system:masters, system:authenticated' });

  t.match((await call(cluster, 'GET', '/openapi/v3')).json, {
    paths: { 'apis/fruit.example.com/v1': { serverRelativeURL: `/openapi/v3${GROUP}?hash=1` } },
  });
  t.same((await call(cluster, 'GET', `/openapi/v3${GROUP}`)).json, { openapi: '3.0.0' });
  const { paths = {}, definitions = {} } = (await call(cluster, 'GET', '/openapi/v2')).json ?? {};
  t.ok(`${GROUP}/apples` in (paths as object) && '/api/v1/pods' in (paths as object));
  t.ok(
    'Apple' in (definitions as object) && 'Seed' in (definitions as object) && !('Other' in (definitions as object)),
  );
  const user = await cluster.issueClient('nobody');
  t.equal((await call(cluster, 'GET', `${GROUP}/namespaces/default/apples`, { identity: user })).code, 403);
});

void t.test('a server that answers garbage, or not at all, is said to be unavailable and harms nobody', async (t) => {
  let isBroken = true;
  const cluster = await withRemote(t, (_body, response, { url }) => {
    if (!isBroken) return url === GROUP ? RESOURCES : {};
    response.writeHead(500).end('[[[');
    return undefined;
  });
  await waitFor(cluster, 'Available=false');
  t.match(
    await cluster.kubectl(['get', 'apiservices']),
    /^v1\.fruit\.example\.com +tools\/hook +False \(FailedDiscoveryCheck\)/m,
  );
  t.match(await call(cluster, 'GET', `${GROUP}/apples`), {
    code: 503,
    json: { message: 'the server is currently unable to handle the request' },
  });
  t.match(await cluster.kubectl(['get', 'namespaces']), /tools/);
  isBroken = false;
  await waitFor(cluster, 'Available');
});

void t.test('an APIService that leads back to the API server ends there', async (t) => {
  const cluster = await startTestCluster((await frontProxy(t)).options);
  t.teardown(() => cluster.close());
  const port = Number(new URL(cluster.url).port);
  const service = { metadata: { name: 'self' }, spec: { type: 'ExternalName', externalName: 'localhost' } };
  await call(cluster, 'POST', '/api/v1/namespaces/default/services', { body: service });
  const spec = { group: 'self.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 10 };
  const path = '/apis/apiregistration.k8s.io/v1/apiservices';
  const made = await call(cluster, 'POST', path, {
    body: {
      metadata: { name: 'v1.self.example.com' },
      spec: { ...spec, insecureSkipTLSVerify: true, service: { namespace: 'default', name: 'self', port } },
    },
  });
  t.equal(made.code, 201);
  const conditions = [{ type: 'Available', status: 'True' }]; // somebody says so
  const headers = { 'content-type': 'application/merge-patch+json' };
  await call(cluster, 'PATCH', `${path}/v1.self.example.com/status`, { headers, body: { status: { conditions } } });
  t.equal((await call(cluster, 'GET', '/apis/self.example.com/v1/things')).code, 503);
});

void t.test('own group versions have APIServices, too', async (t) => {
  const cluster = await startTestCluster();
  t.teardown(() => cluster.close());
  await cluster.kubectl(['wait', '--for=create', 'apiservice/v1.apps', '--timeout=20s']);
  t.match(await cluster.kubectl(['get', 'apiservice', 'v1.apps']), /v1\.apps +Local +True/);
});
