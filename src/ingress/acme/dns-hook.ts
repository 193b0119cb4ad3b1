import type { Clock } from '../../process/clock.ts';
import type { Challenge } from './acme-client.ts';

/** How long a provider's name servers need until all of them give the same answer. */
const SPREAD_MS = 60_000;
const REQUEST_MS = 30_000;

/**
 * Has the TXT record of a challenge written by a program of the owner's, at whatever provider: POST <hook>/present with
 * `fqdn` and `value`, as lego's provider `httpreq` sends it, so that the programs made for that do.
 */
export async function presentByDns(
  hook: string,
  { host, value }: Challenge,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const response = await fetch(`${hook.replace(/\/$/, '')}/present`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ fqdn: `_acme-challenge.${host}.`, value }),
    signal: AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS)]),
  });
  if (!response.ok) throw new Error(`${hook} did not write the record of ${host}: HTTP ${response.status}`);
  await clock.sleepMs(SPREAD_MS, signal);
}
