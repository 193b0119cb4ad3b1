import type { Lease, Node } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import { rfc3339Micro } from '../../api/time.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { leases } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { unlessAborted } from '../../process/until-aborted.ts';

interface NodeLeaseOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Log;
  /** The Lease's owner, so that it goes with the Node; undefined until it is registered. */
  readonly node: () => Node | undefined;
  readonly durationSeconds: number;
  readonly renewMs: number;
  /** Asked at each renewal; undefined takes an annotation away. */
  readonly annotations?: () => Readonly<Record<string, string | undefined>>;
}

const NAMESPACE = 'kube-node-lease';
const RETRY_MS = 1000;
/** When an API server has not answered within this time, the next one is asked. */
const CALL_MS = 3000;
const SLOW_CALL_MS = 10_000;

/** Renews the board's Lease, by which the cluster knows that it lives (KEP-589). */
export class NodeLease {
  readonly #options: NodeLeaseOptions;
  /** Those who wait for a renewal that is sent after they asked. */
  readonly #waiting = new Set<() => void>();
  #isAsked = false;
  #wake: () => void = () => undefined;

  constructor(options: NodeLeaseOptions) {
    this.#options = options;
  }

  /** Renews at its pace until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, renewMs } = this.#options;
    let held: Lease | undefined;
    let failures = 0;
    while (!signal.aborted) {
      let delayMs = renewMs;
      const asked = [...this.#waiting];
      this.#isAsked = false;
      // Every other try gets more time: on a starved cluster no short one would get through.
      const callMs = failures % 2 === 1 && failures > 1 ? SLOW_CALL_MS : CALL_MS;
      try {
        held = await renew(this.#options, held, AbortSignal.any([signal, AbortSignal.timeout(callMs)]));
        failures = 0;
        for (const tell of asked) tell();
      } catch (error) {
        if (signal.aborted) return;
        held = undefined; // read it again: another try may have got through
        delayMs = RETRY_MS;
        failures += 1;
        if (!isReason(error, 'Conflict')) log.warn('the lease cannot be renewed', { error });
      }
      if (this.#isAsked && delayMs === renewMs) continue;
      const stop = new AbortController();
      this.#wake = () => stop.abort();
      await pause(clock, delayMs, AbortSignal.any([signal, stop.signal]));
      this.#wake = () => undefined;
    }
  }

  /** Renews at once. Settles when a renewal got through that was sent after this call. */
  async renewed(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.add(resolve);
    this.#isAsked = true;
    this.#wake();
    await unlessAborted(promise, signal).finally(() => this.#waiting.delete(resolve));
  }
}

async function renew(options: NodeLeaseOptions, held: Lease | undefined, signal: AbortSignal): Promise<Lease> {
  const { client, nodeName } = options;
  const current =
    held ??
    (await client.get(leases, NAMESPACE, nodeName, { signal }).catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    }));
  const wanted = wantedLease(options, current);
  return current === undefined ? client.create(leases, wanted, { signal }) : client.update(leases, wanted, { signal });
}

function wantedLease(options: NodeLeaseOptions, current: Lease | undefined): Lease {
  const { nodeName, durationSeconds, clock } = options;
  const uid = options.node()?.metadata?.uid;
  const wanted = Object.entries({ ...current?.metadata?.annotations, ...options.annotations?.() });
  const annotations = Object.fromEntries(wanted.filter((entry): entry is [string, string] => entry[1] !== undefined));
  const owners = uid === undefined ? undefined : [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid }];
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      ...current?.metadata,
      name: nodeName,
      namespace: NAMESPACE,
      annotations,
      ...(owners === undefined ? {} : { ownerReferences: owners }),
    },
    spec: {
      ...current?.spec,
      holderIdentity: nodeName,
      leaseDurationSeconds: durationSeconds,
      renewTime: rfc3339Micro(clock.nowMs()),
    },
  };
}
