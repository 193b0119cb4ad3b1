import type { Secret } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { runLeaderElection } from '../../client/leader-election.ts';
import { secrets } from '../../client/resources.ts';
import { backoffMs } from '../../process/backoff.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { createKey, createSigningRequest, readCertificate } from '../../pki/pki.ts';
import { Doorbell } from '../../process/doorbell.ts';
import { AcmeClient, type Challenge, thumbprintOf } from './acme-client.ts';
import type { AcmeSettings } from './acme-settings.ts';
import { isDue, type PresentCertificate, type WantedCertificate } from './certificate-plan.ts';
import { presentByDns } from './dns-hook.ts';

export interface CertificateKeeperOptions {
  readonly client: ApiClient;
  /** Unique per process start. */
  readonly identity: string;
  readonly clock: Clock;
  readonly log: Log;
  /** Told when there is a new failure, or one less. */
  readonly onProblems: () => void;
}

const ACCOUNT = { namespace: 'kube-system', name: 'bramble-acme-account' } as const;
const LEASE = { namespace: 'kube-system', name: 'bramble-acme' } as const;
/** An authority may take minutes, and nobody waits for another board to take over. */
const PATIENCE = { leaseDurationMs: 60_000, renewDeadlineMs: 40_000, retryPeriodMs: 10_000 };
/** Marks the Secrets whose certificates we renew. */
const MANAGED_BY = 'app.kubernetes.io/managed-by';
const MANAGER = 'bramble-ingress';
const LOOK_MS = 10 * 60_000;
const SETTLE_MS = 2000;
/** After 1, 4, 16 minutes and so on: Let's Encrypt takes five failures an hour for each host. */
const RETRY_MS_MIN = 60_000;
const RETRY_MS_MAX = 12 * 3_600_000;

interface Failure {
  readonly count: number;
  readonly untilMs: number;
  readonly why: string;
}

/**
 * Gets and renews certificates of public authorities, and keeps them in the Secrets that Ingresses name: any control board can, and
 * one at a time does. The Lease is held only while something is asked for.
 */
export class CertificateKeeper {
  readonly #options: CertificateKeeperOptions;
  readonly #failures = new Map<string, Failure>();
  readonly #changed = new Doorbell();
  #wanted: readonly WantedCertificate[] = [];
  #settings: AcmeSettings | undefined;
  #accountKey: string | undefined;

  constructor(options: CertificateKeeperOptions) {
    this.#options = options;
  }

  /** Certificates to see to from now on; none without settings. */
  want(wanted: readonly WantedCertificate[], settings: AcmeSettings | undefined): void {
    const before = JSON.stringify([this.#wanted, this.#settings]);
    this.#wanted = wanted;
    this.#settings = settings;
    if (JSON.stringify([wanted, settings]) === before) return;
    this.#failures.clear();
    this.#changed.ring();
  }

  /** Why the Secret's certificate is not there yet; undefined when nothing went wrong. */
  problemOf(secret: string): string | undefined {
    return this.#failures.get(secret)?.why;
  }

  /** What each page of a challenge says behind its token: the same for all of an account, so that every board can answer. */
  async thumbprint(signal: AbortSignal): Promise<string> {
    return thumbprintOf(await this.#account(signal));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      const ms = this.#failures.size > 0 ? RETRY_MS_MIN : LOOK_MS;
      await this.#changed.wait({ ms, settleMs: SETTLE_MS, clock }, signal);
      await this.#keep(signal).catch((error: unknown) => {
        if (!signal.aborted) log.warn('certificates are not looked after', { error });
      });
    }
  }

  async #keep(signal: AbortSignal): Promise<void> {
    const settings = this.#settings;
    if (settings === undefined || (await this.#due(signal)).length === 0) return;
    const { client, identity, clock, log } = this.#options;
    const done = new AbortController();
    const work = async (leading: AbortSignal): Promise<void> => {
      // Another board may have seen to them while this one waited.
      for (const one of await this.#due(leading)) if (!leading.aborted) await this.#obtain(one, settings, leading);
      done.abort();
    };
    const both = AbortSignal.any([signal, done.signal]);
    await runLeaderElection({ client, lease: LEASE, identity, clock, log, ...PATIENCE }, work, both);
  }

  async #due(signal: AbortSignal): Promise<readonly WantedCertificate[]> {
    const all = await Promise.all(this.#wanted.map(async (one) => ((await this.#isDue(one, signal)) ? [one] : [])));
    return all.flat();
  }

  async #isDue(wanted: WantedCertificate, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#options;
    if (clock.monotonicMs() < (this.#failures.get(wanted.secret)?.untilMs ?? 0)) return false;
    return isDue(wanted, presentIn(await this.#read(wanted.secret, signal)), clock.nowMs());
  }

  async #obtain(wanted: WantedCertificate, settings: AcmeSettings, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const { secret, hosts } = wanted;
    try {
      const accountKey = await this.#account(signal);
      const { directory, email, authority, dnsHook } = settings;
      const acme = new AcmeClient({
        directory,
        email,
        accountKey,
        clock,
        ...(authority === '' ? {} : { ca: authority }),
      });
      const key = await createKey();
      const request = await createSigningRequest(key, { commonName: '' }, hosts);
      const byDns = async (challenge: Challenge): Promise<void> => presentByDns(dnsHook, challenge, clock, signal);
      const proof = dnsHook === '' ? { type: 'http-01' as const } : { type: 'dns-01' as const, present: byDns };
      const chain = await acme.order(hosts, request, proof, signal);
      await this.#write(secret, { chain, key }, signal);
      this.#failures.delete(secret);
      log.info('certificate obtained', { secret, hosts });
    } catch (error) {
      signal.throwIfAborted();
      const count = (this.#failures.get(secret)?.count ?? 0) + 1;
      const untilMs = clock.monotonicMs() + backoffMs(count, RETRY_MS_MIN, RETRY_MS_MAX, 4);
      const why = error instanceof Error ? error.message : String(error);
      this.#failures.set(secret, { count, untilMs, why });
      log.warn('no certificate', { secret, hosts, error });
    }
    this.#options.onProblems();
  }

  /** The key of the account, which all control boards share: the first to need it makes it. */
  async #account(signal: AbortSignal): Promise<string> {
    if (this.#accountKey !== undefined) return this.#accountKey;
    const found = await this.#read(`${ACCOUNT.namespace}/${ACCOUNT.name}`, signal);
    let key = found?.data?.['key'];
    if (key === undefined) {
      key = Buffer.from(await createKey()).toString('base64');
      const secret: Secret = { apiVersion: 'v1', kind: 'Secret', metadata: ACCOUNT, data: { key } };
      await this.#options.client.create(secrets, secret, { signal });
    }
    this.#accountKey = Buffer.from(key, 'base64').toString('utf8');
    return this.#accountKey;
  }

  async #read(secret: string, signal: AbortSignal): Promise<Secret | undefined> {
    const [namespace = '', name = ''] = secret.split('/');
    return optional(this.#options.client.get(secrets, namespace, name, { signal }));
  }

  async #write(secret: string, made: { chain: string; key: string }, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const [namespace = '', name = ''] = secret.split('/');
    const before = await this.#read(secret, signal);
    const data = {
      ...before?.data,
      'tls.crt': Buffer.from(made.chain).toString('base64'),
      'tls.key': Buffer.from(made.key).toString('base64'),
    };
    const metadata = {
      ...before?.metadata,
      namespace,
      name,
      labels: { ...before?.metadata?.labels, [MANAGED_BY]: MANAGER },
    };
    const next: Secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/tls', data };
    if (before === undefined) await client.create(secrets, next, { signal });
    else await client.update(secrets, next, { signal });
  }
}

function presentIn(secret: Secret | undefined): PresentCertificate | undefined {
  if (secret === undefined) return undefined;
  const isOurs = secret.metadata?.labels?.[MANAGED_BY] === MANAGER;
  try {
    const { altNames, ...dates } = readCertificate(
      Buffer.from(secret.data?.['tls.crt'] ?? '', 'base64').toString('utf8'),
    );
    return { hosts: altNames, ...dates, isOurs };
  } catch {
    return isOurs ? undefined : { hosts: [], notBeforeMs: 0, notAfterMs: 0, isOurs };
  }
}

async function optional<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (isReason(error, 'NotFound')) return undefined;
    throw error;
  });
}
