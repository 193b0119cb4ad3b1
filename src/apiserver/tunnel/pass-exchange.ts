import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Duplex, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { reasonOfCode, StatusError } from '../../api/status.ts';
import type { ConnectTransport } from '../connect.ts';
import { answerHeaders } from './forward-headers.ts';
import { linkThrough, type PageAddress, PageLinks } from './page-links.ts';
import { backendError } from '../../wire/pass-upgrade.ts';

type Exchange = Extract<ConnectTransport, { type: 'exchange' }>;

/** Longest part of an error's text that is passed on (as upstream's GenericHttpResponseChecker). */
const ERROR_BYTES_MAX = 10_000;

/**
 * Sends the client's body on and the backend's answer back, as it stands but for links to the backend, which lead to `address`.
 * @throws StatusError when the backend cannot be reached
 */
export async function passExchange(
  request: ClientRequest,
  { request: client, response, address }: Exchange & { readonly address?: PageAddress },
  signal: AbortSignal,
): Promise<void> {
  const answered = answerOf(request);
  // A body that breaks off breaks the request, which answerOf() sees.
  pipeline(client, request, { signal }).catch(() => undefined);
  const answer = await answered;
  const changes = address === undefined || client.method === 'HEAD' ? [] : linkChanges(answer, address);
  for (const [name, value] of answerHeaders(answer.rawHeaders)) {
    if (changes.length > 0 && name.toLowerCase() === 'content-length') continue;
    const isLink = address !== undefined && name.toLowerCase() === 'location';
    response.appendHeader(name, isLink ? linkThrough(value, address) : value);
  }
  response.statusCode = answer.statusCode ?? 502;
  await passBody(answer, response, signal, changes);
}

/** What a body goes through on its way: nothing, unless it is a page that can be read. */
function linkChanges({ headers, statusCode }: IncomingMessage, address: PageAddress): readonly Duplex[] {
  const [type = ''] = (headers['content-type'] ?? '').split(';');
  if (type.trim().toLowerCase() !== 'text/html' || statusCode === 204 || statusCode === 304) return [];
  const encoding = headers['content-encoding'] ?? '';
  if (encoding === '') return [new PageLinks(address)];
  return encoding === 'gzip' ? [createGunzip(), new PageLinks(address), createGzip()] : [];
}

/** A text that the backend has begun to send. @throws StatusError with the backend's own text and code */
export async function openText(request: ClientRequest): Promise<IncomingMessage> {
  const answered = answerOf(request);
  request.end();
  const answer = await answered;
  const code = answer.statusCode ?? 500;
  if (code >= 400) throw new StatusError(reasonOfCode(code), await errorText(answer), { code });
  return answer;
}

/** Streams a text to the client as the backend makes it. */
export async function passText(answer: IncomingMessage, { response }: Exchange, signal: AbortSignal): Promise<void> {
  response.statusCode = 200;
  response.setHeader('content-type', 'text/plain');
  // A follower sees the head at once, even when there is nothing to read for an hour.
  if ('flushHeaders' in response) response.flushHeaders();
  await passBody(answer, response, signal);
}

/** A client that goes away is how a followed log ends; a backend that breaks off breaks the answer off. */
async function passBody(
  answer: IncomingMessage,
  response: Exchange['response'],
  signal: AbortSignal,
  changes: readonly Duplex[] = [],
): Promise<void> {
  try {
    await pipeline([answer, ...changes, response as Writable], { signal });
  } catch {
    answer.destroy();
    response.destroy();
  }
}

async function errorText(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > ERROR_BYTES_MAX) break;
  }
  const text = Buffer.concat(chunks).toString('utf8').slice(0, ERROR_BYTES_MAX).trim();
  return text === '' ? `the server responded with the status code ${answer.statusCode}` : text;
}

function answerOf(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once('response', resolve);
    request.on('error', (error) => reject(backendError(error)));
  });
}
