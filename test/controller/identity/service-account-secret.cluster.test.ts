import t from 'tap';
import { createHttpApiClient } from '../../../src/client/http-api-client.ts';
import { silentLog } from '../../../src/process/log.ts';
import { startRealCluster, until } from '../real-cluster.ts';

/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 120_000 };
t.setTimeout(LONG.timeout);

// https://kubernetes.io/docs/concepts/configuration/secret/#serviceaccount-token-secrets: what dashboards ask people to make.
void t.test('a Secret gets the token of the account that it names, and goes with the account', LONG, async (t) => {
  const { api, apply, kubectl } = await startRealCluster(t, { boards: [] });
  const annotations = { 'kubernetes.io/service-account.name': 'viewer' };
  await apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'viewer' } });
  const type = 'kubernetes.io/service-account-token';
  await apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login', annotations }, type });

  const read = async (key: string): Promise<string> =>
    Buffer.from(await kubectl('get', 'secret', 'login', '-o', `jsonpath={.data.${key}}`), 'base64').toString();
  await until(async () => (await read('token')) !== '');
  t.equal(await read('namespace'), 'default');
  t.match(await read('ca\\.crt'), /BEGIN CERTIFICATE/);

  const token = await read('token');
  const load = async () => ({ ca: api.ca, token });
  const config = { servers: [api.url], files: [], load };
  const client = createHttpApiClient({ config, userAgent: 'test', log: silentLog });
  t.teardown(() => client.close());
  const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const who = async (): Promise<unknown> =>
    client.request('POST', path, { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' });
  t.match(await who(), { status: { userInfo: { username: 'system:serviceaccount:default:viewer' } } });

  await kubectl('delete', 'serviceaccount', 'viewer');
  await until(async () => (await kubectl('get', 'secrets', '-o', 'name')) === '');
  await t.rejects(who(), /Unauthorized/);
});
