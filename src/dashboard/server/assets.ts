import { readdir, readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { Request, Response } from './answers.ts';

/** The built page: compressed files by their path. */
export type Assets = ReadonlyMap<string, Buffer>;

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** xterm.js writes style elements. Trusted Types forbid every way of turning text into markup, so nobody else can. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data: https://cdn.jsdelivr.net",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

/** Reads the folder that `scripts/build-page.ts` wrote. */
export async function readAssets(folder: string): Promise<Assets> {
  const assets = new Map<string, Buffer>();
  for (const name of await readdir(folder))
    assets.set(`/${name.replace(/\.gz$/, '')}`, await readFile(join(folder, name)));
  return assets;
}

/** False when the path names no file. All names but the document's hold a hash of their content. */
export function sendAsset(assets: Assets, path: string, request: Request, response: Response): boolean {
  const name = path === '/' ? '/index.html' : path;
  const zipped = assets.get(name);
  if (zipped === undefined) return false;
  const takesGzip = /\bgzip\b/.test(String(request.headers['accept-encoding']));
  response.writeHead(200, {
    'content-type': TYPES[extname(name)] ?? 'application/octet-stream',
    'content-security-policy': POLICY,
    'cache-control': name === '/index.html' ? 'no-cache' : 'max-age=31536000, immutable',
    vary: 'accept-encoding',
    ...(takesGzip ? { 'content-encoding': 'gzip' } : {}),
  });
  response.end(takesGzip ? zipped : unzipped(zipped));
  return true;
}

/** One copy for all clients that take no gzip, however many ask at once. */
const plain = new WeakMap<Buffer, Buffer>();

function unzipped(zipped: Buffer): Buffer {
  const bytes = plain.get(zipped) ?? gunzipSync(zipped);
  plain.set(zipped, bytes);
  return bytes;
}
