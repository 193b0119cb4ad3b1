import t from 'tap';
import { startRealCluster, until } from '../real-cluster.ts';

/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 120_000 };
t.setTimeout(LONG.timeout);

const definition = (stored: string): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'doors.home.io' },
  spec: {
    group: 'home.io',
    scope: 'Namespaced',
    names: { plural: 'doors', kind: 'Door' },
    versions: ['v1', 'v2'].map((name) => ({
      name,
      served: true,
      storage: name === stored,
      schema: { openAPIV3Schema: { type: 'object' } },
    })),
  },
});

const migration = (name: string, resource: object): object => ({
  apiVersion: 'storagemigration.k8s.io/v1beta1',
  kind: 'StorageVersionMigration',
  metadata: { name },
  spec: { resource },
});

void t.test('a migration has all objects stored in the new version, so that the old one can go', LONG, async (t) => {
  const { apply, kubectl } = await startRealCluster(t, { boards: [] });
  await apply(definition('v1'));
  await kubectl('wait', '--for=condition=established', 'crd/doors.home.io', '--timeout=30s');
  await apply({ apiVersion: 'home.io/v1', kind: 'Door', metadata: { name: 'front', namespace: 'default' } });
  const version = (): Promise<string> => kubectl('get', 'door', 'front', '-o=jsonpath={.metadata.resourceVersion}');
  const before = await version();
  await apply(definition('v2'));
  const stored = (): Promise<string> => kubectl('get', 'crd', 'doors.home.io', '-o=jsonpath={.status.storedVersions}');
  await until(async () => (await stored()) === '["v1","v2"]');

  await apply(migration('doors', { group: 'home.io', resource: 'doors' }));
  const succeeded = ['--for=condition=Succeeded', 'storageversionmigration/doors', '--timeout=60s'];
  await kubectl('wait', ...succeeded);
  t.equal(await stored(), '["v2"]');
  t.not(await version(), before, 'it was written');
  for (const served of ['v1', 'v1beta1'])
    t.equal(
      await kubectl(
        'get',
        `storageversionmigrations.${served}.storagemigration.k8s.io`,
        'doors',
        '-o=jsonpath={.apiVersion}',
      ),
      `storagemigration.k8s.io/${served}`,
    );
  await t.rejects(
    apply(migration('doors', { group: '', resource: 'pods' })),
    /spec: Invalid value: .*field is immutable/,
  );
  await t.rejects(apply(migration('none', { group: '', resource: '' })), /spec.resource.resource: Required value/);
});
