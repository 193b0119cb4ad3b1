import type { Clock } from '../process/clock.ts';
import { probeOverLoss } from './lossy-probe.ts';
import type { probeTcp, ProbeResult } from './tcp-probe.ts';

/** The port of tcpmux (RFC 1078), which nothing has served for decades. */
const CLOSED_PORT = 1;
/** The real port is asked this often, so a program that has ended is noticed this much later. */
const REAL_MS = 5000;
/** A host that drops packets to closed ports is tried again after this long. */
const DROPS_MS = 600_000;

interface Known {
  /** Until when the real port's last answer counts. */
  untilMs: number;
  /** Whether the host's kernel has refused the closed port; undefined before the first try has ended. */
  isRefusing: boolean | undefined;
  triedMs: number;
}

/**
 * Makes a probe for hosts that are asked all the time. Between two answers of the real port it knocks at a closed one: the
 * kernel refuses that without waking any program, which proves as well that the host lives.
 */
export function createQuietProbe(
  clock: Pick<Clock, 'monotonicMs'>,
  probe: typeof probeTcp = probeOverLoss,
): typeof probeTcp {
  const hosts = new Map<string, Known>();

  function noteAnswer(key: string, address: string, timeoutMs: number): void {
    const nowMs = clock.monotonicMs();
    const before = hosts.get(key);
    if (before !== undefined && (before.isRefusing === true || nowMs - before.triedMs < DROPS_MS)) {
      before.untilMs = nowMs + REAL_MS;
      return;
    }
    for (const [other, { untilMs }] of hosts) if (nowMs - untilMs > DROPS_MS) hosts.delete(other);
    const known: Known = { untilMs: nowMs + REAL_MS, isRefusing: undefined, triedMs: nowMs };
    hosts.set(key, known);
    void probe(address, CLOSED_PORT, timeoutMs).then((result) => (known.isRefusing = result === 'refuses'));
  }

  return async (address, port, timeoutMs): Promise<ProbeResult> => {
    const key = `${address} ${port}`;
    const known = hosts.get(key);
    if (known?.isRefusing === true && clock.monotonicMs() < known.untilMs) {
      const result = await probe(address, CLOSED_PORT, timeoutMs);
      if (result === 'refuses') return 'answers';
      hosts.delete(key);
      return result;
    }
    const result = await probe(address, port, timeoutMs);
    if (result === 'answers') noteAnswer(key, address, timeoutMs);
    else hosts.delete(key);
    return result;
  };
}
