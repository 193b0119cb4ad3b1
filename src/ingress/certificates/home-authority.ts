import {
  HOME_AUTHORITY,
  HOME_AUTHORITY_NAME,
  HOME_DOMAINS,
  homeAuthoritySecret,
  keyPairIn,
} from '../../api/home-authority.ts';
import type { Secret } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { secrets } from '../../client/resources.ts';
import { isInDomains, permittedDomains } from '../../pki/name-constraints.ts';
import { type Authority, createConstrainedAuthority, issue } from '../../pki/pki.ts';
import type { Clock } from '../../process/clock.ts';

/** Apple's devices accept no longer lifetime from any authority, a home's own included. */
const LIFETIME_MS = 397 * 86_400_000;
const RENEW_MS = LIFETIME_MS / 3;
/** RFC 5280's bound on a common name. */
const COMMON_NAME_LENGTH_MAX = 64;

/** Signs certificates for hosts that have no Secret with one. */
export class HomeAuthority {
  /** The domains that it may sign names in; undefined: any, as authorities of release 0.2 and before. */
  readonly domains: readonly string[] | undefined;
  readonly #authority: Authority;
  readonly #clock: Clock;
  readonly #issued = new Map<string, { readonly pem: string; readonly untilMs: number }>();

  constructor(secret: Secret, clock: Clock) {
    this.#authority = keyPairIn(secret);
    this.#clock = clock;
    this.domains = permittedDomains(this.#authority.certPem);
  }

  /** Whether the Secret still holds this authority. */
  isIn(secret: Secret): boolean {
    return keyPairIn(secret).certPem === this.#authority.certPem;
  }

  maySign(host: string): boolean {
    return this.domains === undefined || isInDomains(host, this.domains);
  }

  /** Certificate and key of the host in one PEM; the same one until its last third. */
  async certificateOf(host: string): Promise<string> {
    const nowMs = this.#clock.nowMs();
    const known = this.#issued.get(host);
    // A certificate that was made while the clock was ahead is not valid yet.
    if (known !== undefined && known.untilMs - nowMs > RENEW_MS && known.untilMs - nowMs <= LIFETIME_MS)
      return known.pem;
    const { certPem, keyPem } = await issue({
      authority: this.#authority,
      subject: { commonName: host.slice(-COMMON_NAME_LENGTH_MAX) },
      altNames: [host],
      usages: ['server'],
      nowMs,
      lifetimeMs: LIFETIME_MS,
    });
    const pem = `${certPem}${keyPem}`;
    this.#issued.set(host, { pem, untilMs: nowMs + LIFETIME_MS });
    return pem;
  }
}

/** Reads the authority's Secret. All control boards share one: the first to need it makes it. */
export async function openHomeAuthority(client: ApiClient, nowMs: number, signal: AbortSignal): Promise<Secret> {
  const read = async (): Promise<Secret> =>
    client.get(secrets, HOME_AUTHORITY.namespace, HOME_AUTHORITY.name, { signal });
  try {
    return await read();
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error;
  }
  const fresh = homeAuthoritySecret(await createConstrainedAuthority(HOME_AUTHORITY_NAME, HOME_DOMAINS, nowMs));
  return client.create(secrets, fresh, { signal }).catch(async (error: unknown) => {
    if (isReason(error, 'AlreadyExists')) return read();
    throw error;
  });
}
