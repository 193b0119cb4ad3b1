import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';

/** A path of restic's REST protocol (its doc/REST_backend.rst), such as `/default_data/data/3f2a…`. */
export interface RestPath {
  readonly repository: string;
  /** One of TYPES, `config`, or empty for the repository itself. */
  readonly type: string;
  /** The hash of a file; empty for `config` and for a listing. */
  readonly name: string;
}

const TYPES = ['data', 'index', 'keys', 'locks', 'snapshots'];
const PATH = new RegExp(`^/([a-z0-9][a-z0-9._-]*)/(?:(config)|(${TYPES.join('|')})/([0-9a-f]{64})?)?(?:\\?.*)?$`);
/** The content type of a listing with sizes. */
export const LIST = 'application/vnd.x.restic.rest.v2';
/** Copies leave this part of the disk to volumes, and to all else. */
const SPARE = 0.15;
/** restic's packs have 128 MiB at most; an index of a huge volume may have more. */
export const FILE_BYTES_MAX = 2 ** 30;

/** Reads a request's path; undefined for any that restic does not use. */
export function parseRestPath(path: string): RestPath | undefined {
  const [, repository, config, type, name = ''] = PATH.exec(path) ?? [];
  return repository === undefined ? undefined : { repository, type: config ?? type ?? '', name };
}

/** Whether the path asks for the names of files. */
export function isListing({ type, name }: RestPath): boolean {
  return type !== '' && type !== 'config' && name === '';
}

/** One request of restic. */
export interface RestExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: RestPath;
}

/** Answers one request of restic from a folder. @param folder the repository */
export async function answerFromFolder({ request, response, path }: RestExchange, folder: string): Promise<void> {
  const file = join(folder, placeOf(path));
  if (path.type === '') {
    if (request.method !== 'POST' || !request.url?.endsWith('?create=true')) return end(response, 405);
    for (const one of TYPES) await mkdir(join(folder, one), { recursive: true, mode: 0o700 });
    return end(response, 200);
  }
  if (isListing(path)) return list(request, response, file);
  switch (request.method) {
    case 'HEAD':
    case 'GET':
      return read(request, response, file);
    case 'POST':
      return write(request, response, file, path.name || undefined);
    case 'DELETE':
      await rm(file, { force: true });
      return end(response, 200);
    default:
      return end(response, 405);
  }
}

/** Where the file is in a repository. This is restic's own layout, so that restic reads a folder when no server is left. */
export function placeOf({ type, name }: RestPath): string {
  return type === 'data' && name !== '' ? join(type, name.slice(0, 2), name) : join(type, name);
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

/** Answers with a status and a text. */
export async function end(response: ServerResponse, status: number, body = ''): Promise<void> {
  response.statusCode = status;
  response.end(body);
}
