import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { IPAddress, ServiceCIDR } from '../../api/objects.ts';
import { rangesOf } from '../../api/service-range.ts';
import { ignoring } from '../../api/status.ts';
import { ipAddresses, serviceCidrs } from '../../client/resources.ts';
import { type ControllerContext, type CreateController, queuedController, queueEach } from '../controller.ts';

const FINALIZER = 'networking.k8s.io/service-cidr-finalizer';
/** Until all API servers have heard of a deletion, one may still give an address of the range to a Service. */
const GRACE_MS = 10_000;
/** How often a range that cannot go is looked at again. */
const AGAIN_MS = 10_000;
const READY = { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' } as const;
const HELD = {
  status: 'False',
  reason: 'Terminating',
  message: 'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
} as const;

/** Says of each ServiceCIDR that it is ready, and keeps a deleted one while Services need it (pkg/controller/servicecidrs). */
export const createServiceRangeController: CreateController = (context) => {
  const ranges = context.informers.of(serviceCidrs);
  return queuedController({
    name: 'service-cidr',
    context,
    needs: [ranges],
    connect: (queue) => queueEach(ranges, queue),
    reconcile: async (name, signal, queue) => {
      const range = ranges.lister.get('', name);
      if (range === undefined) return;
      const isHeld = (range.metadata?.finalizers ?? []).includes(FINALIZER);
      if (!isDeleting(range)) {
        if (!isHeld) await setFinalizers(context, name, { finalizers: [FINALIZER] }, signal);
        return setReady(context, range, READY, signal);
      }
      if (!isHeld) return;
      const { items } = await context.client.list(ipAddresses, { signal });
      if (isNeeded(range, ranges.lister.list(), items)) {
        await setReady(context, range, HELD, signal);
        return queue.addAfter(name, AGAIN_MS);
      }
      const leftMs = Date.parse(range.metadata?.deletionTimestamp ?? '') + GRACE_MS - context.clock.nowMs();
      if (leftMs > 0) return queue.addAfter(name, leftMs);
      await setFinalizers(context, name, { '$deleteFromPrimitiveList/finalizers': [FINALIZER] }, signal);
    },
  });
};

/** Whether a Service has an address that no range but this one holds. */
function isNeeded(range: ServiceCIDR, all: readonly ServiceCIDR[], addresses: readonly IPAddress[]): boolean {
  const own = rangesOf(range);
  const others = all.filter((one) => one.metadata?.name !== range.metadata?.name && !isDeleting(one)).flatMap(rangesOf);
  return addresses.some(({ metadata, spec }) => {
    const address = metadata?.name ?? '';
    const isOfService = spec?.parentRef?.resource === 'services';
    return isOfService && own.some((one) => one.includes(address)) && !others.some((one) => one.includes(address));
  });
}

async function setFinalizers(
  { client }: ControllerContext,
  name: string,
  metadata: object,
  signal: AbortSignal,
): Promise<void> {
  await client
    .patch(serviceCidrs, { namespace: '', name }, { type: 'strategic', body: { metadata } }, { signal })
    .catch(ignoring('NotFound'));
}

async function setReady(
  { client, clock }: ControllerContext,
  range: ServiceCIDR,
  said: typeof READY | typeof HELD,
  signal: AbortSignal,
): Promise<void> {
  const before = conditionOf(range, 'Ready');
  if (before?.status === said.status && before.reason === said.reason) return;
  const condition = { type: 'Ready', ...said, lastTransitionTime: new Date(clock.nowMs()).toISOString() };
  const key = { namespace: '', name: range.metadata?.name ?? '' };
  const body = { status: { conditions: [condition] } };
  await client
    .patch(serviceCidrs, key, { type: 'strategic', body }, { signal, subresource: 'status' })
    .catch(ignoring('NotFound'));
}
