import t from 'tap';
import type { Pod } from '../../src/api/objects.ts';
import { pods } from '../../src/client/resources.ts';
import type { ExecSyncResult, RuntimeContainer } from '../../src/host/cri/cri.ts';
import { withHooks } from '../../src/provisioner/copy-hooks.ts';
import { FakeApiClient } from '../fake/api-client.ts';

const DATABASE: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    namespace: 'home',
    name: 'db',
    uid: 'u',
    annotations: { 'bramble/copy-before': 'dump', 'bramble/copy-after': 'tidy' },
  },
  spec: {
    nodeName: 'w1',
    containers: [
      { name: 'sidecar', image: 'i' },
      { name: 'postgres', image: 'i', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
};

void t.test('withHooks() copies between the commands of the pod that has the claim', async (t) => {
  const client = new FakeApiClient(() => new Date(0));
  client.seed(pods, DATABASE, { ...DATABASE, metadata: { ...DATABASE.metadata, namespace: 'other' } });
  const done: string[] = [];
  let exitCode = 0;
  const runtime = {
    listContainers: async (): Promise<readonly RuntimeContainer[]> =>
      ['sidecar', 'postgres'].map((name) => ({
        id: name,
        name,
        sandboxId: 's',
        attempt: 0,
        state: 'running',
        createdAtMs: 0,
        labels: {},
        annotations: {},
        image: 'i',
        imageRef: 'i',
      })),
    execSync: async (id: string, command: readonly string[]): Promise<ExecSyncResult> => {
      done.push(`${id}: ${command.at(-1)}`);
      return { exitCode, stdout: Buffer.alloc(0), stderr: Buffer.from('no room\n') };
    },
  };
  const { signal } = new AbortController();
  const copy = async (): Promise<void> => void done.push('copy');
  const afterwards: string[] = [];
  const claim = { namespace: 'home', claim: 'data', onAfterFailed: (why: string) => void afterwards.push(why) };
  const options = { client, nodeName: 'w1', runtime };
  await withHooks(options, claim, copy, signal);
  t.same(done, ['postgres: dump', 'copy', 'postgres: tidy']);

  exitCode = 1;
  done.length = 0;
  await t.rejects(
    withHooks(options, claim, copy, signal),
    /copy-before .*ended with 1: no room/,
    'the first failure is told',
  );
  t.match(afterwards.join(), /copy-after .*ended with 1/);
  t.notOk(done.includes('copy'), 'no copy of a database that has not come to rest');
});
