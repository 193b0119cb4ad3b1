import type { ClientRequest, OutgoingHttpHeaders } from 'node:http';
import { StatusError } from '../../api/status.ts';
import { dialError } from '../../wire/dial-error.ts';
import { httpsRequest } from '../../wire/http.ts';
import type { UserInfo } from '../authentication/authenticator.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { trustIn } from '../webhook/ca-bundle.ts';
import { type Address, serviceAddresses } from '../webhook/service-address.ts';
import type { RemoteVersion } from './api-services.ts';

/** What we show to the servers of users, PEM: by it they believe us who the user is. */
export interface ProxyTls {
  readonly cert: string;
  readonly key: string;
}

export interface BackendRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  /** Names and values in turns, without those of the user. */
  readonly headers: readonly string[];
  readonly user: UserInfo;
}

/** How long an endpoint may take to accept a connection if there is another one: its board may have no power. */
const CONNECT_MS = 2000;
const LAST_CONNECT_MS = 10_000;

/** The servers behind APIServices. */
export class Backends {
  readonly #registry: RegistryAccess;
  readonly #tls: () => ProxyTls | undefined;

  /** @param tls read for each connection, so that a renewed certificate is used at once */
  constructor(registry: RegistryAccess, tls: () => ProxyTls | undefined) {
    this.#registry = registry;
    this.#tls = tls;
  }

  /**
   * Begins a request at the first endpoint that can be reached; the caller sends the body and ends it.
   * @throws StatusError ServiceUnavailable, NotFound; Error: no endpoint takes the connection
   */
  async open(remote: RemoteVersion, request: BackendRequest, signal: AbortSignal): Promise<ClientRequest> {
    const addresses = await serviceAddresses(this.#registry, remote.service);
    let failure: unknown = new StatusError('ServiceUnavailable', 'no endpoints available');
    for (const [i, address] of addresses.entries()) {
      try {
        const limitMs = i === addresses.length - 1 ? LAST_CONNECT_MS : CONNECT_MS;
        return await connected(this.#begin(remote, request, address, signal), limitMs);
      } catch (error) {
        signal.throwIfAborted();
        failure = new Error(dialError(error, `${address.host}:${address.port}`), { cause: error });
      }
    }
    throw failure;
  }

  #begin(
    { service, caBundle, isInsecure }: RemoteVersion,
    { method, path, headers, user }: BackendRequest,
    { host, port }: Address,
    signal: AbortSignal,
  ): ClientRequest {
    return httpsRequest({
      host,
      port,
      path,
      method,
      // Node takes the flat list, too, by which repeated headers stay as they are; its types do not say so.
      headers: [...headers, ...userHeaders(user)] as unknown as OutgoingHttpHeaders,
      signal,
      agent: false,
      servername: `${service.name}.${service.namespace}.svc`,
      rejectUnauthorized: !isInsecure,
      ...(caBundle === undefined ? {} : trustIn(caBundle)),
      ...this.#tls(),
    });
  }
}

function connected(request: ClientRequest, limitMs: number): Promise<ClientRequest> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => request.destroy(Object.assign(new Error('timeout'), { code: 'ETIMEDOUT' })),
      limitMs,
    );
    request.once('socket', (socket) => {
      socket.once('secureConnect', () => {
        clearTimeout(timer);
        resolve(request);
      });
    });
    // Stays, so that what comes before the caller listens does not end the process.
    request.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
  });
}

/** Who asks, as front proxies say it (client-go transport.SetAuthProxyHeaders). */
function userHeaders({ name, uid, groups, extra }: UserInfo): string[] {
  return [
    'X-Remote-User',
    name,
    ...(uid === '' ? [] : ['X-Remote-Uid', uid]),
    ...groups.flatMap((group) => ['X-Remote-Group', group]),
    ...Object.entries(extra).flatMap(([key, values]) =>
      values.flatMap((value) => [`X-Remote-Extra-${encodeURIComponent(key)}`, value]),
    ),
  ];
}
