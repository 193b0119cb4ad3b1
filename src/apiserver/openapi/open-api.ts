import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { apiVersionOf } from '../../api/kinds/kind.ts';
import type { Definitions } from '../../api/schema/definition.ts';
import { loadDefinitions } from '../../api/schema/load.ts';
import { StatusError } from '../../api/status.ts';
import { Turns } from '../../process/turns.ts';
import { groupVersions, kindsOf, resourceList } from '../discovery/resource-list.ts';
import type { Aggregator } from '../aggregation/aggregator.ts';
import { chunksOf, type Piece } from '../answer-body.ts';
import type { Exchange } from '../exchange.ts';
import { parseAccept } from '../negotiation/response-format.ts';
import type { Catalogue, ServedKind } from '../registry/served-kind.ts';
import { VERSION } from '../version.ts';
import { documentV3 } from './document-v3.ts';
import { jsonV2, protobufV2 } from './pieces-v2.ts';

const JSON_TYPE = 'application/json';
const PROTOBUF_TYPE = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';
/** Old clients ask for the first spelling, but cannot parse it as a media type: the answer always says the second. */
const PROTOBUF_TYPES = ['application/com.github.proto-openapi.spec.v2@v1.0+protobuf', PROTOBUF_TYPE];
/** Documents with a hash in their URL never change. */
const IMMUTABLE = 'public, immutable';

interface Made {
  readonly gzipped: Buffer;
  readonly etag: string;
}

/** Serves `/openapi/v2` and `/openapi/v3`. A document is made when it is first asked for and kept compressed. */
export class OpenApi {
  readonly #kinds: Catalogue;
  /** By name, with the source that each was made from: another source makes it stale. */
  readonly #made = new Map<string, { readonly source: string; readonly made: Promise<Made> }>();
  readonly #turns = new Turns();
  readonly #aggregator: Pick<Aggregator, 'versions' | 'openApiParts'>;

  constructor(kinds: Catalogue, aggregator: Pick<Aggregator, 'versions' | 'openApiParts'>) {
    this.#aggregator = aggregator;
    this.#kinds = kinds;
  }

  /** Answers; false when the path does not belong to OpenAPI. */
  async handle(exchange: Exchange): Promise<boolean> {
    const [root, version, ...rest] = exchange.path.split('/').filter((part) => part !== '');
    if (root !== 'openapi') return false;
    if (version === 'v2' && rest.length === 0) return this.#v2(exchange);
    if (version !== 'v3') return false;
    return rest.length === 0 ? this.#index(exchange) : this.#v3(exchange, rest.join('/'));
  }

  async #v2(exchange: Exchange): Promise<boolean> {
    const wanted = typeOf(exchange.headers.accept);
    const isJson = wanted === JSON_TYPE;
    const name = isJson ? 'v2' : 'v2 protobuf';
    // Old kubectls, which ask for protobuf, look up built-in kinds in it.
    const remotes = isJson ? this.#aggregator.versions().map(({ openApiUrl, isFresh }) => [openApiUrl, isFresh]) : [];
    const source = JSON.stringify([this.#kinds.generation, remotes]);
    const isMade = this.#made.get(name)?.source === source || remotes.length === 0;
    const parts = isMade ? [] : await this.#aggregator.openApiParts(exchange.signal);
    const build = (): Iterable<Piece> => {
      const kinds = [...this.#kinds.all()];
      return isJson ? jsonV2(kinds, loadDefinitions(), parts) : protobufV2(kinds, loadDefinitions());
    };
    await send(exchange, await this.#document(name, source, build), wanted);
    return true;
  }

  async #index(exchange: Exchange): Promise<boolean> {
    const paths = groupVersions(this.#kinds, this.#aggregator.versions()).flatMap(({ group, version, remote }) => {
      const path = group === '' ? `api/${version}` : `apis/${apiVersionOf({ group, version })}`;
      const own = `/openapi/v3/${path}?hash=${this.#hash(group, version)}`;
      const serverRelativeURL = remote === undefined ? own : remote.openApiUrl;
      return serverRelativeURL === undefined ? [] : [[path, { serverRelativeURL }]];
    });
    await exchange.send(200, JSON_TYPE, JSON.stringify({ paths: Object.fromEntries(paths) }));
    return true;
  }

  async #v3(exchange: Exchange, path: string): Promise<boolean> {
    const match = /^(?:api\/([^/]+)|apis\/([^/]+)\/([^/]+))$/.exec(path);
    if (match === null) return false;
    const [, core, group = '', version = core ?? ''] = match;
    const kinds = kindsOf(this.#kinds, group, version);
    if (kinds.length === 0) return false;
    const hash = exchange.query.get('hash');
    const own = this.#hash(group, version);
    if (hash !== null && hash !== own) {
      await exchange.send(301, 'text/plain; charset=utf-8', '', { location: `/openapi/v3/${path}?hash=${own}` });
      return true;
    }
    if (!isJsonAccepted(exchange.headers.accept))
      throw new StatusError('NotAcceptable', `only the following media types are accepted: ${JSON_TYPE}`);
    const build = (): Piece[] => [JSON.stringify(documentV3(kinds, definitionsOf(kinds)))];
    await send(
      exchange,
      await this.#document(`v3 ${path}`, own, build),
      JSON_TYPE,
      hash === null ? undefined : IMMUTABLE,
    );
    return true;
  }

  /** Requests that come while a document is made wait for the same one. */
  async #document(name: string, source: string, build: () => Iterable<Piece>): Promise<Made> {
    const known = this.#made.get(name);
    if (known?.source === source) return known.made;
    // One at a time: each holds the built-in definitions, some megabytes, while it is made.
    const made = this.#turns.run('', async () => compress(build()));
    this.#made.set(name, { source, made });
    made.catch(() => this.#made.delete(name));
    return made;
  }

  /** Stands for what is served. Schemas of built-in kinds change only with the program, and with it the version. */
  #hash(group: string, version: string): string {
    const own = kindsOf(this.#kinds, group, version).map(({ openApi }) => openApi?.fingerprint);
    const served = JSON.stringify([resourceList(this.#kinds, group, version), own, VERSION.gitVersion]);
    return hashOf(served).slice(0, 64);
  }
}

function definitionsOf(kinds: readonly ServedKind[]): Definitions {
  const own = kinds.map(({ openApi }) => openApi?.definitions(3) ?? {});
  return Object.assign({}, loadDefinitions(), ...own) as Definitions;
}

async function compress(pieces: Iterable<Piece>): Promise<Made> {
  const hash = createHash('sha512');
  async function* hashed(): AsyncGenerator<Buffer> {
    for await (const chunk of chunksOf(pieces)) {
      hash.update(chunk);
      yield chunk;
    }
  }
  const gzipped = await pipeline(hashed(), createGzip(), buffer);
  return { gzipped, etag: `"${hash.digest('hex').toUpperCase()}"` };
}

function hashOf(content: string): string {
  return createHash('sha512').update(content).digest('hex').toUpperCase();
}

function typeOf(accept: string | undefined): string {
  for (const { mediaType } of parseAccept(accept ?? JSON_TYPE)) {
    if (PROTOBUF_TYPES.includes(mediaType)) return PROTOBUF_TYPE;
    if (mediaType === JSON_TYPE || mediaType === '*/*' || mediaType === 'application/*') return JSON_TYPE;
  }
  throw new StatusError(
    'NotAcceptable',
    `only the following media types are accepted: ${[JSON_TYPE, ...PROTOBUF_TYPES].join(', ')}`,
  );
}

function isJsonAccepted(accept: string | undefined): boolean {
  return parseAccept(accept ?? JSON_TYPE).some(({ mediaType }) =>
    [JSON_TYPE, '*/*', 'application/*'].includes(mediaType),
  );
}

async function send(
  exchange: Exchange,
  { gzipped, etag }: Made,
  contentType: string,
  cacheControl?: string,
): Promise<void> {
  const headers = {
    etag,
    vary: 'Accept-Encoding, Accept',
    ...(cacheControl === undefined ? {} : { 'cache-control': cacheControl }),
  };
  if (exchange.headers['if-none-match'] === etag) return exchange.send(304, contentType, '', headers);
  const takesGzip = /\bgzip\b/.test(exchange.headers['accept-encoding']?.toString() ?? '');
  if (takesGzip) return exchange.send(200, contentType, gzipped, { ...headers, 'content-encoding': 'gzip' });
  return exchange.send(200, contentType, { pieces: createGunzip().end(gzipped), weight: gzipped.length }, headers);
}
