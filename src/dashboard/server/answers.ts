import type { IncomingHttpHeaders } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { badRequest, StatusError } from '../../api/status.ts';

/** HTTP/1.1 requests come with the same members. */
export type Request = Http2ServerRequest;
export type Response = Http2ServerResponse;

const BODY_BYTES_MAX = 16 * 1024;
const BODY_MS = 10_000;

/** On every answer. Only the page's own document replaces the policy: nothing else may run or load anything. */
export const SAFE_HEADERS = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
} as const;

export function sendJson(response: Response, value: unknown, code = 200): void {
  response.writeHead(code, { 'content-type': 'application/json' });
  response.end(JSON.stringify(value));
}

/** @throws StatusError BadRequest for a body that is too long or too slow */
export async function readBody(request: Request): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const timer = setTimeout(() => reject(badRequest('the body did not come in time')), BODY_MS);
  const chunks: Buffer[] = [];
  let length = 0;
  request.on('data', (chunk: Buffer) => {
    length += chunk.length;
    if (length <= BODY_BYTES_MAX) chunks.push(chunk);
    else reject(badRequest(`the body is longer than ${BODY_BYTES_MAX} bytes`));
  });
  request.once('end', () => resolve(Buffer.concat(chunks)));
  request.once('error', reject);
  return promise.finally(() => clearTimeout(timer));
}

/** The origin at which the browser sees the page. */
export function originOf(headers: IncomingHttpHeaders): string {
  return `https://${String(headers[':authority'] ?? headers.host)}`;
}

/** @throws StatusError Forbidden unless the page itself makes the request */
export function requireOwnOrigin(headers: IncomingHttpHeaders): void {
  if (headers.origin !== originOf(headers)) throw new StatusError('Forbidden', 'the request is from another origin');
}
