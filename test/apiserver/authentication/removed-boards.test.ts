import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import { askBoard } from '../../../src/provisioner/board-request.ts';
import { startTestCluster } from '../test-cluster.ts';

t.setTimeout(120_000);

void t.test(
  "a removed board's certificate is refused, and that of a new board of its name is not",
  { timeout: 120_000 },
  async (t) => {
    const cluster = await startTestCluster({ renewsExpiredBoards: true });
    t.teardown(async () => cluster.close());
    const { signal } = new AbortController();
    const certificateOf = async (board: string) => cluster.issueClient(`system:node:${board}`, ['system:nodes']);
    const status = async ({ certPem: cert, keyPem: key }: { certPem: string; keyPem: string }): Promise<number> =>
      (await askBoard(`${cluster.url}/api/v1/services`, { tls: { cert, key, ca: cluster.ca }, method: 'GET' }, signal))
        .status;
    const [old, other] = [await certificateOf('w1'), await certificateOf('w2')];
    while ((await status(old)) !== 200) await sleep(50);
    const create = async () =>
      cluster.kubectl(['create', 'configmap', 'bramble-removed-w1', '--namespace=kube-system']);
    // The server makes its namespaces after it has begun to listen.
    while ((await create().catch(() => undefined)) === undefined) await sleep(200);
    while ((await status(old)) === 200) await sleep(50);
    t.equal(await status(old), 401);
    t.equal(await status(other), 200);
    // Both times are whole seconds.
    await sleep(1_100);
    t.equal(await status(await certificateOf('w1')), 200);

    const ask = async (
      path: string,
      { certPem: cert, keyPem: key }: typeof old,
      method: 'GET' | 'POST' = 'GET',
    ): Promise<number> =>
      (await askBoard(cluster.url + path, { tls: { cert, key, ca: cluster.ca }, method }, signal)).status;
    const dead = async (board: string, authority = cluster.authority) => {
      const subject = { commonName: `system:node:${board}`, organizations: ['system:nodes'] };
      return issue({ authority, subject, usages: ['client'], nowMs: Date.now() - 7_200_000, lifetimeMs: 3_600_000 });
    };
    const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'ann' } };
    const items = [
      { ...role, rules: [{ apiGroups: [''], resources: ['nodes/proxy', 'nodes/members'], verbs: ['create'] }] },
      {
        ...role,
        kind: 'ClusterRoleBinding',
        roleRef: { kind: 'ClusterRole', name: 'ann' },
        subjects: [{ kind: 'User', name: 'ann' }],
      },
      ...['w1', 'w2'].map((name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })),
    ];
    await cluster.kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const boxed = await dead('w2');
    while ((await ask(requests, boxed)) !== 200) await sleep(50);
    t.equal(await status(boxed), 401, 'an expired certificate opens nothing but requests for a new one');
    t.equal(await ask(requests, await dead('w1')), 401, 'nor those for a removed board');
    t.equal(await ask(requests, await dead('w3')), 401, 'or one without a Node');
    t.equal(
      await ask(requests, await dead('w2', await createAuthority('kubernetes', Date.now()))),
      401,
      'or of another authority',
    );

    // This server reaches no boards, and says 405 to one who may.
    const ann = await cluster.issueClient('ann');
    const call = async (name: string): Promise<number> => ask(`/api/v1/nodes/c9:10260/proxy${name}`, ann, 'POST');
    while ((await call('/_calls/members')) === 403) await sleep(50);
    const calls = ['/_calls/members', '/_calls/remove-member', '/_calls/offer-recovery', '%2F_calls/recovery-part'];
    t.same(await Promise.all(calls.map(call)), [405, 405, 403, 403], 'the recovery file takes a right of its own');
  },
);
