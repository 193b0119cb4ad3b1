import type { APIService } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { groupVersions } from '../discovery/resource-list.ts';
import type { Registry } from '../registry/registry.ts';
import { API_SERVICES } from './api-services.ts';

/** Label of APIServices that kube-aggregator keeps itself: made once at the start, or kept as long as their kinds are there. */
const MANAGED = 'kube-aggregator.kubernetes.io/automanaged';
/** After a change of the kinds, so that a chart's twenty make one round. */
const SETTLE_MS = 1000;
const RETRY_MS = 5000;
const GROUP_PRIORITY = { builtIn: 17_800, custom: 1000 };
const VERSION_PRIORITY = { builtIn: 15, custom: 100 };

interface LocalOptions {
  readonly registry: Registry;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Keeps an APIService for each group version that this server answers itself: `kubectl get apiservices` shows all of them, as
 * upstream. One that a user has made in its place stays.
 */
export async function runLocalServices({ registry, clock, log }: LocalOptions, signal: AbortSignal): Promise<void> {
  let wake = new AbortController();
  const stop = registry.kinds.onChange({ onKind: () => wake.abort() });
  try {
    while (!signal.aborted) {
      wake = new AbortController();
      let waitMs = Infinity;
      try {
        await keepLocalServices(registry);
      } catch (error) {
        if (signal.aborted) return;
        log.warn('could not keep the APIServices of own kinds, trying again', { error });
        waitMs = RETRY_MS;
      }
      await pause(clock, waitMs, AbortSignal.any([signal, wake.signal]));
      await pause(clock, SETTLE_MS, signal);
    }
  } finally {
    stop();
  }
}

async function keepLocalServices(registry: Registry): Promise<void> {
  const wanted = new Map(localServices(registry).map((service) => [service.metadata?.name ?? '', service]));
  const found = await registry.list<APIService>(API_SERVICES, '');
  for (const { metadata } of found) {
    const name = metadata?.name ?? '';
    const isStale = metadata?.labels?.[MANAGED] === 'true' && !wanted.has(name);
    if (isStale) await registry.delete(API_SERVICES, '', name).catch(ignoring('NotFound'));
    wanted.delete(name);
  }
  for (const service of wanted.values()) await registry.create(API_SERVICES, service).catch(ignoring('AlreadyExists')); // of several servers one is first
}

function localServices({ kinds }: Registry): APIService[] {
  const custom = new Set([...kinds.all()].filter((kind) => kind.openApi !== undefined).map(({ group }) => group));
  return groupVersions(kinds).map(({ group, version }, i) => {
    const isCustom = custom.has(group);
    return {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `${version}.${group}`, labels: { [MANAGED]: isCustom ? 'true' : 'onstart' } },
      spec: {
        group,
        version,
        groupPriorityMinimum: isCustom ? GROUP_PRIORITY.custom : GROUP_PRIORITY.builtIn - i * 100,
        versionPriority: isCustom ? VERSION_PRIORITY.custom : VERSION_PRIORITY.builtIn,
      },
    };
  });
}
