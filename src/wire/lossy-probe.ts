import { probeTcp, type ProbeResult } from './tcp-probe.ts';

const KNOCKS = 3;

/**
 * Knocks again while the first knock waits, within the same time. The kernel repeats a lost SYN only after a second, so on a
 * link that loses a fifth of its packets single knocks would call a living host silent several times a minute.
 */
export async function probeOverLoss(
  address: string,
  port: number,
  timeoutMs: number,
  probe = probeTcp,
): Promise<ProbeResult> {
  const { promise, resolve } = Promise.withResolvers<ProbeResult>();
  const knockAgain = async (): Promise<void> => {
    const result = await probe(address, port, timeoutMs);
    if (result === 'answers' || result === 'refuses') resolve(result);
  };
  const stepMs = timeoutMs / (KNOCKS + 1);
  let knocks = 1;
  const timer = setInterval(() => {
    knocks += 1;
    if (knocks === KNOCKS) clearInterval(timer);
    void knockAgain();
  }, stepMs);
  void probe(address, port, timeoutMs).then(resolve);
  return promise.finally(() => clearInterval(timer));
}
