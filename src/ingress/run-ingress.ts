import type { Ingress } from '../api/objects.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import { createInformer } from '../client/informer.ts';
import { ingressClasses, ingresses } from '../client/resources.ts';
import { Doorbell } from '../process/doorbell.ts';
import { runTogether } from '../process/run-together.ts';
import type { ClusterCachesOptions } from './caches/cluster-caches.ts';
import { GatewayCaches } from './gateway/gateway-caches.ts';
import type { IngressEngine } from './haproxy/engine.ts';
import { isOurIngress } from './reader/ingress-class.ts';

export interface IngressOptions extends ClusterCachesOptions {
  readonly nodeName: string;
  /** Unique per process start. */
  readonly identity: string;
  readonly recorder: EventRecorder;
  readonly engine: IngressEngine;
}

const LOOK_MS = 10 * 60_000;
/** Ingresses wait no longer for the first list of Gateways, which an API server of an older release refuses. */
const GATEWAYS_MS = 15_000;

/**
 * Serves the Ingresses and Gateways of this engine's classes on this board until aborted. Until there is one, it costs three small
 * caches, and the rest of the code is not loaded. The client is a control board's, which may read Secrets.
 */
export async function runIngress(options: IngressOptions, signal: AbortSignal): Promise<void> {
  const { client, clock, log, engine, recorder } = options;
  const changed = new Doorbell();
  const all = createInformer(client, ingresses, { clock, log });
  const classes = createInformer(client, ingressClasses, { clock, log });
  for (const informer of [all, classes]) informer.onChange(() => changed.ring());
  const gateways = new GatewayCaches({ client, clock, log, onChange: () => changed.ring() });
  const own = (): readonly Ingress[] => {
    const known = classes.lister.list();
    return all.lister.list().filter((ingress) => isOurIngress(ingress, known));
  };
  const serve = async (stop: AbortSignal): Promise<void> => {
    await Promise.all([all.synced(stop), classes.synced(stop)]);
    const untilMs = clock.monotonicMs() + GATEWAYS_MS;
    while (!stop.aborted && !gateways.isKnown && clock.monotonicMs() < untilMs)
      await changed.wait({ ms: GATEWAYS_MS, settleMs: 0, clock }, stop);
    // A saved configuration may hold routes that were deleted while the board was off.
    const isWanted = (): boolean => own().length > 0 || gateways.objects().gateways.length > 0 || engine.hasSaved;
    while (!stop.aborted && !isWanted()) await changed.wait({ ms: LOOK_MS, settleMs: 0, clock }, stop);
    if (stop.aborted) return;
    const { RouteServer } = await import('./route-server.ts');
    await new RouteServer(options, { ingresses: own, gateways }, changed).run(stop);
  };
  await runTogether([all, classes, gateways, recorder, { run: serve }], signal);
}
