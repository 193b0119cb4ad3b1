import type { FlowSchema, PriorityLevelConfiguration } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { AUTO_UPDATE, FLOW_SCHEMAS, MANDATORY, PRIORITY_LEVELS } from './default-objects.ts';
import { LEVELS, SCHEMAS } from './flow-control.ts';

/** Users wait to hear whether a new schema is in force. */
const LOOK_MS = 3_000;
const KEEP_MS = 60_000;

interface FlowObjectsOptions {
  readonly registry: RegistryAccess;
  readonly clock: Clock;
  readonly log: Log;
}

/** Keeps upstream's schemas and levels as they come with this release, and says of each schema whether its level is there. */
export async function runFlowObjects({ registry, clock, log }: FlowObjectsOptions, signal: AbortSignal): Promise<void> {
  let keepMs = 0;
  while (!signal.aborted) {
    try {
      const nowMs = performance.now();
      if (nowMs >= keepMs) {
        for (const level of PRIORITY_LEVELS) await keep(registry, LEVELS, level);
        for (const schema of FLOW_SCHEMAS) await keep(registry, SCHEMAS, schema);
        keepMs = nowMs + KEEP_MS;
      }
      await markDangling(registry, clock.nowMs());
    } catch (error) {
      if (!signal.aborted) log.debug('could not look after flow schemas', { error });
    }
    await pause(clock, LOOK_MS, signal);
  }
}

type Configuration = FlowSchema | PriorityLevelConfiguration;

async function keep(registry: RegistryAccess, resource: string, wanted: Configuration): Promise<void> {
  const change = (current: Configuration): Configuration | null =>
    isOurs(current) ? ({ ...current, spec: structuredClone(wanted.spec) } as Configuration) : null;
  try {
    // What is equal is not written.
    await registry.update<Configuration>(resource, '', wanted.metadata?.name ?? '', change);
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error;
    await registry.create(resource, structuredClone(wanted)).catch(ignoring('AlreadyExists')); // of several servers one is first
  }
}

/** Whether the spec is as the release says, whatever somebody makes of it. */
function isOurs({ kind, metadata }: Configuration): boolean {
  const isMandatory =
    MANDATORY.has(metadata?.name ?? '') && !(kind === 'PriorityLevelConfiguration' && metadata?.name === 'exempt');
  return isMandatory || metadata?.annotations?.[AUTO_UPDATE] === 'true';
}

async function markDangling(registry: RegistryAccess, nowMs: number): Promise<void> {
  const levels = await registry.list<PriorityLevelConfiguration>(LEVELS, '', { freshness: 'cache' });
  const names = new Set(levels.map(({ metadata }) => metadata?.name));
  for (const schema of await registry.list<FlowSchema>(SCHEMAS, '', { freshness: 'cache' })) {
    const { metadata, spec } = schema;
    const level = spec?.priorityLevelConfiguration.name ?? '';
    const isThere = names.has(level);
    const condition = {
      type: 'Dangling',
      status: isThere ? 'False' : 'True',
      reason: isThere ? 'Found' : 'NotFound',
      message: `This FlowSchema references the PriorityLevelConfiguration object named "${level}" ${isThere ? 'and it exists' : 'but there is no such object'}`,
    };
    const change = (current: FlowSchema): FlowSchema | null => {
      const old = current.status?.conditions?.find(({ type }) => type === 'Dangling');
      if (old?.status === condition.status && old.message === condition.message) return null;
      const others = (current.status?.conditions ?? []).filter(({ type }) => type !== 'Dangling');
      const conditions = [...others, { ...condition, lastTransitionTime: rfc3339(nowMs) }];
      return { ...current, status: { ...current.status, conditions } };
    };
    if (change(schema) === null) continue;
    await registry.update<FlowSchema>(SCHEMAS, '', metadata?.name ?? '', change, 'status').catch(ignoring('NotFound'));
  }
}
