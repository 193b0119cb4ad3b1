import t from 'tap';
import type { KubeObject, OwnerReference } from '../../../src/api/objects.ts';
import type { ApiClient, Resource } from '../../../src/client/api-client.ts';
import { configMaps, secrets } from '../../../src/client/resources.ts';
import { createGarbageCollector } from '../../../src/controller/objects/garbage-collector.ts';
import type { FakeApiClient } from '../../fake/api-client.ts';
import { Random } from '../../sim/raft/random.ts';
import { startCluster } from '../cluster.ts';
import { Faults } from '../faults.ts';

/**
 * Objects that own each other under one seed: they come, are let go and deleted in every way, while caches of single kinds
 * stand still, watches break and history is lost, requests fail with and without effect. Never may the collector delete
 * what nobody owns or what has an owner that stays; once the faults stop, nothing is left whose owners are gone.
 */
const SEEDS = 8;
const STEPS = 150;
const KINDS: readonly Resource<KubeObject>[] = [configMaps, secrets];
const VERBS = ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'];
const POLICIES = ['Background', 'Foreground', 'Orphan'] as const;

t.setTimeout(120_000);

interface Found {
  readonly kind: Resource<KubeObject>;
  readonly metadata: NonNullable<KubeObject['metadata']>;
}

async function findAll(client: ApiClient): Promise<Found[]> {
  const lists = await Promise.all(KINDS.map(async (kind) => ({ kind, items: (await client.list(kind)).items })));
  return lists.flatMap(({ kind, items }) => items.map(({ metadata = {} }) => ({ kind, metadata })));
}

function ownersOf(found: readonly (Found | undefined)[], blockOwnerDeletion: boolean): OwnerReference[] {
  const owners = new Set(found.filter((one) => one !== undefined));
  return [...owners].map(({ kind, metadata: { name = '', uid = '' } }) => ({
    apiVersion: 'v1',
    kind: kind.kind,
    name,
    uid,
    blockOwnerDeletion,
  }));
}

/** One thing that a person does to the objects. */
async function change(client: FakeApiClient, random: Random, step: number): Promise<void> {
  const all = await findAll(client);
  const one = random.pick(all);
  const key = { namespace: 'ns', name: one?.metadata.name ?? '' };
  if (one === undefined || random.oneIn(2)) {
    const owners = Array.from({ length: random.below(3) }, () => random.pick(all));
    const ownerReferences = ownersOf(owners, random.oneIn(2));
    const kind = random.pick(KINDS) ?? configMaps;
    await client.create(kind, { metadata: { namespace: 'ns', name: `o${step}`, ownerReferences } });
  } else if (random.oneIn(3))
    await client.patch(one.kind, key, { type: 'merge', body: { metadata: { ownerReferences: null } } });
  else await client.delete(one.kind, key, { propagationPolicy: random.pick(POLICIES) ?? 'Background' });
}

/** Notes what is deleted though it should not be. */
function watchDeletions(client: FakeApiClient, faults: Faults): string[] {
  const wrong: string[] = [];
  const remove = client.delete.bind(client);
  client.delete = async (kind, key, options) => {
    const all = faults.isTest ? [] : await faults.without(async () => findAll(client));
    const goes = all.find(({ metadata }) => metadata.name === key.name && metadata.deletionTimestamp === undefined);
    await remove(kind, key, options);
    const owners = goes?.metadata.ownerReferences ?? [];
    const stays = all.filter(({ metadata }) => metadata.finalizers?.includes('foregroundDeletion') !== true);
    if (
      goes !== undefined &&
      (owners.length === 0 || owners.some(({ uid }) => stays.some((o) => o.metadata.uid === uid)))
    )
      wrong.push(key.name);
  };
  return wrong;
}

for (let seed = 1; seed <= SEEDS; seed += 1)
  void t.test(`seed ${seed}: what is owned goes with its last owner, and nothing else`, async (t) => {
    const { client, clock } = startCluster(t, [createGarbageCollector]);
    const random = new Random(seed);
    const faults = new Faults(client, random);
    const wrong = watchDeletions(client, faults);
    const resources = KINDS.map(({ plural: name, kind, namespaced }) => ({ name, kind, namespaced, verbs: VERBS }));
    client.onRequest = (_method, path) => (path === '/apis' ? { groups: [] } : { resources });
    await clock.advance(3_000); // its first question got no answer

    faults.isOn = true;
    for (let step = 0; step < STEPS; step += 1) {
      const dice = random.below(100);
      if (dice < 60) await faults.without(async () => change(client, random, step));
      else if (dice < 72) {
        faults.hold(random.pick(KINDS)?.plural ?? '');
        client.endWatches();
      } else if (dice < 88) faults.release();
      else if (dice < 92) {
        client.endWatches();
        client.compact();
      }
      await clock.advance(random.below(600));
    }
    t.same(wrong, [], `seed ${seed}: deleted and not to be`);

    faults.isOn = false;
    faults.release();
    for (let i = 0; i < 60; i += 1) await clock.advance(5_000);
    const all = await findAll(client);
    const uids = new Set(all.map(({ metadata }) => metadata.uid));
    const left = all.filter(({ metadata: { ownerReferences = [], deletionTimestamp } }) => {
      const isOwned = ownerReferences.length === 0 || ownerReferences.some(({ uid }) => uids.has(uid));
      return !isOwned || deletionTimestamp !== undefined;
    });
    t.same(left, [], `seed ${seed}: left behind, of ${all.length}`);
  });
