import { createHash, createPublicKey, randomBytes, verify, type JsonWebKey, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createAuthority, issue, signRequest, type Authority } from '../../src/pki/pki.ts';

/** How the fake looks at the proofs that it asked for. */
export interface Proofs {
  /** The page at port 80 of the host. */
  readonly page?: (host: string, path: string) => Promise<string>;
  /** TXT records of the name. */
  readonly records?: (name: string) => readonly string[];
}

interface Order {
  readonly hosts: readonly string[];
  readonly token: string;
  isValid: boolean;
  error?: { readonly detail: string };
  certificate: string;
}

interface Request {
  readonly kid: string;
  readonly key: KeyObject;
  readonly payload: Record<string, unknown> | undefined;
}

const DAY_MS = 86_400_000;

/** A small ACME authority (RFC 8555): one order at a time, whose hosts are all proven by the same token. */
export class FakeAcmeAuthority {
  /** Who signed the certificate of its directory, PEM. */
  readonly root: string;
  readonly #authority: Authority;
  readonly #server: Server;
  readonly #proofs: Proofs;
  readonly #nonces = new Set<string>();
  readonly #accounts = new Map<string, KeyObject>();
  #order: Order | undefined;

  private constructor(authority: Authority, server: Server, proofs: Proofs) {
    this.#authority = authority;
    this.root = authority.certPem;
    this.#server = server;
    this.#proofs = proofs;
  }

  static async start(proofs: Proofs, address = '127.0.0.1'): Promise<FakeAcmeAuthority> {
    const nowMs = Date.now();
    const authority = await createAuthority('Fake', nowMs);
    const subject = { commonName: 'localhost' };
    const own = await issue({
      authority,
      subject,
      altNames: [address],
      usages: ['server'],
      nowMs,
      lifetimeMs: DAY_MS,
    });
    const server = createServer({ cert: own.certPem, key: own.keyPem });
    const fake = new FakeAcmeAuthority(authority, server, proofs);
    server.on('request', (request, response) => {
      void (async () => {
        const chunks: Buffer[] = [];
        for await (const chunk of request) chunks.push(chunk as Buffer);
        const nonce = randomBytes(12).toString('base64url');
        fake.#nonces.add(nonce);
        response.setHeader('replay-nonce', nonce);
        try {
          const { location, body } = await fake.#answer(request.url ?? '', Buffer.concat(chunks).toString('utf8'));
          if (location !== undefined) response.setHeader('location', fake.url(location));
          response.end(typeof body === 'string' ? body : JSON.stringify(body));
        } catch (error) {
          response.statusCode = 400;
          const detail = error instanceof Error ? error.message : '';
          response.end(JSON.stringify({ type: 'urn:ietf:params:acme:error:malformed', detail }));
        }
      })();
    });
    server.listen(0, address);
    await once(server, 'listening');
    return fake;
  }

  url(path: string): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `https://${address}:${port}${path}`;
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #answer(path: string, text: string): Promise<{ location?: string; body: unknown }> {
    if (path === '/directory')
      return {
        body: Object.fromEntries(['newNonce', 'newAccount', 'newOrder'].map((name) => [name, this.url(`/${name}`)])),
      };
    if (path === '/newNonce') return { body: '' };
    const { kid, key, payload } = this.#read(path, text);
    if (path === '/newAccount') {
      const location = `/account/${this.#accounts.size}`;
      this.#accounts.set(this.url(location), key);
      return { location, body: {} };
    }
    if (!this.#accounts.has(kid)) throw new Error('no such account');
    if (path === '/newOrder') {
      const { identifiers = [] } = payload as { identifiers?: { value: string }[] };
      const hosts = identifiers.map(({ value }) => value);
      this.#order = { hosts, token: randomBytes(12).toString('base64url'), isValid: false, certificate: '' };
      return { location: '/order', body: this.#orderJson(this.#order) };
    }
    const order = this.#order;
    if (order === undefined) throw new Error('no order');
    return { body: await this.#orderPart(path, { order, key, payload }) };
  }

  async #orderPart(
    path: string,
    { order, key, payload }: { order: Order; key: KeyObject; payload: Request['payload'] },
  ): Promise<unknown> {
    if (path === '/order') return this.#orderJson(order);
    if (path === '/certificate') return order.certificate;
    if (path === '/authorization') return this.#authorizationJson(order);
    if (path.startsWith('/challenge/')) {
      await this.#look(order, key, path);
      return {};
    }
    if (path !== '/finalize' || !order.isValid) throw new Error('not ready');
    const der = Buffer.from(String(payload?.['csr']), 'base64url').toString('base64');
    const request = `-----BEGIN CERTIFICATE REQUEST-----\n${der}\n-----END CERTIFICATE REQUEST-----\n`;
    const certPem = await signRequest(request, {
      authority: this.#authority,
      usages: ['server'],
      nowMs: Date.now(),
      lifetimeMs: 90 * DAY_MS,
    });
    order.certificate = `${certPem}${this.#authority.certPem}`;
    return this.#orderJson(order);
  }

  /** The body of a JWS whose nonce, address and signature are right. */
  #read(path: string, text: string): Request {
    const { protected: head, payload, signature } = JSON.parse(text) as Record<string, string>;
    const { alg, nonce, url, jwk, kid } = JSON.parse(Buffer.from(head ?? '', 'base64url').toString('utf8')) as {
      alg: string;
      nonce: string;
      url: string;
      jwk?: JsonWebKey;
      kid?: string;
    };
    if (alg !== 'ES256' || url !== this.url(path) || !this.#nonces.delete(nonce)) throw new Error('a wrong head');
    const key = jwk === undefined ? this.#accounts.get(kid ?? '') : createPublicKey({ key: jwk, format: 'jwk' });
    if (key === undefined) throw new Error('no such account');
    const signed = Buffer.from(`${head}.${payload}`);
    if (!verify('sha256', signed, { key, dsaEncoding: 'ieee-p1363' }, Buffer.from(signature ?? '', 'base64url')))
      throw new Error('a wrong signature');
    const body = Buffer.from(payload ?? '', 'base64url').toString('utf8');
    return { kid: kid ?? '', key, payload: body === '' ? undefined : (JSON.parse(body) as Record<string, unknown>) };
  }

  async #look({ hosts, token, ...rest }: Order, key: KeyObject, path: string): Promise<void> {
    const { crv, kty, x, y } = key.export({ format: 'jwk' });
    const thumbprint = createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
    const said = `${token}.${thumbprint}`;
    const digest = createHash('sha256').update(said).digest('base64url');
    const host = (hosts[0] ?? '').replace('*.', '');
    const isProven = path.endsWith('dns-01')
      ? this.#proofs.records?.(`_acme-challenge.${host}.`).includes(digest)
      : (await this.#proofs.page?.(host, `/.well-known/acme-challenge/${token}`)) === said;
    this.#order = { ...rest, hosts, token, isValid: isProven === true, error: { detail: 'no such proof' } };
  }

  #orderJson({ isValid, certificate }: Order): object {
    const status = certificate !== '' ? 'valid' : isValid ? 'ready' : 'pending';
    const authorizations = [this.url('/authorization')];
    const done = certificate === '' ? {} : { certificate: this.url('/certificate') };
    return { status, authorizations, finalize: this.url('/finalize'), ...done };
  }

  #authorizationJson({ hosts, token, isValid, error }: Order): object {
    const value = (hosts[0] ?? '').replace('*.', '');
    const types = value === hosts[0] ? ['http-01', 'dns-01'] : ['dns-01'];
    const challenges = types.map((type) => ({ type, token, error, url: this.url(`/challenge/${type}`) }));
    return {
      status: isValid ? 'valid' : error === undefined ? 'pending' : 'invalid',
      identifier: { type: 'dns', value },
      challenges,
    };
  }
}
