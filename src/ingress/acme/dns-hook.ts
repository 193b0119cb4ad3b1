import { unescape } from 'node:querystring';
import type { Clock } from '../../process/clock.ts';
import type { Challenge } from './acme-client.ts';

/** How long a provider's name servers need until all of them give the same answer. */
const SPREAD_MS = 60_000;
const REQUEST_MS = 30_000;

/**
 * The owner's program that writes TXT records at some provider. It is called as lego's provider `httpreq` calls one: POST to
 * `/present` and `/cleanup` with `fqdn` and `value`. User and password in its URL are sent as basic authentication, and appear in
 * no message.
 */
export class DnsHook {
  readonly #url: string;
  readonly #clock: Clock;
  readonly #written: Challenge[] = [];

  constructor(url: string, clock: Clock) {
    this.#url = url;
    this.#clock = clock;
  }

  /** Settles when the record can be seen. */
  async present(challenge: Challenge, signal: AbortSignal): Promise<void> {
    this.#written.push(challenge);
    await this.#call('present', challenge, signal);
    await this.#clock.sleepMs(SPREAD_MS, signal);
  }

  /** Has every record removed that was asked for. A program without `/cleanup` is no fault. */
  async cleanUp(signal: AbortSignal): Promise<void> {
    for (const challenge of this.#written.splice(0))
      await this.#call('cleanup', challenge, signal).catch(() => undefined);
  }

  async #call(step: string, { host, value }: Challenge, signal: AbortSignal): Promise<void> {
    const url = URL.parse(this.#url);
    if (url === null) throw new Error('the DNS hook is no URL');
    const user = `${unescape(url.username)}:${unescape(url.password)}`;
    const place = `${url.origin}${url.pathname.replace(/\/$/, '')}/${step}`;
    const response = await fetch(place + url.search, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...(user === ':' ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` }),
      },
      body: JSON.stringify({ fqdn: `_acme-challenge.${host}.`, value }),
      signal: AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS)]),
    }).catch((error: unknown) => {
      throw new Error(`the DNS hook at ${url.origin} does not answer`, { cause: error });
    });
    await response.body?.cancel();
    if (!response.ok)
      throw new Error(`the DNS hook at ${url.origin} did not write the record of ${host}: HTTP ${response.status}`);
  }
}
