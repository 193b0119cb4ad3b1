import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { abacAuthorizer, parseAbac, rulesOfPolicies } from '../../../src/apiserver/authorization/abac-authorizer.ts';
import type { AuthorizationAttributes } from '../../../src/apiserver/authorization/authorizer.ts';
import { parseAuthorization } from '../../../src/apiserver/authorization/configuration.ts';
import { createAuthorization } from '../../../src/apiserver/authorization/create-authorizer.ts';
import { readAuthorizers } from '../../../src/apiserver/authorization/read-authorizers.ts';
import { silentLog } from '../../../src/process/log.ts';
import { startHookServer } from '../webhook/hook-server.ts';

const { signal } = new AbortController();

function asked(user: string, verb: string, what: Partial<AuthorizationAttributes>): AuthorizationAttributes {
  return {
    user: { name: user, uid: '', groups: user === '' ? [] : ['system:authenticated', 'cooks'], extra: {} },
    verb,
    isResourceRequest: what.path === undefined,
    group: '',
    version: 'v1',
    resource: 'pods',
    subresource: '',
    namespace: 'kitchen',
    name: '',
    path: '',
    ...what,
  };
}

void t.test('the policies of an ABAC file allow what they do in kube-apiserver', async (t) => {
  const policy = (spec: object): string =>
    JSON.stringify({ apiVersion: 'abac.authorization.kubernetes.io/v1beta1', kind: 'Policy', spec });
  const lines = [
    '# of the kitchen',
    policy({ user: 'ada', namespace: 'kitchen', resource: 'pods', apiGroup: '*', readonly: true }),
    '',
    policy({ group: '*', nonResourcePath: '/version*' }),
    policy({ group: 'cooks', user: 'bo', namespace: '*', resource: '*', apiGroup: 'apps' }),
    '{"user":"old","namespace":"attic"}',
  ];
  const authorizer = abacAuthorizer(parseAbac(lines.join('\n')));
  const result = async (...args: Parameters<typeof asked>): Promise<string> =>
    (await authorizer.authorize(asked(...args), signal)).result;
  t.equal(await result('ada', 'list', {}), 'allow');
  t.equal(await result('ada', 'create', {}), 'no-opinion', 'may only read');
  t.equal(await result('ada', 'list', { namespace: 'attic' }), 'no-opinion');
  t.equal(await result('eve', 'get', { path: '/version/x' }), 'allow');
  t.equal(await result('', 'get', { path: '/version' }), 'no-opinion', 'all are those who are known');
  t.equal(await result('bo', 'delete', { group: 'apps', resource: 'deployments' }), 'allow');
  t.equal(await result('bo', 'delete', {}), 'no-opinion');
  t.equal(await result('old', 'delete', { namespace: 'attic', group: 'apps' }), 'allow', 'a line without a version');
  t.same(rulesOfPolicies(parseAbac(lines.join('\n')), asked('ada', '', {}).user, 'kitchen'), [
    { verbs: ['get', 'list', 'watch'], apiGroups: ['*'], resources: ['pods'] },
  ]);
  t.throws(() => parseAbac('\n{"kind":"Policy"}'), /^ABAC policy file: line 2: must be a Policy of/);
});

void t.test('an AuthorizationConfiguration says who is asked about what, and may change', async (t) => {
  const questions: unknown[] = [];
  const hook = await startHookServer((body) => {
    questions.push((body as { spec: object }).spec);
    return { ...(body as object), status: { allowed: true } };
  });
  t.teardown(() => hook.close());
  const identity = { ca: Buffer.from(hook.caBundle, 'base64').toString() };
  const file = join(t.testdir(), 'authorization.json');
  const webhook = (kubeConfigFile: string, expression: string) => ({
    type: 'Webhook',
    name: kubeConfigFile.slice(1),
    webhook: {
      timeout: '10s',
      subjectAccessReviewVersion: 'v1',
      matchConditionSubjectAccessReviewVersion: 'v1',
      failurePolicy: 'Deny',
      connectionInfo: { type: 'KubeConfigFile', kubeConfigFile },
      matchConditions: [{ expression }],
    },
  });
  const write = async (...authorizers: object[]): Promise<void> =>
    writeFile(
      file,
      JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthorizationConfiguration', authorizers }),
    );
  await write(
    webhook('/there', "has(request.resourceAttributes) && request.resourceAttributes.namespace == 'kitchen'"),
    webhook('/gone', "request.user == 'eve'"),
    webhook('/odd', "request.resourceAttributes.namespace == 'cellar'"),
  );
  const readServer = (name: string) => () =>
    name === '/there' ? Promise.resolve({ url: hook.url, identity }) : Promise.reject(new Error('gone'));
  const settings = await readAuthorizers({ modes: [], configuration: { file, readServer } }, silentLog);
  const { authorizer } = createAuthorization(settings);
  const result = async (...args: Parameters<typeof asked>): Promise<string> =>
    (await authorizer.authorize(asked(...args), signal)).result;
  t.equal(await result('ada', 'list', {}), 'allow');
  t.equal(await result('ada', 'list', { namespace: 'attic' }), 'no-opinion', 'no condition is met');
  t.equal(await result('eve', 'list', { namespace: 'attic' }), 'deny', 'who must be asked does not answer');
  t.equal(await result('ada', 'get', { path: '/version' }), 'deny', 'a condition that cannot be evaluated');
  t.same(createAuthorization(settings).rulesFor(asked('ada', '', {}).user, 'kitchen'), {
    rules: [],
    gaps: Array.from({ length: 3 }, () => 'webhook authorizer does not support user rule resolution'),
  });
  t.match(questions, [{ user: 'ada', resourceAttributes: { namespace: 'kitchen', resource: 'pods', verb: 'list' } }]);
});

void t.test('parseAuthorization() names all that is wrong', (t) => {
  const parse = (authorizers: unknown) => () =>
    parseAuthorization(
      JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthorizationConfiguration', authorizers }),
      () => () => Promise.reject(new Error('none')),
    );
  t.throws(parse([]), /at least one authorization mode/);
  t.throws(
    parse([
      { type: 'RBAC', name: 'a' },
      { type: 'RBAC', name: 'a', webhook: {} },
    ]),
    /name: is there twice.*type: is there twice.*webhook: may only/,
  );
  t.throws(
    parse([
      { type: 'Webhook', name: 'a', webhook: { timeout: '40s', matchConditions: [{ expression: 'request.x' }] } },
    ]),
    /<= 30s.*subjectAccessReviewVersion.*failurePolicy.*connectionInfo.*must be v1 if match conditions.*matchConditions\[0\].expression: compilation failed/s,
  );
  t.end();
});
