import type { Secret } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { secrets } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import { type Authority, createAuthority, issue } from '../pki/pki.ts';

/** Where the home's own authority is kept. Who installs its certificate trusts every page of the cluster. */
const HOME_AUTHORITY = { namespace: 'kube-system', name: 'bramble-home-authority' } as const;

const DAY_MS = 86_400_000;
/** Apple's devices believe no longer one from any authority, a home's own included. */
const LIFETIME_MS = 397 * DAY_MS;
const RENEW_MS = LIFETIME_MS / 3;

/** Gives certificates to hosts that have no Secret with one, signed by an authority of the home's own. */
export class HomeAuthority {
  readonly #client: ApiClient;
  readonly #clock: Clock;
  readonly #issued = new Map<string, { readonly pem: string; readonly untilMs: number }>();
  #authority: Authority | undefined;

  constructor(client: ApiClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Certificate and key of the host in one PEM. The same one until its last third. */
  async certificateOf(host: string, signal: AbortSignal): Promise<string> {
    const nowMs = this.#clock.nowMs();
    const known = this.#issued.get(host);
    if (known !== undefined && known.untilMs - nowMs > RENEW_MS) return known.pem;
    this.#authority ??= await this.open(signal);
    const { certPem, keyPem } = await issue({
      authority: this.#authority,
      subject: { commonName: host },
      altNames: [host],
      usages: ['server'],
      nowMs,
      lifetimeMs: LIFETIME_MS,
    });
    const pem = `${certPem}${keyPem}`;
    this.#issued.set(host, { pem, untilMs: nowMs + LIFETIME_MS });
    return pem;
  }

  /** All control boards share one: the first to need it makes it. */
  async open(signal: AbortSignal): Promise<Authority> {
    const { namespace, name } = HOME_AUTHORITY;
    const read = async (): Promise<Authority> =>
      authorityOf(await this.#client.get(secrets, namespace, name, { signal }));
    try {
      return await read();
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error;
    }
    const fresh = await createAuthority('Bramble home authority', this.#clock.nowMs());
    const data = { 'tls.crt': base64(fresh.certPem), 'tls.key': base64(fresh.keyPem) };
    const secret: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: HOME_AUTHORITY,
      type: 'kubernetes.io/tls',
      data,
    };
    try {
      return authorityOf(await this.#client.create(secrets, secret, { signal }));
    } catch (error) {
      if (isReason(error, 'AlreadyExists')) return read();
      throw error;
    }
  }
}

function authorityOf({ data }: Secret): Authority {
  const text = (name: string): string => Buffer.from(data?.[name] ?? '', 'base64').toString('utf8');
  return { certPem: text('tls.crt'), keyPem: text('tls.key') };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
