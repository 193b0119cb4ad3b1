import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import type { ApiClient } from '../client/api-client.ts';
import { configMaps } from '../client/resources.ts';
import { systemClock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import { checkContext, type ServingContext } from '../wire/https-server.ts';
import { createAuthority, issue } from '../pki/pki.ts';
import type { Log } from '../process/log.ts';

/** What TLS is made of; each may be absent. */
export interface PartServerTlsFiles {
  /** Serving certificate and its key; one that nobody has signed is made unless given, as upstream's parts do. */
  readonly serving?: { readonly certFile: string; readonly keyFile: string };
  /** Authority of client certificates; what the cluster publishes for extension API servers unless given. */
  readonly clientCaFile?: string;
}

type Pair = Pick<ServingContext, 'cert' | 'key'>;

/** Files are replaced weeks before they must be. */
const CHECK_MS = 30_000;
/** Until the cluster has said whose client certificates to believe. */
const FIRST_CHECK_MS = 2000;
const YEAR_MS = 365 * 86_400_000;

/** The key and certificates of a part's own server, read again when they change. */
export class PartServerTls {
  readonly #files: PartServerTlsFiles;
  readonly #client: ApiClient;
  readonly #log: Log;
  readonly #selfSigned: Pair | undefined;
  #current: ServingContext;

  private constructor(
    files: PartServerTlsFiles,
    parts: { readonly client: ApiClient; readonly log: Log; readonly selfSigned: Pair | undefined; first: Pair },
  ) {
    this.#files = files;
    this.#client = parts.client;
    this.#log = parts.log;
    this.#selfSigned = parts.selfSigned;
    this.#current = { ...parts.first, ca: [] };
  }

  /** @throws Error when the files of the certificate cannot be used */
  static async open(files: PartServerTlsFiles, client: ApiClient, log: Log): Promise<PartServerTls> {
    const selfSigned = files.serving === undefined ? await signOwn() : undefined;
    const first = selfSigned ?? (await readPair(files.serving));
    const tls = new PartServerTls(files, { client, log, selfSigned, first });
    checkContext(tls.current);
    return tls;
  }

  get current(): ServingContext {
    return this.#current;
  }

  /** Hands over what has changed, until aborted. */
  async follow(onChange: (context: ServingContext) => void, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const found = await this.#read(signal);
        if (JSON.stringify(found) !== JSON.stringify(this.#current)) onChange(found);
        this.#current = found;
      } catch (error) {
        // A certificate and a key that do not belong together yet: the next look finds both.
        if (!signal.aborted) this.#log.warn('cannot read the serving certificate, keeping the old one', { error });
      }
      const pauseMs = this.#current.ca.length === 0 ? FIRST_CHECK_MS : CHECK_MS;
      await pause(systemClock, pauseMs, signal);
    }
  }

  async #read(signal: AbortSignal): Promise<ServingContext> {
    const pair = this.#selfSigned ?? (await readPair(this.#files.serving));
    return { ...pair, ca: await this.#clientCa(signal) };
  }

  async #clientCa(signal: AbortSignal): Promise<readonly string[]> {
    const { clientCaFile } = this.#files;
    if (clientCaFile !== undefined) return [await readFile(clientCaFile, 'utf8')];
    try {
      const published = await this.#client.get(configMaps, 'kube-system', 'extension-apiserver-authentication', {
        signal,
      });
      const pem = published.data?.['client-ca-file'] ?? '';
      return pem === '' ? [] : [pem];
    } catch (error) {
      // Tokens do without, and health is told to anybody (--authentication-tolerate-lookup-failure).
      if (!signal.aborted) this.#log.debug('cannot read whose client certificates to believe', { error });
      return this.#current.ca;
    }
  }
}

async function readPair(files: PartServerTlsFiles['serving']): Promise<Pair> {
  const { certFile = '', keyFile = '' } = files ?? {};
  const [cert, key] = await Promise.all([readFile(certFile, 'utf8'), readFile(keyFile, 'utf8')]);
  return { cert, key };
}

/** For scrapers that are told not to verify: a certificate of an authority that is forgotten at once. */
async function signOwn(): Promise<Pair> {
  const nowMs = systemClock.nowMs();
  const authority = await createAuthority(`${hostname()}-ca`, nowMs);
  const { certPem, keyPem } = await issue({
    authority,
    subject: { commonName: hostname() },
    usages: ['server'],
    altNames: ['localhost', '127.0.0.1', hostname()],
    nowMs,
    lifetimeMs: YEAR_MS,
  });
  return { cert: certPem, key: keyPem };
}
