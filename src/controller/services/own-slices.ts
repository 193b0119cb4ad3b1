import { isDeleting } from '../../api/object-facts.ts';
import type { EndpointSlice } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import type { Informer } from '../../client/informer.ts';
import { endpointSlices } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import type { ControllerContext } from '../controller.ts';
import { MANAGED_BY, SERVICE_NAME, type SlicePlan, TRIGGER_TIME } from './endpoint-slice-plan.ts';
import { OwnWrites } from '../own-writes.ts';

/** Index function: slices by `namespace/service`. */
function byService({ metadata }: EndpointSlice): readonly string[] {
  const service = metadata?.labels?.[SERVICE_NAME];
  return service === undefined ? [] : [`${metadata?.namespace ?? ''}/${service}`];
}

/** The EndpointSlices that one controller writes, by the key of their Service; others' are left alone. */
export class OwnSlices {
  readonly informer: Informer<EndpointSlice>;
  readonly #context: ControllerContext;
  readonly #manager: string;
  readonly #writes = new OwnWrites();

  /** @param manager what the controller calls itself in the slices' label */
  constructor(context: ControllerContext, manager: string) {
    this.informer = context.informers.of(endpointSlices, { service: byService });
    this.#context = context;
    this.#manager = manager;
  }

  /** Queues the Service of each slice that changes; one that was given to another Service, or to nobody, is missed by the first. */
  connect(queue: WorkQueue): void {
    this.informer.onChange((before, now) => {
      if (!this.#isOwn(before) && !this.#isOwn(now)) return;
      for (const key of new Set([before, now].flatMap((one) => (one === undefined ? [] : byService(one)))))
        queue.add(key);
    });
  }

  /** In how long to look again, because the cache lacks what was written; undefined when it shows it. */
  waitMs(key: string): number | undefined {
    return this.#writes.waitMs(key);
  }

  of(key: string): readonly EndpointSlice[] {
    return this.informer.lister.byIndex('service', key).filter((slice) => this.#isOwn(slice) && !isDeleting(slice));
  }

  /** @param time of the change that the writes are for */
  async write(key: string, plan: SlicePlan, time: string | undefined, signal: AbortSignal): Promise<void> {
    const { client } = this.#context;
    const stamped = (slice: EndpointSlice): EndpointSlice => {
      const { [TRIGGER_TIME]: _, ...others } = slice.metadata?.annotations ?? {};
      const annotations = time === undefined ? others : { ...others, [TRIGGER_TIME]: time };
      return {
        ...slice,
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { ...slice.metadata, annotations },
      };
    };
    const wrote = (slice: EndpointSlice): void => this.#writes.wrote(key, slice, this.informer);
    for (const slice of plan.create) wrote(await client.create(endpointSlices, stamped(slice), { signal }));
    for (const slice of plan.update) wrote(await client.update(endpointSlices, stamped(slice), { signal }));
    for (const { metadata: { namespace = '', name = '', uid = '' } = {} } of plan.delete)
      await client
        .delete(endpointSlices, { namespace, name }, { preconditions: { uid }, signal })
        .catch(ignoring('NotFound', 'Conflict'));
  }

  #isOwn(slice: EndpointSlice | undefined): boolean {
    return slice?.metadata?.labels?.[MANAGED_BY] === this.#manager;
  }
}
