import t from 'tap';
import { call } from './http-client.ts';
import { startTestCluster } from './test-cluster.ts';
import { Empty } from '../empty.ts';

interface Stored {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly { manager: string; operation: string; subresource?: string; fieldsV1: object }[];
  };
  readonly spec: { readonly replicas: number; readonly template: object };
}

function deployment(name: string, replicas: number, more = ''): string {
  return `
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: ${name}}
    spec:
      replicas: ${replicas}
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: "web:1", ports: [{containerPort: 80}]}]}
      ${more}
  `;
}

void t.test('server-side apply by kubectl', async (t) => {
  const cluster = await startTestCluster();
  t.teardown(() => cluster.close());
  const { kubectl } = cluster;
  const apply = (manifest: string, ...options: string[]): Promise<string> =>
    kubectl(['apply', '--server-side', ...options, '-f', '-'], manifest);
  const get = async (name: string): Promise<Stored> => {
    const text = await kubectl(['get', 'deployment', name, '-o', 'json', '--show-managed-fields']);
    return JSON.parse(text) as Stored;
  };
  const managers = async (name: string): Promise<string[]> =>
    ((await get(name)).metadata.managedFields ?? []).map(
      ({ manager, operation, subresource = '' }) => `${operation} ${manager} ${subresource}`,
    );

  await t.test('creates, and changes nothing when nothing has changed', async (t) => {
    t.match(await apply(deployment('web', 1)), /serverside-applied/);
    const { metadata } = await get('web');
    await apply(deployment('web', 1));
    t.same((await get('web')).metadata, metadata);
    t.same(await managers('web'), ['Apply kubectl ']);
  });

  await t.test('a scaled Deployment is a conflict, until it is forced', async (t) => {
    await kubectl(['scale', 'deployment', 'web', '--replicas=4']);
    const conflict = /conflict with "kubectl" with subresource "scale" using apps\/v1: \.spec\.replicas/;
    await t.rejects(apply(deployment('web', 2)), conflict);
    await apply(deployment('web', 2), '--force-conflicts');
    t.equal((await get('web')).spec.replicas, 2);
    t.same(await managers('web'), ['Apply kubectl ']);
  });

  await t.test('a dry run and a diff say what would be, and store nothing', async (t) => {
    const { metadata } = await get('web');
    const dry = JSON.parse(await apply(deployment('web', 3), '--dry-run=server', '-o', 'json')) as Stored;
    t.equal(dry.spec.replicas, 3);
    const diff = await kubectl(['diff', '--server-side', '-f', '-'], deployment('web', 3)).catch(
      (error: unknown) => (error as { stdout: string }).stdout, // kubectl ends with 1 when there is a difference
    );
    t.match(diff, /-\s+replicas: 2\n\+\s+replicas: 3/);
    t.same((await get('web')).metadata, metadata);
  });

  await t.test('takes over what was applied from the client’s side', async (t) => {
    await kubectl(['apply', '-f', '-'], deployment('old', 1, 'minReadySeconds: 5'));
    await apply(deployment('old', 2));
    const { spec, metadata } = await get('old');
    t.equal(spec.replicas, 2);
    t.notOk('minReadySeconds' in spec, 'what the new configuration leaves out goes');
    t.match(metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'], /"replicas":2/);
    t.match(await kubectl(['apply', '-f', '-'], deployment('old', 3)), /configured/, 'and back again');
  });

  await t.test('prunes what is no longer applied', async (t) => {
    const maps = (...names: string[]): string =>
      names
        .map((name) => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, labels: {of: us}}`)
        .join('\n---\n');
    const left = (): Promise<string> => kubectl(['get', 'configmaps', '-l', 'of=us', '-o', 'name']);
    const prune = ['apply', '--prune', '-l', 'of=us', '--prune-allowlist=core/v1/ConfigMap', '-f', '-'];
    await kubectl(['apply', '-f', '-'], maps('a', 'b'));
    t.match(await kubectl(prune, maps('b', 'c')), 'configmap/a pruned');
    t.equal(await left(), 'configmap/b\nconfigmap/c\n');
  });

  await t.test('status is applied apart from the rest', async (t) => {
    const path = '/apis/apps/v1/namespaces/default/deployments/web';
    const config = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' } };
    const headers = { 'content-type': 'application/apply-patch+yaml' };
    const body = { ...config, spec: { replicas: 9 }, status: { replicas: 2 } };
    const answer = await call(cluster, 'PATCH', `${path}/status?fieldManager=me`, { headers, body });
    t.match(answer.json, { spec: { replicas: 2 }, status: { replicas: 2 } });
    const { managedFields = [] } = (await get('web')).metadata;
    t.match(
      managedFields.find(({ manager }) => manager === 'me'),
      { subresource: 'status', fieldsV1: { 'f:status': { 'f:replicas': Empty } } },
    );
    const missing = await call(cluster, 'PATCH', `${path}x/status?fieldManager=me`, {
      headers,
      body: { ...body, metadata: { name: 'webx' } },
    });
    t.equal(missing.code, 404, 'a status is no object');
  });

  await t.test('refuses what the schema does not know, in upstream’s words', async (t) => {
    const words =
      /failed to create typed patch object \(default\/web; apps\/v1, Kind=Deployment\): \.spec\.colour: field/;
    await t.rejects(apply(deployment('web', 1, 'colour: red'), '--validate=false'), words);
  });

  await t.test('a client can forget the owners', async (t) => {
    const patch = '{"metadata":{"managedFields":[{}]}}';
    await kubectl(['patch', 'deployment', 'web', '--type=merge', '-p', patch]);
    t.same(await managers('web'), []);
    await kubectl(['label', 'deployment', 'web', 'a=b']);
    t.same(await managers('web'), [], 'who updates such an object is not noted');
    await apply(deployment('web', 2));
    t.match(await managers('web'), ['Apply kubectl ', 'Update before-first-apply ']);
  });
});
