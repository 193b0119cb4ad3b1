import { errorText } from '../../api/error-text.ts';
import type { Condition, KubeObject, StorageVersionMigration } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import type { ApiClient, Resource } from '../../client/api-client.ts';
import { customResourceDefinitions, storageVersionMigrations } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import { type CreateController, queuedController, queueEach } from '../controller.ts';
import { discoverResources } from './discover-resources.ts';

const PAGE = 500;
/** A kind that discovery does not name yet may have come a moment ago. */
const PATIENCE_MS = 60_000;

/**
 * Has all objects of a resource stored anew, in the version that is stored now, for each StorageVersionMigration: after that a
 * CustomResourceDefinition can drop its old versions (pkg/controller/storageversionmigrator).
 */
export const createStorageMigrator: CreateController = (context) => {
  const { client, clock } = context;
  const informer = context.informers.of(storageVersionMigrations);
  return queuedController({
    name: 'storage-version-migrator-controller',
    context,
    needs: [informer],
    connect: (queue) => queueEach(informer, queue),
    reconcile: async (name, signal) => {
      const migration = informer.lister.get('', name);
      if (migration === undefined || isOver(migration)) return;
      const resource = await findResource(client, migration, signal);
      if (resource === undefined) {
        const ageMs = clock.nowMs() - Date.parse(migration.metadata?.creationTimestamp ?? '');
        if (ageMs < PATIENCE_MS) throw new Error(`${name}: there is no such resource yet`);
        return end(migration, 'resource does not exist', signal);
      }
      const before = await storedVersion(client, resource, signal);
      const running = await report(migration, 'Running', { reason: 'MigrationRunning', message: '' }, signal);
      const failure = await storeAnew(client, resource, signal);
      if (failure === undefined && before !== undefined) await forgetVersions(client, resource, before, signal);
      return end(running, failure, signal);
    },
  });

  async function end(
    migration: StorageVersionMigration,
    failure: string | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const [type, message] =
      failure === undefined
        ? (['Succeeded', ''] as const)
        : (['Failed', `migration encountered unhandled error: ${failure}`] as const);
    await report(migration, type, { reason: `StorageVersionMigration${type}`, message }, signal);
  }

  async function report(
    migration: StorageVersionMigration,
    type: string,
    why: Pick<Condition, 'reason' | 'message'>,
    signal: AbortSignal,
  ): Promise<StorageVersionMigration> {
    const { conditions = [] } = migration.status ?? {};
    const status = { ...migration.status, conditions: withCondition(conditions, { type, ...why }, clock) };
    return client.update(storageVersionMigrations, { ...migration, status }, { subresource: 'status', signal });
  }
};

function isOver({ status }: StorageVersionMigration): boolean {
  return (status?.conditions ?? []).some((one) => one.type !== 'Running' && one.status === 'True');
}

/** The conditions with this one true, and with nothing running any more where it tells of the end. */
function withCondition(
  conditions: readonly Condition[],
  { type, reason, message }: Pick<Condition, 'type' | 'reason' | 'message'>,
  clock: Clock,
): Condition[] {
  const lastTransitionTime = rfc3339(clock.nowMs());
  const ended = { status: 'False', reason: 'MigrationCompleted', message: 'Migration completed', lastTransitionTime };
  return [
    ...conditions
      .filter((one) => one.type !== type)
      .map((one) => (one.type === 'Running' ? { ...one, ...ended } : one)),
    { type, status: 'True', reason, message, lastTransitionTime },
  ];
}

async function findResource(
  client: ApiClient,
  { spec }: StorageVersionMigration,
  signal: AbortSignal,
): Promise<Resource<KubeObject> | undefined> {
  const { group = '', resource } = spec?.resource ?? {};
  const { resources } = await discoverResources(client, signal);
  return resources.find((one) => one.resource.group === group && one.resource.plural === resource)?.resource;
}

/** Writes each object as it is. @returns why not all could be written */
async function storeAnew(
  client: ApiClient,
  resource: Resource<KubeObject>,
  signal: AbortSignal,
): Promise<string | undefined> {
  let next = '';
  do {
    const { items, metadata } = await client.list(resource, {
      limit: PAGE,
      signal,
      ...(next === '' ? {} : { continue: next }),
    });
    for (const { metadata: { namespace = '', name = '', uid, resourceVersion } = {} } of items) {
      // Who has changed it meanwhile has had it stored anew.
      const patch = { type: 'merge', body: { metadata: { uid, resourceVersion } } } as const;
      try {
        await client.patch(resource, { namespace, name }, patch, { signal }).catch(ignoring('Conflict', 'NotFound'));
      } catch (error) {
        if (isReason(error, 'Invalid') || isReason(error, 'Forbidden')) return errorText(error);
        throw error; // may go well another time
      }
    }
    next = metadata.continue ?? '';
  } while (next !== '');
  return undefined;
}

interface Stored {
  readonly version: string;
  readonly generation: number | undefined;
}

/** The version in which a custom kind is stored; undefined for a built-in one. */
async function storedVersion(
  client: ApiClient,
  { plural, group }: Resource<KubeObject>,
  signal: AbortSignal,
): Promise<Stored | undefined> {
  const found = await client
    .get(customResourceDefinitions, '', `${plural}.${group}`, { signal })
    .catch(ignoring('NotFound'));
  const version = found?.spec.versions.find(({ storage }) => storage)?.name;
  return version === undefined ? undefined : { version, generation: found?.metadata?.generation };
}

/** Says that nothing is stored in other versions any more, unless the definition has changed meanwhile. */
async function forgetVersions(
  client: ApiClient,
  resource: Resource<KubeObject>,
  before: Stored,
  signal: AbortSignal,
): Promise<void> {
  const now = await storedVersion(client, resource, signal);
  if (now?.generation !== before.generation) return;
  const key = { namespace: '', name: `${resource.plural}.${resource.group}` };
  const body = { status: { storedVersions: [before.version] } };
  await client.patch(customResourceDefinitions, key, { type: 'merge', body }, { subresource: 'status', signal });
}
