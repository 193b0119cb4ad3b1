import type { TokenReview } from '../../api/objects.ts';
import { badRequest, ignoring, isReason, StatusError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Caller } from '../../client/delegated/authenticator.ts';
import { ExpiringCache } from '../../client/delegated/expiring-cache.ts';
import { tokenReviews } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import { pause } from '../../process/pause.ts';
import { createPass, findPass, LINK_MS, redeemLink, type StoredPass, withdrawPass } from '../passes.ts';
import type { Credential } from './cookie.ts';

/** A credential that was found good. */
export interface Session {
  readonly credential: Credential;
  readonly user: Caller;
  /** Absent with a token. */
  readonly pass?: StoredPass;
}

/** A credential is proven again after this, so a withdrawn one stops within twice the time. */
const PROVEN_MS = 3000;
const PROVEN_MAX = 100;
/** Streams go on for this long while the API cannot say whether their session is still good. */
const UNPROVEN_MS = 60_000;
const OIDC_SESSION_MS = 12 * 3_600_000;

/** Signs browsers in and out, and proves their credentials with the API. All state that matters is in the cluster. */
export class Sessions {
  readonly #client: ApiClient;
  readonly #clock: Clock;
  readonly #proven: ExpiringCache<Promise<Session | undefined>>;

  constructor(client: ApiClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
    this.#proven = new ExpiringCache(PROVEN_MAX, () => clock.monotonicMs());
  }

  /** @throws StatusError Unauthorized; any other reason when the API cannot say */
  async require(credential: Credential | undefined): Promise<Session> {
    if (credential === undefined) throw unauthorized('You are not signed in.');
    const key = JSON.stringify(credential);
    let proof = this.#proven.get(key);
    if (proof === undefined) {
      proof = this.#prove(credential);
      this.#proven.set(key, proof, PROVEN_MS);
    }
    const session = await proof;
    if (session === undefined) throw unauthorized('Your session has ended or was withdrawn.');
    return session;
  }

  /** Settles when the session ends or is withdrawn, or when aborted: for streams, which outlast one proof. */
  async untilEnded({ credential }: Session, signal: AbortSignal): Promise<void> {
    for (let provenMs = this.#clock.monotonicMs(); this.#clock.monotonicMs() - provenMs < UNPROVEN_MS;) {
      await pause(this.#clock, PROVEN_MS, signal);
      if (signal.aborted) return;
      try {
        await this.require(credential);
        provenMs = this.#clock.monotonicMs();
      } catch (error) {
        if (isReason(error, 'Unauthorized')) return;
      }
    }
  }

  /** @throws StatusError Unauthorized */
  async signInByLink(link: string): Promise<Credential> {
    const pass = await findPass(this.#client, link, this.#clock.nowMs());
    if (pass?.kind === 'family') return { code: link };
    const code = pass?.kind === 'link' ? await redeemLink(this.#client, pass) : undefined;
    if (code === undefined) throw unauthorized('This link was used already, has ended or was withdrawn.');
    return { code };
  }

  /** @throws StatusError Unauthorized */
  async signInByToken(token: string): Promise<Credential> {
    await this.#requireUserOf(token);
    return { token };
  }

  /** An ID token lasts minutes, so it is exchanged for a session. @throws StatusError Unauthorized */
  async signInByIdToken(token: string): Promise<Credential> {
    const [user, nowMs] = [await this.#requireUserOf(token), this.#clock.nowMs()];
    return { code: await createPass(this.#client, { kind: 'session', user, endsMs: nowMs + OIDC_SESSION_MS }, nowMs) };
  }

  /** A link for another device of the same person. Its session ends when this one would. */
  async linkFor({ pass, user }: Session): Promise<string> {
    if (pass?.kind !== 'session') throw badRequest('A token or a family link cannot sign another device in.');
    const nowMs = this.#clock.nowMs();
    return createPass(this.#client, { kind: 'link', user, endsMs: nowMs + LINK_MS, sessionEndsMs: pass.endsMs }, nowMs);
  }

  /** Ends a session. A family link and a token stay good for their other devices. */
  async signOut({ pass, credential }: Session): Promise<void> {
    if (pass?.kind !== 'session') return;
    await withdrawPass(this.#client, pass.id).catch(ignoring('NotFound'));
    this.#proven.set(JSON.stringify(credential), Promise.resolve(undefined), PROVEN_MS);
  }

  async #prove(credential: Credential): Promise<Session | undefined> {
    if ('token' in credential) {
      const user = await this.#userOf(credential.token);
      return user && { credential, user };
    }
    const pass = await findPass(this.#client, credential.code, this.#clock.nowMs());
    return pass?.kind === 'session' || pass?.kind === 'family' ? { credential, user: pass.user, pass } : undefined;
  }

  async #requireUserOf(token: string): Promise<Caller> {
    const user = await this.#userOf(token);
    if (user === undefined) throw unauthorized('The cluster does not know this token.');
    return user;
  }

  async #userOf(token: string): Promise<Caller | undefined> {
    if (token === '') return undefined;
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } } as TokenReview;
    const { status } = await this.#client.create(tokenReviews, review);
    const { username = '', uid = '', groups = [], extra = {} } = status?.user ?? {};
    return status?.authenticated === true ? { username, uid, groups, extra } : undefined;
  }
}

function unauthorized(message: string): StatusError {
  return new StatusError('Unauthorized', message);
}
