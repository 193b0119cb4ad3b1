import type { ClientRequest, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { errorText } from '../../api/error-text.ts';
import { jsonErrorText } from '../../api/json-error.ts';
import { StatusError, statusErrorFrom } from '../../api/status.ts';
import { dialError } from '../../wire/dial-error.ts';
import { HttpAgent, httpRequest, HttpsAgent, httpsRequest } from '../../wire/http.ts';
import { beyondLimits, DEPTH_ONLY } from '../../api/json-limits.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { answerError } from './answer-error.ts';
import { trustIn } from './ca-bundle.ts';
import { serviceAddresses, type Address } from './service-address.ts';
import { parseJson } from '../../api/exact-json.ts';

/** Where a webhook is: WebhookClientConfig of admissionregistration.k8s.io and apiextensions.k8s.io alike. */
export interface WebhookClientConfig {
  /** `https://host[:port]/path`, from a kubeconfig also `http://`; present when `service` is absent. */
  readonly url?: string;
  readonly service?: {
    readonly namespace: string;
    readonly name: string;
    readonly path?: string;
    /** Default 443. */
    readonly port?: number;
  };
  /** PEM, in base64; absent: the authorities that the system trusts. */
  readonly caBundle?: string;
}

/** What we show to a server, and by what we know it, where that is more than an authority. All PEM. */
export interface WebhookIdentity {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
  /** The name that its certificate is for, where it is not that of the URL. */
  readonly serverName?: string;
  readonly insecureSkipVerify?: boolean;
}

export interface WebhookCall {
  /** Needed to find Services. */
  readonly registry?: RegistryAccess;
  readonly identity?: WebhookIdentity;
  readonly config: WebhookClientConfig;
  /** Sent as JSON. */
  readonly body: unknown;
  readonly timeoutMs: number;
}

/** No answer is longer: the largest object, changed in each field by a patch in base64, several times over. */
const ANSWER_BYTES_MAX = 32 * 1024 * 1024;
/** With another endpoint to try, one that takes no connection gets no more than this: its board may have no power. */
const CONNECT_MS = 2000;
const KEPT = { keepAlive: true, maxFreeSockets: 4, timeout: 30_000 };

interface Asked {
  readonly scheme: 'http' | 'https';
  /** With the port, if one was given. */
  readonly host: string;
  /** The name that the certificate must be for. */
  readonly serverName: string;
  readonly port: number;
  /** With its query. */
  readonly path: string;
}

/** Posts JSON to webhooks over connections that are kept for the next call. */
export class WebhookClient {
  readonly #agents = { https: new HttpsAgent(KEPT), http: new HttpAgent(KEPT) };

  /**
   * The webhook's answer, an object, not checked further.
   * @throws StatusError with client-go's text: `Post "https://hook.default.svc:443/x?timeout=10s": context deadline exceeded`
   */
  async post(call: WebhookCall, signal: AbortSignal): Promise<Record<string, unknown>> {
    return this.#ask(call, signal, objectOf);
  }

  /** Posts to a server whose answer has no body that matters. @throws StatusError as post() */
  async tell(call: WebhookCall, signal: AbortSignal): Promise<void> {
    await this.#ask(call, signal, () => undefined);
  }

  async #ask<T>(call: WebhookCall, signal: AbortSignal, read: (text: string) => T): Promise<T> {
    const { registry, config, timeoutMs } = call;
    const asked = askedOf(config, timeoutMs);
    const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const failed = (why: string, code = 503): StatusError =>
      new StatusError(
        code === 504 ? 'Timeout' : 'ServiceUnavailable',
        `Post "${asked.scheme}://${asked.host}${asked.path}": ${why}`,
      );
    try {
      const addresses =
        config.service === undefined || registry === undefined
          ? [{ host: asked.serverName, port: asked.port }]
          : await serviceAddresses(registry, config.service);
      return read(await readAnswer(await this.#send(asked, addresses, call, limit)));
    } catch (error) {
      signal.throwIfAborted();
      if (limit.aborted) throw failed('context deadline exceeded', 504);
      if (error instanceof AnswerError) throw error.status;
      throw failed(errorText(error));
    }
  }

  /** Ends idle connections. */
  close(): void {
    this.#agents.https.destroy();
    this.#agents.http.destroy();
  }

  /** The first endpoint that can be reached gets the request. */
  async #send(
    asked: Asked,
    addresses: readonly Address[],
    call: WebhookCall,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const body = JSON.stringify(call.body);
    for (const [i, address] of addresses.entries()) {
      const isLast = i === addresses.length - 1;
      for (let isFresh = false; ; isFresh = true) {
        try {
          return await this.#exchange(asked, address, { ...call, body, connectMs: isLast ? 0 : CONNECT_MS }, signal);
        } catch (error) {
          if (signal.aborted) throw error;
          // The other side may have closed a kept connection while the request was on its way.
          if (error instanceof StaleConnection && !isFresh) continue;
          if (error instanceof Unreached && !isLast) break;
          throw error;
        }
      }
    }
    throw new Error('no address');
  }

  #exchange(
    { scheme, serverName, host: hostHeader, path }: Asked,
    { host, port }: Address,
    { config, identity = {}, body, connectMs }: WebhookCall & { readonly body: string; readonly connectMs: number },
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const { ca, cert, key, token, insecureSkipVerify = false } = identity;
    const name = identity.serverName ?? serverName;
    const request = (scheme === 'http' ? httpRequest : httpsRequest)({
      agent: this.#agents[scheme],
      host,
      port,
      path,
      method: 'POST',
      servername: isIP(name) > 0 ? '' : name,
      rejectUnauthorized: !insecureSkipVerify,
      ...(ca === undefined ? {} : { ca }),
      ...(cert === undefined || key === undefined ? {} : { cert, key }),
      ...(config.caBundle === undefined ? {} : trustIn(config.caBundle)),
      headers: {
        host: hostHeader,
        accept: 'application/json, */*',
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
        'user-agent': 'kube-apiserver-admission',
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      },
      signal,
    });
    request.end(body);
    return answerOf(request, `${host}:${port}`, connectMs);
  }
}

/** The endpoint could not be reached: nobody has seen the request. */
class Unreached extends Error {}
/** A kept connection had ended. */
class StaleConnection extends Error {}
/** The webhook answered, but with an error. */
class AnswerError extends Error {
  readonly status: StatusError;

  constructor(status: StatusError) {
    super(status.message);
    this.status = status;
  }
}

function answerOf(request: ClientRequest, address: string, connectMs: number): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let isConnected = false;
    const timer =
      connectMs === 0
        ? undefined
        : setTimeout(() => request.destroy(Object.assign(new Error('timeout'), { code: 'ETIMEDOUT' })), connectMs);
    const onConnect = (): void => {
      isConnected = true;
      clearTimeout(timer);
    };
    request.once('socket', (socket) => {
      if (request.reusedSocket) onConnect();
      else socket.once(request.protocol === 'http:' ? 'connect' : 'secureConnect', onConnect);
    });
    request.once('response', resolve);
    request.on('error', (error) => {
      clearTimeout(timer);
      const isReset = 'code' in error && error.code === 'ECONNRESET';
      if (request.reusedSocket && isReset) reject(new StaleConnection('EOF'));
      else reject(new (isConnected ? Error : Unreached)(dialError(error, address), { cause: error }));
    });
  });
}

/** @throws AnswerError what the answer says of itself */
async function readAnswer(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > ANSWER_BYTES_MAX) throw new Error(`the answer is longer than ${ANSWER_BYTES_MAX} bytes`); // ends the connection
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString('utf8');
  const code = answer.statusCode ?? 500;
  if (code < 200 || code > 206) {
    const value = parse(text);
    const isStatus = typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'Status';
    throw new AnswerError(isStatus ? statusErrorFrom(value, code) : answerError(code, 'POST', text));
  }
  return text;
}

/** @throws AnswerError for anything but an object */
function objectOf(text: string): Record<string, unknown> {
  const value = parse(text);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  const why = value === undefined ? (beyondLimits(text, DEPTH_ONLY) ?? jsonErrorText(text)) : 'the answer is no object';
  throw new AnswerError(
    new StatusError('InternalError', `couldn't get version/kind; json parse error: ${why}`, { code: 500 }),
  );
}

/** Undefined unless the text is JSON. */
function parse(text: string): unknown {
  if (beyondLimits(text, DEPTH_ONLY) !== null) return undefined;
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

/** Services are asked by their name in the cluster, which their certificate is for. The webhook is told how long it has. */
function askedOf({ url, service }: WebhookClientConfig, timeoutMs: number): Asked {
  const text =
    service === undefined
      ? (url ?? '')
      : `https://${service.name}.${service.namespace}.svc:${service.port ?? 443}${service.path ?? ''}`;
  const { protocol, hostname, port, pathname } = new URL(text);
  const scheme = protocol === 'http:' ? 'http' : 'https';
  const path = `${pathname}?timeout=${Math.ceil(timeoutMs / 1000)}s`;
  // URL leaves out the port that is https's own, Go writes it.
  const host = /^https?:\/\/([^/?#]*)/.exec(text)?.[1] ?? hostname;
  const ownPort = scheme === 'http' ? 80 : 443;
  return {
    scheme,
    host,
    serverName: hostname.replaceAll(/[[\]]/g, ''),
    port: port === '' ? ownPort : Number(port),
    path,
  };
}
