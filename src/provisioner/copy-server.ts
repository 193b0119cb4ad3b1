import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat, statfs } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { TLSSocket } from 'node:tls';
import { COPIES_PORT } from '../api/volume-copies.ts';
import { pause } from '../process/pause.ts';
import { createHttpsServer } from '../wire/http.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';

/** What the server of copies works with. */
export interface CopyServerOptions {
  readonly host: string;
  /** Where the copies are; undefined until the board's disk is known. */
  readonly folder: () => string | undefined;
  readonly servingCertFile: string;
  readonly servingKeyFile: string;
  readonly caFile: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Groups that may read and write: boards, for their volumes, and administrators. */
const GROUPS: ReadonlySet<string> = new Set(['system:nodes', 'system:masters']);
const TYPES: ReadonlySet<string> = new Set(['data', 'index', 'keys', 'locks', 'snapshots']);
/** `/default_data/data/3f2a…`; what is between is restic's. */
const PATH = /^\/([a-z0-9][a-z0-9._-]*)\/(?:(config)|([a-z]+)\/([0-9a-f]{64})?)?$/;
const LIST = 'application/vnd.x.restic.rest.v2';
/** Copies leave this part of the disk to volumes, and to all else. */
const SPARE = 0.15;
/** Certificates are renewed, that of a new board within a minute: it begins with one that no other board believes. */
const READ_AGAIN_MS = 30_000;
const RETRY_MS = 10_000;
const CONNECTIONS_MAX = 64;
/** restic's packs have 128 MiB at most; an index of a huge volume may have more. */
const FILE_BYTES_MAX = 2 ** 30;

/** Keeps copies of other boards' volumes on this board's disk, by restic's REST protocol, until aborted. */
export async function runCopyServer(options: CopyServerOptions, signal: AbortSignal): Promise<void> {
  const { clock, log, host } = options;
  while (!signal.aborted) {
    await serve(options, signal).catch((error: unknown) => {
      if (!signal.aborted) log.debug('copies of other boards are not taken yet', { host, error });
    });
    await pause(clock, RETRY_MS, signal);
  }
}

async function serve(options: CopyServerOptions, signal: AbortSignal): Promise<void> {
  const { host, folder, clock, log } = options;
  const server = createHttpsServer({ ...(await readTls(options)), requestCert: true, rejectUnauthorized: true });
  server.maxConnections = CONNECTIONS_MAX;
  // A block to a slow disk takes its time.
  server.requestTimeout = 0;
  server.on('request', (request, response) => {
    const root = folder();
    const answering =
      root === undefined || !isAllowed(request.socket as TLSSocket)
        ? end(response, root === undefined ? 503 : 403)
        : answer(request, response, root);
    answering.catch((error: unknown) => {
      log.warn('a copy of another board was not taken', { path: request.url, error });
      if (response.headersSent) response.destroy();
      else void end(response, 500);
    });
  });
  const stop = new AbortController();
  const close = (): void => {
    stop.abort();
    server.close();
    server.closeAllConnections();
  };
  signal.addEventListener('abort', close, { once: true });
  const renewing = (async () => {
    for (;;) {
      await clock.sleepMs(READ_AGAIN_MS, stop.signal);
      server.setSecureContext(await readTls(options));
    }
  })().catch(close);
  try {
    server.listen(COPIES_PORT, host);
    await once(server, 'close');
  } finally {
    stop.abort();
    signal.removeEventListener('abort', close);
    await renewing;
  }
}

async function readTls(options: CopyServerOptions): Promise<{ cert: Buffer; key: Buffer; ca: Buffer }> {
  const [cert, key, ca] = await Promise.all(
    [options.servingCertFile, options.servingKeyFile, options.caFile].map((path) => readFile(path)),
  );
  if (cert === undefined || key === undefined || ca === undefined) throw new Error('unreachable');
  return { cert, key, ca };
}

function isAllowed(socket: TLSSocket): boolean {
  const { subject } = socket.getPeerCertificate();
  return [subject?.O ?? []].flat().some((group) => GROUPS.has(group));
}

/** One request (restic's doc/REST_backend.rst). @param root the folder of all copies */
export async function answer(request: IncomingMessage, response: ServerResponse, root: string): Promise<void> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'https://copies');
  const [, copies = '', config, type, name] = PATH.exec(pathname) ?? [];
  if (copies === '' || (type !== undefined && !TYPES.has(type))) return end(response, 404);
  const folder = join(root, copies);
  if (config === undefined && type === undefined) {
    if (request.method !== 'POST' || searchParams.get('create') !== 'true') return end(response, 405);
    for (const one of TYPES) await mkdir(join(folder, one), { recursive: true, mode: 0o700 });
    return end(response, 200);
  }
  if (type !== undefined && name === undefined) return list(request, response, join(folder, type));
  const path = config === undefined ? join(folder, placeOf(type ?? '', name ?? '')) : join(folder, 'config');
  switch (request.method) {
    case 'HEAD':
    case 'GET':
      return read(request, response, path);
    case 'POST':
      return write(request, response, path, name);
    case 'DELETE':
      await rm(path, { force: true });
      return end(response, 200);
    default:
      return end(response, 405);
  }
}

/** As restic lays out a folder of its own, so that copies can be read from the disk when no server is left. */
function placeOf(type: string, name: string): string {
  return type === 'data' ? join(type, name.slice(0, 2), name) : join(type, name);
}

async function list({ method, headers }: IncomingMessage, response: ServerResponse, folder: string): Promise<void> {
  if (method !== 'GET') return end(response, 405);
  const found = await readdir(folder, { recursive: true }).catch(() => []);
  const paths = found.filter((path) => /(^|\/)[0-9a-f]{64}$/.test(path));
  const isSecond = headers.accept === LIST;
  const files = isSecond
    ? await Promise.all(
        paths.map(async (path) => ({ name: basename(path), size: (await stat(join(folder, path))).size })),
      )
    : paths.map((path) => basename(path));
  response.setHeader('Content-Type', isSecond ? LIST : 'application/vnd.x.restic.rest.v1');
  return end(response, 200, JSON.stringify(files));
}

async function read({ method, headers }: IncomingMessage, response: ServerResponse, path: string): Promise<void> {
  const size = await stat(path).then(
    (stats) => stats.size,
    () => undefined,
  );
  if (size === undefined) return end(response, 404);
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? [];
  const start = Number(from ?? 0);
  const last = Math.min(to ? Number(to) : size - 1, size - 1);
  if (start > last && size > 0) return end(response, 416);
  response.statusCode = from === undefined ? 200 : 206;
  response.setHeader('Content-Length', size === 0 ? 0 : last - start + 1);
  if (from !== undefined) response.setHeader('Content-Range', `bytes ${start}-${last}/${size}`);
  if (method === 'HEAD' || size === 0) return void response.end();
  await pipeline(createReadStream(path, { start, end: last }), response);
}

/** A file is there whole or not at all; its name is the hash of what it holds, which is proved. */
async function write(request: IncomingMessage, response: ServerResponse, path: string, name?: string): Promise<void> {
  // Node lets no more through than was announced.
  const length = Number(request.headers['content-length'] ?? Infinity);
  if (!(length <= FILE_BYTES_MAX)) return end(response, 413);
  // Folders above are not made: without `create` there is no place for copies.
  await mkdir(dirname(path), { mode: 0o700 }).catch(() => undefined);
  const { bavail, blocks } = await statfs(dirname(path)).catch(() => ({ bavail: 0, blocks: 0 }));
  if (blocks === 0) return end(response, 404);
  if (bavail < blocks * SPARE) return end(response, 507, 'the disk is nearly full');
  const aside = `${path}.new`;
  const hash = createHash('sha256');
  try {
    const file = createWriteStream(aside, { mode: 0o600, flush: true });
    await pipeline(
      request,
      async function* (parts: AsyncIterable<Buffer>) {
        for await (const part of parts) {
          hash.update(part);
          yield part;
        }
      },
      file,
    );
    if (name !== undefined && hash.digest('hex') !== name)
      return await end(response, 400, 'what came is not what was sent');
    await rename(aside, path);
  } finally {
    await rm(aside, { force: true });
  }
  return end(response, 200);
}

async function end(response: ServerResponse, status: number, body = ''): Promise<void> {
  response.statusCode = status;
  response.end(body);
}
