import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { RequestOptions } from 'node:https';
import { pipeline } from 'node:stream/promises';
import { httpRequest, httpsRequest } from '../wire/http.ts';

/** A slow disk may take this long to sync a large file. */
const SILENCE_MS = 5 * 60_000;

/** Sends a request to a place outside the cluster, or to another board, and gives the beginning of its answer. A stream is never held whole. */
export async function send(
  url: URL,
  options: RequestOptions,
  body?: IncomingMessage | string,
): Promise<IncomingMessage> {
  const request = (url.protocol === 'http:' ? httpRequest : httpsRequest)(url, { ...options, timeout: SILENCE_MS });
  request.on('timeout', () => request.destroy(new Error(`${url.host} does not answer`)));
  request.on('error', () => undefined); // after the answer has begun, reading it fails
  if (typeof body !== 'object') request.end(body);
  else {
    body.once('close', () => body.complete || request.destroy());
    body.pipe(request);
  }
  const [answer] = (await once(request, 'response')) as [IncomingMessage];
  return answer;
}

/** Streams the place's answer to the board. */
export async function passOn(answer: IncomingMessage, response: ServerResponse): Promise<void> {
  response.writeHead(
    answer.statusCode ?? 502,
    pick(answer.headers, ['content-length', 'content-range', 'content-type']),
  );
  await pipeline(answer, response);
}

/** The headers of these names that are there. */
export function pick(headers: IncomingHttpHeaders, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    names.flatMap((name) => (headers[name] === undefined ? [] : [[name, String(headers[name])]])),
  );
}
