import t, { type Test } from 'tap';
import type { ConfigMap, Secret } from '../../../src/api/objects.ts';
import { configMaps, secrets } from '../../../src/client/resources.ts';
import { createGarbageCollector } from '../../../src/controller/objects/garbage-collector.ts';
import { startCluster } from '../cluster.ts';

const VERBS = ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'];

/** A garbage collector of ConfigMaps, which own, and Secrets, whose watches a test may hold up: each kind's cache lags for itself. */
async function arrange(t: Test) {
  const cluster = startCluster(t, [createGarbageCollector]);
  const { client } = cluster;
  const resources = [configMaps, secrets].map(({ plural, kind, namespaced }) => ({
    name: plural,
    kind,
    namespaced,
    verbs: VERBS,
  }));
  client.onRequest = (_method, path) => (path === '/apis' ? { groups: [] } : { resources });
  await cluster.clock.advance(3_000); // its first question got no answer
  const held = new Map<string, PromiseWithResolvers<undefined>>();
  client.onCall = async ({ verb, plural }) => (verb === 'watch' ? held.get(plural)?.promise : undefined);
  return {
    ...cluster,
    settle: async () => cluster.settle(),
    hold: (plural: string) => {
      held.set(plural, Promise.withResolvers<undefined>());
      client.endWatches();
    },
    release: (plural: string) => {
      held.get(plural)?.resolve(undefined);
      held.delete(plural);
    },
    createOwner: async (): Promise<string> => {
      const owner = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'ns', name: 'owner' } } as const;
      return (await client.create<ConfigMap>(configMaps, owner)).metadata?.uid ?? '';
    },
    createOwned: async (uid: string): Promise<void> => {
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid }];
      const metadata = { namespace: 'ns', name: 'owned', ownerReferences };
      await client.create<Secret>(secrets, { apiVersion: 'v1', kind: 'Secret', metadata });
    },
    isOwnedLeft: async () => (await client.list(secrets)).items.length === 1,
  };
}

const OWNER = { namespace: 'ns', name: 'owner' };

void t.test('what was let go before its owner went stays, though the cache shows it owned', async (t) => {
  const { client, settle, hold, release, createOwner, createOwned, isOwnedLeft } = await arrange(t);
  await createOwned(await createOwner());
  await settle();
  hold('secrets');
  await settle();
  const body = { metadata: { ownerReferences: null } };
  await client.patch(secrets, { namespace: 'ns', name: 'owned' }, { type: 'merge', body });
  await client.delete(configMaps, OWNER);
  await settle();
  t.ok(await isOwnedLeft());
  release('secrets');
  await settle();
  t.ok(await isOwnedLeft());
});

void t.test('what is owned goes after its owner, also when that came and went without being seen', async (t) => {
  const { client, clock, settle, hold, release, createOwner, createOwned, isOwnedLeft } = await arrange(t);
  await settle();
  hold('configmaps');
  await settle();
  await createOwned(await createOwner());
  await settle();
  t.ok(await isOwnedLeft(), 'its owner was asked for, and is there');
  await client.delete(configMaps, OWNER);
  client.compact();
  release('configmaps');
  await settle();
  await clock.advance(30_000);
  await settle();
  t.notOk(await isOwnedLeft());
});
