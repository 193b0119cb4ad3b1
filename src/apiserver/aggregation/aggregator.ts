import { randomUUID } from 'node:crypto';
import { StatusError } from '../../api/status.ts';
import type { ConnectTransport } from '../connect.ts';
import type { Exchange } from '../exchange.ts';
import type { RequestInfo } from '../request-info.ts';
import { forwardHeaders } from '../tunnel/forward-headers.ts';
import { passExchange } from '../tunnel/pass-exchange.ts';
import { passUpgrade } from '../../wire/pass-upgrade.ts';
import type { ApiServices, RemoteVersion } from './api-services.ts';
import type { Backends } from './backend.ts';
import { fetchOpenApiPart, type OpenApiPart } from './open-api-part.ts';
import type { RemoteDocuments } from './remote-documents.ts';

/** A group version of another server as discovery and OpenAPI show it. */
export interface AggregatedVersion extends RemoteDocuments {
  readonly group: string;
  readonly version: string;
  readonly groupPriority: number;
  readonly versionPriority: number;
  /** False: the server did not answer when it was asked last. */
  readonly isFresh: boolean;
}

/** A group version that this server answers itself until an APIService takes its place. */
export interface OwnVersion {
  readonly version: AggregatedVersion;
  handle(exchange: Exchange, info: RequestInfo): Promise<void>;
}

const VERSION_PATH = /^\/(?:openapi\/v3\/)?apis\/([^/]+)\/([^/]+)\/?$/;

/** Passes requests for the group versions of users' servers on to them (kube-aggregator). */
export class Aggregator {
  readonly services: ApiServices;
  readonly backends: Backends;
  readonly #own: OwnVersion | undefined;
  /** Name in the header `Via`, by which we know requests that an APIService has led back to us. */
  readonly #name = `apiserver-${randomUUID()}`;
  readonly #documents = new Map<string, RemoteDocuments & { readonly isFresh: boolean }>();

  constructor(services: ApiServices, backends: Backends, own?: OwnVersion) {
    this.#own = own;
    this.services = services;
    this.backends = backends;
  }

  /** All of them, the preferred ones first. */
  versions(): readonly AggregatedVersion[] {
    const remotes = this.services.all().map(({ name, group, version, groupPriority, versionPriority }) => {
      const documents = this.#documents.get(name) ?? { resources: [], isFresh: false };
      return { group, version, groupPriority, versionPriority, ...documents };
    });
    const own = this.#own?.version;
    const isOwn = own !== undefined && this.services.find(own.group, own.version) === undefined;
    return [...remotes, ...(isOwn ? [own] : [])].sort(
      (a, b) => b.groupPriority - a.groupPriority || b.versionPriority - a.versionPriority,
    );
  }

  /** Remembers what a server has said of itself; null when it did not answer: then its last answer is kept. */
  remember({ name }: Pick<RemoteVersion, 'name'>, documents: RemoteDocuments | null): void {
    const known = this.#documents.get(name) ?? { resources: [] };
    this.#documents.set(name, { ...(documents ?? known), isFresh: documents !== null });
  }

  /** What servers that answer say in OpenAPI 2. */
  async openApiParts(signal: AbortSignal): Promise<readonly OpenApiPart[]> {
    const parts = this.services.all().map(async (remote) => fetchOpenApiPart(this.backends, remote, signal));
    const settled = await Promise.allSettled(parts);
    return settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  }

  /** Forgets the documents of those that are gone. */
  prune(): void {
    const names = new Set(this.services.all().map(({ name }) => name));
    for (const name of this.#documents.keys()) if (!names.has(name)) this.#documents.delete(name);
  }

  /** Answers a request that is another server's; false when it is ours. @throws StatusError ServiceUnavailable */
  async handle(exchange: Exchange, info: RequestInfo, upgrade?: ConnectTransport): Promise<boolean> {
    const remote = this.#find(info);
    if (remote === undefined) return this.#handleOwn(exchange, info);
    if (!remote.isAvailable || exchange.headers.via?.includes(this.#name) === true) throw unavailable();
    const { namespace, name, port } = remote.service;
    const query = exchange.query.toString();
    const protocol = upgrade?.type === 'upgrade' ? (upgrade.request.headers.upgrade ?? '') : null;
    const request = await this.backends
      .open(
        remote,
        {
          method: exchange.method,
          path: query === '' ? exchange.path : `${exchange.path}?${query}`,
          headers: [
            ...forwardHeaders(exchange.request.rawHeaders, `${name}.${namespace}.svc:${port}`, protocol),
            'Via',
            `1.1 ${this.#name}`,
          ],
          user: exchange.user,
        },
        exchange.signal,
      )
      .catch((error: unknown) => {
        exchange.signal.throwIfAborted();
        throw unavailable(error);
      });
    if (upgrade?.type === 'upgrade') await passUpgrade(request, upgrade, exchange.signal);
    else
      await passExchange(
        request,
        { type: 'exchange', request: exchange.request, response: exchange.response },
        exchange.signal,
      );
    return true;
  }

  async #handleOwn(exchange: Exchange, info: RequestInfo): Promise<boolean> {
    const own = this.#own;
    if (!info.isResourceRequest || own?.version.group !== info.group || own.version.version !== info.version)
      return false;
    await own.handle(exchange, info);
    return true;
  }

  #find({ isResourceRequest, group, version, path }: RequestInfo): RemoteVersion | undefined {
    if (isResourceRequest) return this.services.find(group, version);
    const [, inGroup = '', inVersion = ''] = VERSION_PATH.exec(path) ?? [];
    return this.services.find(inGroup, inVersion);
  }
}

function unavailable(cause?: unknown): StatusError {
  return new StatusError('ServiceUnavailable', 'the server is currently unable to handle the request', { cause });
}
