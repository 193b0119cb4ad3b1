import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { request } from 'node:https';
import type { Clock } from '../../process/clock.ts';

/** A TXT record that the authority wants to see. */
export interface Challenge {
  /** Without `*.`. */
  readonly host: string;
  readonly value: string;
}

/** How hosts are proven to be ours: by pages at port 80, which are there already, or by records of their domains. */
export type Proof =
  | { readonly type: 'http-01'; readonly present?: undefined }
  | { readonly type: 'dns-01'; readonly present: (challenge: Challenge) => Promise<void> };

export interface AcmeOptions {
  /** URL of the authority's directory. */
  readonly directory: string;
  /** Account key, EC P-256, PEM. */
  readonly accountKey: string;
  readonly email: string;
  /** Authority of the directory's own certificate; those of the system unless set. */
  readonly ca?: string;
  readonly clock: Clock;
}

interface Answer {
  readonly body: string;
  readonly location: string;
  readonly nonce: string;
}

interface Order {
  readonly status: string;
  readonly authorizations: readonly string[];
  readonly finalize: string;
  readonly certificate?: string;
  readonly error?: { readonly detail?: string };
}

interface Authorization {
  readonly status: string;
  readonly identifier: { readonly value: string };
  readonly challenges: readonly {
    readonly type: string;
    readonly url: string;
    readonly token: string;
    readonly error?: { readonly detail?: string };
  }[];
}

const BODY_BYTES_MAX = 1 << 20;
const REQUEST_MS = 30_000;
const POLL_MS = 2000;
const POLLS_MAX = 60;

/** Gets certificates from an authority that speaks ACME (RFC 8555), such as Let's Encrypt. */
export class AcmeClient {
  readonly #options: AcmeOptions;
  readonly #jwk: Readonly<Record<string, string>>;
  #directory: Readonly<Record<string, string>> | undefined;
  #account = '';
  #nonce = '';

  constructor(options: AcmeOptions) {
    this.#options = options;
    this.#jwk = jwkOf(options.accountKey);
  }

  /**
   * The certificate with its chain for the request, PEM.
   *
   * @throws Error that says what the authority said
   */
  async order(hosts: readonly string[], requestPem: string, proof: Proof, signal: AbortSignal): Promise<string> {
    await this.#open(signal);
    const identifiers = hosts.map((value) => ({ type: 'dns', value }));
    const { location, body } = await this.#post(this.#url('newOrder'), { identifiers }, signal);
    const order = JSON.parse(body) as Order;
    for (const url of order.authorizations) await this.#prove(url, proof, signal);
    const der = Buffer.from(requestPem.replaceAll(/-----[^-]+-----|\s/g, ''), 'base64');
    await this.#post(order.finalize, { csr: der.toString('base64url') }, signal);
    const done = await this.#poll<Order>(location, ['pending', 'ready', 'processing'], signal);
    if (done.certificate === undefined) throw new Error(done.error?.detail ?? `the order became ${done.status}`);
    return (await this.#post(done.certificate, '', signal)).body;
  }

  async #open(signal: AbortSignal): Promise<void> {
    if (this.#directory !== undefined) return;
    const { directory, email } = this.#options;
    this.#directory = JSON.parse((await this.#send('GET', directory, undefined, signal)).body) as Record<
      string,
      string
    >;
    const contact = email === '' ? [] : [`mailto:${email}`];
    const account = { termsOfServiceAgreed: true, contact };
    this.#account = (await this.#post(this.#url('newAccount'), account, signal)).location;
  }

  async #prove(url: string, { type, present }: Proof, signal: AbortSignal): Promise<void> {
    const { status, identifier, challenges } = JSON.parse((await this.#post(url, '', signal)).body) as Authorization;
    if (status === 'valid') return;
    const found = challenges.find((one) => one.type === type);
    if (found === undefined) throw new Error(`${identifier.value} cannot be proven by ${type}`);
    const said = `${found.token}.${thumbprintOf(this.#options.accountKey)}`;
    await present?.({ host: identifier.value, value: createHash('sha256').update(said).digest('base64url') });
    await this.#post(found.url, {}, signal);
    const after = await this.#poll<Authorization>(url, ['pending'], signal);
    if (after.status === 'valid') return;
    const why = after.challenges.find(({ error }) => error !== undefined)?.error?.detail;
    throw new Error(`${identifier.value} is not proven: ${why ?? after.status}`);
  }

  async #poll<T extends { readonly status: string }>(
    url: string,
    waiting: readonly string[],
    signal: AbortSignal,
  ): Promise<T> {
    for (let i = 0; i < POLLS_MAX; i += 1) {
      const now = JSON.parse((await this.#post(url, '', signal)).body) as T;
      if (!waiting.includes(now.status)) return now;
      await this.#options.clock.sleepMs(POLL_MS, signal);
    }
    throw new Error('the authority came to no end');
  }

  #url(name: string): string {
    const url = this.#directory?.[name];
    if (url === undefined) throw new Error(`${this.#options.directory} is no ACME directory: it has no ${name}`);
    return url;
  }

  /** A signed request (section 6.2). A nonce may be too old by now: then the answer has a new one. */
  async #post(url: string, payload: unknown, signal: AbortSignal): Promise<Answer> {
    for (let tries = 0; ; tries += 1) {
      if (this.#nonce === '') this.#nonce = (await this.#send('HEAD', this.#url('newNonce'), undefined, signal)).nonce;
      const who = this.#account === '' ? { jwk: this.#jwk } : { kid: this.#account };
      const head = base64url({ alg: 'ES256', nonce: this.#nonce, url, ...who });
      const body = payload === '' ? '' : base64url(payload);
      const key = createPrivateKey(this.#options.accountKey);
      const signature = sign('sha256', Buffer.from(`${head}.${body}`), { key, dsaEncoding: 'ieee-p1363' });
      this.#nonce = '';
      const text = JSON.stringify({ protected: head, payload: body, signature: signature.toString('base64url') });
      try {
        return await this.#send('POST', url, text, signal);
      } catch (error) {
        if (tries > 2 || !(error instanceof AcmeError) || error.type !== 'urn:ietf:params:acme:error:badNonce')
          throw error;
      }
    }
  }

  async #send(method: string, url: string, body: string | undefined, signal: AbortSignal): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    const { ca } = this.#options;
    const limit = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS)]);
    const headers = {
      'user-agent': 'bramble',
      ...(body === undefined ? {} : { 'content-type': 'application/jose+json' }),
    };
    const sent = request(url, { method, headers, signal: limit, ...(ca === undefined ? {} : { ca }) }, (response) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > BODY_BYTES_MAX) response.destroy(new Error(`${url} answers without an end`));
        else chunks.push(chunk);
      });
      response.on('error', reject);
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString('utf8');
        const nonce = String(response.headers['replay-nonce'] ?? '');
        if (nonce !== '') this.#nonce = nonce;
        if ((response.statusCode ?? 500) < 400)
          resolve({ body: text, location: response.headers.location ?? '', nonce });
        else reject(acmeError(response.statusCode ?? 500, text, this.#retryAfterMs(response.headers['retry-after'])));
      });
    });
    sent.on('error', reject);
    sent.end(body);
    return promise;
  }

  /** The header has seconds or a date (RFC 9110 section 10.2.3). */
  #retryAfterMs(text = ''): number {
    return (/^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - this.#options.clock.nowMs()) || 0;
  }
}

/** The authority's refusal of a request. */
export class AcmeError extends Error {
  override readonly name = 'AcmeError';
  readonly type: string;
  /** Set when a rate limit was hit: how long the authority asks to wait, or 0. */
  readonly limitedMs: number | undefined;

  constructor(type: string, message: string, retryAfterMs: number) {
    super(message);
    this.type = type;
    this.limitedMs = type === 'urn:ietf:params:acme:error:rateLimited' ? retryAfterMs : undefined;
  }
}

function acmeError(status: number, text: string, retryAfterMs: number): AcmeError {
  try {
    const { type = '', detail = text } = JSON.parse(text) as { type?: string; detail?: string };
    return new AcmeError(type, detail, retryAfterMs);
  } catch {
    return new AcmeError('', `HTTP ${status}: ${text.slice(0, 200)}`, retryAfterMs);
  }
}

/** What a challenge's page says behind the token and a dot (RFC 8555 section 8.1, RFC 7638). */
export function thumbprintOf(accountKey: string): string {
  return createHash('sha256')
    .update(JSON.stringify(jwkOf(accountKey)))
    .digest('base64url');
}

/** In this order: the thumbprint is over it. */
function jwkOf(accountKey: string): Readonly<Record<string, string>> {
  const { crv = '', kty = '', x = '', y = '' } = createPublicKey(accountKey).export({ format: 'jwk' });
  return { crv, kty, x, y };
}

function base64url(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}
