import type { Clock } from '../../process/clock.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';
import type { OwnEndpoint } from './holder-plan.ts';

/** An endpoint that stays closed keeps the address away no longer: other Services may share it. */
const PATIENCE_MS = 60_000;
const PROBE_MS = 500;
const PROBES_MAX = 8;

/**
 * Keeps a board from taking an address before it can serve it. A board that has just booted still has its old endpoints in the
 * EndpointSlices, and with `externalTrafficPolicy: Local` visitors would get no others. The last holder answers meanwhile.
 */
export class TakeoverGate {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #probe: typeof probeTcp;
  #sinceMs = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, probe = probeTcp) {
    this.#clock = clock;
    this.#probe = probe;
  }

  /** Whether an address had to wait at the last call. */
  get isWaiting(): boolean {
    return this.#sinceMs.size > 0;
  }

  /** Names the addresses that must wait. @param wanted this board's endpoints for each address that it is about to take */
  async notYet(wanted: ReadonlyMap<string, readonly OwnEndpoint[]>): Promise<readonly string[]> {
    const waiting = new Map<string, number>();
    const nowMs = this.#clock.monotonicMs();
    await Promise.all(
      Array.from(wanted, async ([address, endpoints]) => {
        const sinceMs = this.#sinceMs.get(address) ?? nowMs;
        if (endpoints.length === 0 || nowMs - sinceMs >= PATIENCE_MS) return;
        const probes = endpoints.slice(0, PROBES_MAX).map(async (one) => this.#probe(one.address, one.port, PROBE_MS));
        if (!(await Promise.all(probes)).includes('answers')) waiting.set(address, sinceMs);
      }),
    );
    this.#sinceMs = waiting;
    return [...waiting.keys()];
  }
}
