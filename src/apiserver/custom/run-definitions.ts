import { approvalCondition } from '../../api/custom/approval.ts';
import {
  CLEANUP_FINALIZER,
  type CustomResourceDefinition,
  type DefinitionCondition,
  isConditionTrue,
} from '../../api/custom/definition.ts';
import { acceptNames, withCondition } from '../../api/custom/names.ts';
import type { KubeObject } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { DEFINITIONS } from './definitions.ts';

interface DefinitionsOptions {
  readonly registry: RegistryAccess;
  readonly clock: Clock;
  readonly log: Log;
}

const RETRY_MS = 1000;
/** Objects of a kind that goes, deleted at the same time. */
const BATCH = 16;

/**
 * Gives definitions their names and establishes them, and ends the objects of those that are deleted. Every API server
 * does this: what one has done the others find done.
 */
export async function runDefinitions(options: DefinitionsOptions, signal: AbortSignal): Promise<void> {
  const { registry, clock, log } = options;
  const known = new Map<string, CustomResourceDefinition>();
  const due = new Set<string>();
  let wake: (() => void) | undefined;
  const queue = (definition: CustomResourceDefinition): void => {
    const name = definition.metadata?.name ?? '';
    // Names and conditions are all that matters here; schemas are most of a definition, and long.
    known.set(name, { ...definition, spec: { ...definition.spec, versions: [] } });
    // A name that it gives up may be what another one of its group waits for.
    for (const [other, { spec }] of known) if (spec.group === definition.spec.group) due.add(other);
    wake?.();
  };
  await registry.observe<CustomResourceDefinition>(
    DEFINITIONS,
    {
      onReplace(definitions) {
        known.clear();
        for (const definition of definitions) queue(definition);
      },
      onUpsert: queue,
      onDelete(definition) {
        queue(definition);
        known.delete(definition.metadata?.name ?? '');
      },
    },
    signal,
  );
  signal.addEventListener('abort', () => wake?.(), { once: true });
  while (!signal.aborted) {
    const [name] = due;
    if (name === undefined) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      wake = undefined;
      continue;
    }
    due.delete(name);
    const definition = known.get(name);
    if (definition === undefined) continue;
    try {
      if (await advance(options, definition, [...known.values()])) continue;
      due.add(name);
    } catch (error) {
      if (signal.aborted) return;
      log.warn('could not look after a CustomResourceDefinition, trying again', { name, error });
      due.add(name);
    }
    await pause(clock, RETRY_MS, signal);
  }
}

/** Does what is to be done for one definition now; false when it has to be looked at again. */
async function advance(
  options: DefinitionsOptions,
  definition: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
): Promise<boolean> {
  const { metadata } = definition;
  if (metadata?.deletionTimestamp !== undefined && metadata.finalizers?.includes(CLEANUP_FINALIZER))
    return cleanUp(options, definition);
  if (isSettled(definition, all)) return true;
  const now = rfc3339(options.clock.nowMs());
  await changeStatus(options.registry, definition, (current) => establish(current, all, now));
  return true;
}

function isSettled(definition: CustomResourceDefinition, all: readonly CustomResourceDefinition[]): boolean {
  const copy = structuredClone(definition);
  establish(copy, all, '');
  return JSON.stringify(copy.status) === JSON.stringify(definition.status);
}

/** Sets accepted names and conditions, in place. */
function establish(definition: CustomResourceDefinition, all: readonly CustomResourceDefinition[], now: string): void {
  const { names, condition } = acceptNames(definition, all);
  const isAccepted = condition.status === 'True';
  const conditions = withCondition(definition.status?.conditions, condition, now);
  // Once established a kind stays so, whatever becomes of its names.
  const established: DefinitionCondition = isAccepted
    ? {
        type: 'Established',
        status: 'True',
        reason: 'InitialNamesAccepted',
        message: 'the initial names have been accepted',
      }
    : { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  const isDone = isConditionTrue(definition, 'Established');
  const approval = approvalCondition(definition);
  const own = isDone ? conditions : withCondition(conditions, established, now);
  definition.status = {
    ...definition.status,
    acceptedNames: names,
    conditions: approval === undefined ? own : withCondition(own, approval, now),
  };
}

async function changeStatus(
  registry: RegistryAccess,
  { metadata }: CustomResourceDefinition,
  change: (definition: CustomResourceDefinition) => void,
): Promise<void> {
  const write = registry.update<CustomResourceDefinition>(
    DEFINITIONS,
    '',
    metadata?.name ?? '',
    (current) => {
      if (current.metadata?.uid !== metadata?.uid) return null;
      const before = JSON.stringify(current);
      change(current);
      return JSON.stringify(current) === before ? null : current;
    },
    'status',
  );
  await write.catch(ignoring('NotFound')); // gone meanwhile
}

/** Deletes the objects of a kind that goes, then lets the definition go; false while there are objects left. */
async function cleanUp(
  { registry, clock }: DefinitionsOptions,
  definition: CustomResourceDefinition,
): Promise<boolean> {
  const say = (condition: Omit<DefinitionCondition, 'type'>): Promise<void> =>
    changeStatus(registry, definition, (current) => {
      const now = rfc3339(clock.nowMs());
      const conditions = withCondition(current.status?.conditions, { type: 'Terminating', ...condition }, now);
      current.status = { ...current.status, conditions };
    });
  if (isConditionTrue(definition, 'Established')) {
    const left = await deleteObjects(registry, definition);
    if (left > 0) {
      const message = 'CustomResource deletion is in progress';
      await say({ status: 'True', reason: 'InstanceDeletionInProgress', message });
      return false;
    }
    await say({ status: 'False', reason: 'InstanceDeletionCompleted', message: 'removed all instances' });
  } else await say({ status: 'False', reason: 'NeverEstablished', message: 'resource was never established' });
  const name = definition.metadata?.name ?? '';
  const release = registry.update<CustomResourceDefinition>(DEFINITIONS, '', name, (current) => {
    const finalizers = current.metadata?.finalizers ?? [];
    if (!finalizers.includes(CLEANUP_FINALIZER) || current.metadata?.uid !== definition.metadata?.uid) return null;
    return {
      ...current,
      metadata: { ...current.metadata, finalizers: finalizers.filter((one) => one !== CLEANUP_FINALIZER) },
    };
  });
  await release.catch(ignoring('NotFound'));
  return true;
}

/** @returns how many there still are */
async function deleteObjects(registry: RegistryAccess, { spec }: CustomResourceDefinition): Promise<number> {
  const resource = `${spec.names.plural}.${spec.group}`;
  const objects = await registry.list<KubeObject>(resource, '');
  const going = objects.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  for (let i = 0; i < going.length; i += BATCH) {
    const deletions = going.slice(i, i + BATCH).map(async ({ metadata }) => {
      await registry.delete(resource, metadata?.namespace ?? '', metadata?.name ?? '').catch(ignoring('NotFound'));
    });
    await Promise.all(deletions);
  }
  return going.length === 0 ? objects.length : (await registry.list(resource, '')).length;
}
