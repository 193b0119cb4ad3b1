import { keyPairIn } from '../../api/home-authority.ts';
import type { Secret } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { runLeaderElection } from '../../client/leader-election.ts';
import { secrets } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { createKey, createSigningRequest, readCertificate } from '../../pki/pki.ts';
import { Doorbell } from '../../process/doorbell.ts';
import { AcmeClient, AcmeError, type Challenge, thumbprintOf } from './acme-client.ts';
import type { AcmeSettings } from './acme-settings.ts';
import { isDue, type PresentCertificate, type WantedCertificate } from './certificate-plan.ts';
import { DnsHook } from './dns-hook.ts';
import { type Failure, FAILURES, type Failures, failuresIn, isResting, nextFailure, wishOf } from './order-failures.ts';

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
/** While a certificate is due, another board may fail or succeed at any time. */
const DUE_LOOK_MS = 60_000;

/**
 * Gets and renews certificates of public authorities, and keeps them in the Secrets that Ingresses name: any control board can, and
 * one at a time does. The Lease is held only while something is asked for.
 */
export class CertificateKeeper {
  readonly #options: CertificateKeeperOptions;
  readonly #changed = new Doorbell();
  #wanted: readonly WantedCertificate[] = [];
  #settings: AcmeSettings | undefined;
  #accountKey: string | undefined;
  /** The account's record as last read, for the certificates that were due then. */
  #failures: Failures = {};
  #hasDue = false;

  constructor(options: CertificateKeeperOptions) {
    this.#options = options;
  }

  /** Certificates to see to from now on; none without settings. */
  want(wanted: readonly WantedCertificate[], settings: AcmeSettings | undefined): void {
    const before = JSON.stringify([this.#wanted, this.#settings]);
    this.#wanted = wanted;
    this.#settings = settings;
    if (JSON.stringify([wanted, settings]) !== before) this.#changed.ring();
  }

  /** Why the last order for the Secret failed, on whichever board; undefined when nothing went wrong. */
  problemOf(secret: string): string | undefined {
    const wanted = this.#wanted.find((one) => one.secret === secret);
    return wanted === undefined ? undefined : this.#failureOf(wanted)?.why;
  }

  /** What each page of a challenge says behind its token: the same for all of an account, so that every board can answer. */
  async thumbprint(signal: AbortSignal): Promise<string> {
    return thumbprintOf(await this.#account(signal));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      const ms = this.#hasDue ? DUE_LOOK_MS : LOOK_MS;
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

  /** The certificates to order now. Reads the failures of all boards on the way. */
  async #due(signal: AbortSignal): Promise<readonly WantedCertificate[]> {
    const nowMs = this.#options.clock.nowMs();
    const due: WantedCertificate[] = [];
    for (const one of this.#wanted)
      if (isDue(one, presentIn(await this.#read(one.secret, signal)), nowMs)) due.push(one);
    this.#hasDue = due.length > 0;
    const recorded =
      due.length === 0 ? {} : failuresIn(await this.#read(`${ACCOUNT.namespace}/${ACCOUNT.name}`, signal));
    const before = JSON.stringify(this.#failures);
    this.#failures = Object.fromEntries(
      Object.entries(recorded).filter(([key]) => due.some(({ secret }) => secret === key)),
    );
    if (JSON.stringify(this.#failures) !== before) this.#options.onProblems();
    return due.filter((one) => !isResting(this.#failureOf(one), nowMs));
  }

  #failureOf(wanted: WantedCertificate): Failure | undefined {
    const failure = this.#failures[wanted.secret];
    return failure?.wish === wishOf(wanted, this.#settings) ? failure : undefined;
  }

  /** Only the holder of the Lease writes the record. */
  async #record(secret: string, failure: Failure | undefined, signal: AbortSignal): Promise<void> {
    const { [secret]: before, ...others } = this.#failures;
    if (before === undefined && failure === undefined) return;
    this.#failures = failure === undefined ? others : { ...others, [secret]: failure };
    const { client } = this.#options;
    const account = await client.get(secrets, ACCOUNT.namespace, ACCOUNT.name, { signal });
    const annotations = { ...account.metadata?.annotations, [FAILURES]: JSON.stringify(this.#failures) };
    await client.update(secrets, { ...account, metadata: { ...account.metadata, annotations } }, { signal });
  }

  async #obtain(wanted: WantedCertificate, settings: AcmeSettings, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const { secret, hosts } = wanted;
    const hook = new DnsHook(settings.dnsHook, clock);
    let failure: Failure | undefined;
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
      const byDns = async (challenge: Challenge): Promise<void> => hook.present(challenge, signal);
      const proof = dnsHook === '' ? { type: 'http-01' as const } : { type: 'dns-01' as const, present: byDns };
      const chain = await acme.order(hosts, request, proof, signal);
      await this.#write(secret, { chain, key }, signal);
      log.info('certificate obtained', { secret, hosts });
    } catch (error) {
      signal.throwIfAborted();
      const why = error instanceof Error ? error.message : String(error);
      const limitedMs = error instanceof AcmeError ? error.limitedMs : undefined;
      failure = nextFailure(this.#failureOf(wanted), { wish: wishOf(wanted, settings), why, limitedMs }, clock.nowMs());
      log.warn('no certificate', { secret, hosts, error });
    } finally {
      await hook.cleanUp(signal);
    }
    await this.#record(secret, failure, signal);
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
    const { altNames, ...dates } = readCertificate(keyPairIn(secret).certPem);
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
