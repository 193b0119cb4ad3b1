import { qualifiedResource } from '../../api/kinds/kind.ts';
import type { Pod, ResourceQuota, UnknownObject } from '../../api/objects.ts';
import { compareQuantity } from '../../api/quantity.ts';
import { addUsage, countedBy, pickUsage, quotaMatches, unsaid, type Usage, usageOf } from '../../api/quota-usage.ts';
import { forbidden, ignoring } from '../../api/status.ts';
import type { Clock } from '../../process/clock.ts';
import type { AdmissionAttributes, AdmissionPlugin } from './admission.ts';

/** Kinds that are asked and not kept, or that count themselves. */
const UNCOUNTED = new Set([
  'events',
  'events.events.k8s.io',
  'bindings',
  'localsubjectaccessreviews.authorization.k8s.io',
]);
/** Kinds whose changes use more, or less: others only count when they are made. */
const CHANGING = new Set(['pods', 'services', 'persistentvolumeclaims']);

/**
 * Keeps a namespace within its quotas (apiserver plugin/resourcequota). What an object uses is added to the quota's status
 * before the object is written, in one transaction per quota, so that many writers at once cannot go over it. What was added
 * for an object that was refused later, or that has gone, the controller takes away.
 */
export function resourceQuota(clock: Clock): AdmissionPlugin {
  return {
    name: 'ResourceQuota',
    handles(operation, kind, subresource) {
      const resource = qualifiedResource(kind);
      if (!kind.namespaced || UNCOUNTED.has(resource)) return false;
      if (operation === 'CREATE') return subresource === '';
      if (operation !== 'UPDATE') return false;
      return subresource === '' ? CHANGING.has(resource) : resource === 'pods' && subresource === 'resize';
    },
    async validate(attributes) {
      const { registry, namespace, kind, object } = attributes;
      if (object === null || isSamePodUse(attributes)) return;
      const quotas = await registry.list<ResourceQuota>('resourcequotas', namespace, { freshness: 'cache' });
      const resource = qualifiedResource(kind);
      const matching = quotas.filter((quota) => quotaMatches(quota, resource, object));
      if (matching.length === 0) return;
      const requests = matching.map((quota) => ({ quota, more: moreOf(attributes, resource, quota, clock.nowMs()) }));
      for (const { quota, more } of requests) charge(attributes, quota, more);
      if (attributes.isDryRun) return;
      for (const { quota, more } of requests) if (Object.keys(more).length > 0) await write(attributes, quota, more);
    },
  };
}

/** A plain update of a pod can change one thing that quotas see: a deadline moves it to the scope Terminating. */
function isSamePodUse({ operation, kind, subresource, object, oldObject }: AdmissionAttributes): boolean {
  if (operation !== 'UPDATE' || subresource !== '' || qualifiedResource(kind) !== 'pods') return false;
  const [now, before] = [object, oldObject].map((pod) => (pod as Pod).spec?.activeDeadlineSeconds === undefined);
  return now === before;
}

/** What the quota has to take up. @throws StatusError Forbidden: the object does not say enough, or the quota is not counted yet */
function moreOf(
  { object, oldObject, name, kind }: AdmissionAttributes,
  resource: string,
  quota: ResourceQuota,
  nowMs: number,
): Usage {
  const { metadata: { name: quotaName = '' } = {}, status = {} } = quota;
  const names = Object.keys(status.hard ?? {}).filter((one) => countedBy(one) === resource);
  if (resource === 'pods') {
    const missing = unsaid(names, object as Pod);
    if (missing !== '') throw forbidden(resource, name, `failed quota: ${quotaName}: must specify ${missing}`);
  }
  const uncounted = names.some((one) => status.used?.[one] === undefined);
  if (uncounted)
    throw forbidden(
      qualifiedResource(kind),
      name,
      `status unknown for quota: ${quotaName}, resources: ${names.toSorted().join(',')}`,
    );
  const now = pickUsage(usageOf(resource, object as UnknownObject, nowMs), names);
  const isCountedBefore = oldObject !== null && quotaMatches(quota, resource, oldObject);
  const before = isCountedBefore ? pickUsage(usageOf(resource, oldObject, nowMs), names) : {};
  const more = Object.entries(addUsage(now, before, -1));
  return Object.fromEntries(more.filter(([, amount]) => compareQuantity(amount, 0) > 0));
}

/** The usage with what is to come. @throws StatusError Forbidden: it is too much */
function charge({ kind, name }: AdmissionAttributes, { metadata, status = {} }: ResourceQuota, more: Usage): Usage {
  const hard = (status.hard ?? {}) as Usage;
  const used = (status.used ?? {}) as Usage;
  const after = addUsage(used, more);
  const exceeded = Object.keys(more).filter((one) => compareQuantity(after[one] ?? 0, hard[one] ?? 0) > 0);
  if (exceeded.length === 0) return after;
  const text = (usage: Usage): string =>
    exceeded
      .toSorted()
      .map((one) => `${one}=${usage[one] ?? 0}`)
      .join(',');
  const why = `exceeded quota: ${metadata?.name}, requested: ${text(more)}, used: ${text(used)}, limited: ${text(hard)}`;
  throw forbidden(qualifiedResource(kind), name, why);
}

async function write(attributes: AdmissionAttributes, { metadata }: ResourceQuota, more: Usage): Promise<void> {
  const { registry, namespace } = attributes;
  const change = (current: ResourceQuota): ResourceQuota => ({
    ...current,
    status: { ...current.status, used: charge(attributes, current, more) },
  });
  // A quota that has gone limits nothing.
  await registry
    .update<ResourceQuota>('resourcequotas', namespace, metadata?.name ?? '', change, 'status')
    .catch(ignoring('NotFound'));
}
