import { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { badRequest, StatusError } from '../../api/status.ts';
import { AccessReviewer } from '../../client/delegated/access-reviewer.ts';
import { offeredProtocols, type Upgrade } from '../../wire/accept-websocket.ts';
import type { DashboardOptions } from '../dashboard-options.ts';
import type { Recorder } from '../history/recorder.ts';
import { type About, KEY_HEADER, KEY_PROTOCOL, type Visitor } from '../messages.ts';
import { originOf, readBody, type Request, requireOwnOrigin, type Response, sendJson } from './answers.ts';
import { type Assets, sendAsset } from './assets.ts';
import { type Credential, NO_COOKIE, seal, unseal } from './cookie.ts';
import { Gateway } from './gateway.ts';
import { LiveFeed } from './live-feed.ts';
import { authorizationUrl, idTokenFor, type OidcProvider } from './oidc.ts';
import { type Session, Sessions } from './sessions.ts';

export interface RoutesOptions extends DashboardOptions {
  readonly recorder: Recorder;
  readonly assets: Assets;
  /** The certificate of the home's authority; undefined while this board could not read it. */
  readonly authorityPem: () => string | undefined;
}

/** Answers the page's requests: its files and sign-in for everybody, the rest for sessions. */
export class PageRoutes {
  readonly #options: RoutesOptions;
  readonly #sessions: Sessions;
  readonly #gateway: Gateway;
  readonly #live: LiveFeed;

  constructor(options: RoutesOptions) {
    this.#options = options;
    this.#sessions = new Sessions(options.client, options.clock);
    this.#gateway = new Gateway(options.frontProxy);
    this.#live = new LiveFeed(options);
  }

  /** @param gone aborted when the browser leaves @throws StatusError */
  async answer(request: Request, response: Response, gone: AbortSignal): Promise<void> {
    const { headers } = request;
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const [path = ''] = request.url.split('?');
    if (method !== 'GET') requireOwnOrigin(headers);
    else if (sendAsset(this.#options.assets, path, request, response)) return;
    const route = `${method} ${path}`;
    if (route === 'GET /home.crt') return this.#sendAuthority(response);
    if (route === 'GET /page/about') return sendJson(response, this.#about());
    if (route === 'GET /page/oidc')
      return sendJson(response, await authorizationUrl(await this.#oidc(), originOf(headers)));
    if (route === 'POST /page/session') {
      const { cookie, key } = seal(await this.#signIn(request));
      response.setHeader('set-cookie', cookie);
      return sendJson(response, key);
    }
    if (!/^\/(?:page|apis?)\//.test(path)) throw notFound();
    const session = await this.#sessions.require(unseal(headers, String(headers[KEY_HEADER])));
    const signal = this.#whileGood(session, gone);
    if (path.startsWith('/page/')) return this.#answerOwn(route, session, response, signal);
    return this.#gateway.pass(session.user, request, response, signal);
  }

  /** @throws StatusError */
  async upgrade(request: IncomingMessage, upgrade: Upgrade, gone: AbortSignal): Promise<void> {
    requireOwnOrigin(request.headers);
    const key = offeredProtocols(request).find((one) => one.startsWith(KEY_PROTOCOL));
    const session = await this.#sessions.require(unseal(request.headers, key?.slice(KEY_PROTOCOL.length) ?? ''));
    await this.#gateway.passSocket(session.user, request, upgrade, this.#whileGood(session, gone));
  }

  close(): void {
    this.#gateway.close();
  }

  async #answerOwn(route: string, session: Session, response: Response, signal: AbortSignal): Promise<void> {
    switch (route) {
      case 'GET /page/session':
        return sendJson(response, visitorOf(session));
      case 'DELETE /page/session':
        await this.#sessions.signOut(session);
        response.setHeader('set-cookie', NO_COOKIE);
        return sendJson(response, null);
      case 'POST /page/link':
        return sendJson(response, await this.#sessions.linkFor(session));
      case 'GET /page/history': {
        if (!(await this.#mayList(session, 'nodes', signal)))
          throw new StatusError('Forbidden', 'You may not list nodes.');
        const day = await this.#options.recorder.day(signal);
        return sendJson(response, (await this.#mayList(session, 'events', signal)) ? day : { ...day, marks: [] });
      }
      case 'GET /page/live': {
        const pulses = this.#live.pulses(await this.#mayList(session, 'nodes', signal), signal);
        response.writeHead(200, { 'content-type': 'application/json' });
        return pipeline(lines(pulses), response, { signal });
      }
      default:
        throw notFound();
    }
  }

  async #signIn(request: Request): Promise<Credential> {
    const { link, token, code, verifier } = objectOf(await readBody(request));
    if (typeof link === 'string') return this.#sessions.signInByLink(link);
    if (typeof token === 'string') return this.#sessions.signInByToken(token);
    if (typeof code !== 'string' || typeof verifier !== 'string')
      throw badRequest('a link, a token, or a code with its verifier is needed');
    const grant = { code, verifier, origin: originOf(request.headers) };
    return this.#sessions.signInByIdToken(await idTokenFor(await this.#oidc(), grant));
  }

  /** Aborted when the browser leaves or the session ends. */
  #whileGood(session: Session, gone: AbortSignal): AbortSignal {
    const ended = new AbortController();
    void this.#sessions.untilEnded(session, gone).then(() => ended.abort());
    return ended.signal;
  }

  /** A reviewer of its own each time: it would remember a right for five minutes. */
  async #mayList({ user }: Session, resource: string, signal: AbortSignal): Promise<boolean> {
    const reviewer = new AccessReviewer(this.#options.client, () => 0);
    return reviewer.isAllowed(user, { resourceAttributes: { verb: 'list', version: 'v1', resource } }, signal);
  }

  async #oidc(): Promise<OidcProvider> {
    if (this.#options.oidc === undefined) throw badRequest('This cluster has no OpenID Connect provider.');
    return this.#options.oidc();
  }

  #about(): About {
    const pem = this.#options.authorityPem();
    const hasOidc = this.#options.oidc !== undefined;
    return pem === undefined ? { hasOidc } : { hasOidc, fingerprint: new X509Certificate(pem).fingerprint256 };
  }

  #sendAuthority(response: Response): void {
    const pem = this.#options.authorityPem();
    if (pem === undefined) throw new StatusError('ServiceUnavailable', "the home's authority cannot be read now");
    response.writeHead(200, {
      'content-type': 'application/x-x509-ca-cert',
      'content-security-policy': "default-src 'none'",
    });
    response.end(pem);
  }
}

function visitorOf({ user, pass }: Session): Visitor {
  const signedInBy = pass === undefined ? 'token' : pass.kind === 'family' ? 'family' : 'session';
  return { name: user.username, signedInBy };
}

async function* lines(values: AsyncIterable<unknown>): AsyncGenerator<string> {
  for await (const value of values) yield `${JSON.stringify(value)}\n`;
}

function objectOf(body: Buffer): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(body.toString()) as object) };
  } catch {
    throw badRequest('the body is not JSON');
  }
}

function notFound(): StatusError {
  return new StatusError('NotFound', 'there is no such page');
}
