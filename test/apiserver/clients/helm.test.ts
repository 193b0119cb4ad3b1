import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { formatYaml } from '../../../src/api/yaml.ts';
import { twin } from '../../cli/twin/twin-cluster.ts';
import { startRealCluster } from '../../controller/real-cluster.ts';

/** Helm 4 as people use it, with the chart that `helm create` makes: the PATH's, or the one of BRAMBLE_TWIN_DIR. */

const program = existsSync(twin('helm')) ? twin('helm') : 'helm';
const { status, stdout } = spawnSync(program, ['version', '--short'], { encoding: 'utf8' });
const skip = status === 0 && stdout.startsWith('v4') ? false : 'there is no Helm 4 on the PATH nor in BRAMBLE_TWIN_DIR';

/** A kind of the chart's own, and an object of it. */
const CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'pages.demo.test' },
  spec: {
    group: 'demo.test',
    scope: 'Namespaced',
    names: { kind: 'Page', plural: 'pages', singular: 'page' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { text: { type: 'string' } } } },
      },
    ],
  },
};
const PAGE = '{apiVersion: demo.test/v1, kind: Page, metadata: {name: page}, text: {{ .Values.text }}}\n';

function hook(when: string): string {
  const container = { name: 'hook', image: 'busybox:1' };
  return formatYaml({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: when, annotations: { 'helm.sh/hook': when } },
    spec: { template: { spec: { restartPolicy: 'Never', containers: [container] } } },
  });
}

void t.test('Helm 4 before our API server and controllers', { skip, timeout: 300_000 }, async (t) => {
  const { api, boards, kubectl } = await startRealCluster(t);
  boards.exitCodeOf = ({ spec }) => (spec?.restartPolicy === 'Never' ? 0 : undefined);
  boards.isReady = ({ spec }) => spec?.containers[0]?.image?.startsWith('nginx:') === true;
  const env = { ...process.env, KUBECONFIG: join(api.folder, 'kubeconfig'), HOME: api.folder };
  const helm = async (...argv: string[]): Promise<string> =>
    (await promisify(execFile)(program, argv, { env, cwd: api.folder })).stdout;
  const wait = ['--wait', '--timeout=60s'];

  await helm('create', 'demo');
  const write = async (name: string, text: string): Promise<void> => writeFile(join(api.folder, 'demo', name), text);
  await mkdir(join(api.folder, 'demo/crds'));
  await write('crds/pages.yaml', formatYaml(CRD));
  await write('templates/page.yaml', PAGE);
  for (const when of ['pre-install', 'post-upgrade', 'pre-delete']) await write(`templates/${when}.yaml`, hook(when));

  await t.test('install brings the chart’s kinds, runs its hooks and waits until all is ready', async (t) => {
    t.match(await helm('install', 'demo', './demo', '--set=text=one', ...wait), 'STATUS: deployed');
    t.match(await kubectl('get', 'deployment', 'demo'), /demo +1\/1/);
    t.equal(await kubectl('get', 'pages', '-o=jsonpath={.items[*].text}'), 'one');
    t.equal(await kubectl('get', 'jobs', '-o=name'), 'job.batch/pre-install');
  });

  await t.test('test runs the chart’s own tests', async (t) => {
    t.match(await helm('test', 'demo'), /Phase: +Succeeded/);
  });

  await t.test('upgrade changes what is asked, and leaves to others what they have set', async (t) => {
    await helm('upgrade', 'demo', './demo', '--set=text=two,replicaCount=2', ...wait);
    t.match(await kubectl('get', 'deployment', 'demo'), /demo +2\/2/);
    await kubectl('scale', 'deployment', 'demo', '--replicas=3');
    const again = ['upgrade', 'demo', './demo', '--set=text=three', ...wait];
    await t.rejects(
      helm(...again),
      /conflict with "kubectl" with subresource "scale" using apps\/v1: \.spec\.replicas/,
    );
    await helm(...again, '--force-conflicts');
    t.match(await kubectl('get', 'deployment', 'demo'), /demo +1\/1/);
  });

  await t.test('an upgrade that never gets ready is rolled back', async (t) => {
    const broken = ['upgrade', 'demo', './demo', '--set=text=four,image.repository=broken', '--rollback-on-failure'];
    await t.rejects(helm(...broken, '--timeout=5s'), /has been rolled back/);
    t.equal(await kubectl('get', 'pages', '-o=jsonpath={.items[*].text}'), 'three');
  });

  await t.test('rollback and uninstall', async (t) => {
    await helm('rollback', 'demo', '1', ...wait);
    t.equal(await kubectl('get', 'pages', '-o=jsonpath={.items[*].text}'), 'one');
    await helm('uninstall', 'demo', ...wait);
    t.equal(await kubectl('get', 'deployments,pages,services,secrets', '-o=name'), 'service/kubernetes');
    t.match(await kubectl('get', 'crd', '-o=name'), 'pages.demo.test', 'kinds stay: others may use them');
  });
});
