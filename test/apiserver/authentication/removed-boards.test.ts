import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { askBoard } from '../../../src/provisioner/board-request.ts';
import { startTestCluster } from '../test-cluster.ts';

t.setTimeout(120_000);

void t.test(
  "a removed board's certificate is refused, and that of a new board of its name is not",
  { timeout: 120_000 },
  async (t) => {
    const cluster = await startTestCluster();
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
  },
);
