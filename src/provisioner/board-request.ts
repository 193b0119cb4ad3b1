import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { finishCall } from '../api/board-calls.ts';
import { COPIES_PORT } from '../api/volume-copies.ts';
import { writeFileAtomic } from '../host/file.ts';
import { httpsRequest } from '../wire/http.ts';

/** The files of a certificate that boards accept, and of the cluster's authority. */
export interface ClientIdentity {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

/** The same, read. */
export type ClientTls = Pick<RequestOptions, 'cert' | 'key' | 'ca' | 'checkServerIdentity'>;

/** An answer of text. */
export interface TextAnswer {
  readonly status: number;
  readonly text: string;
}

/** More than a call stays silent. */
const ANSWER_MS = 30_000;
const ANSWER_BYTES_MAX = 8 * 2 ** 20;

/** Read for each use, since certificates are renewed. */
export async function readClientTls({ certFile, keyFile, caFile }: ClientIdentity): Promise<ClientTls> {
  return { cert: await readFile(certFile), key: await readFile(keyFile), ca: await readFile(caFile) };
}

/** The flags with which restic shows the identity. It wants certificate and key in one file, which is written to `path`. */
export async function resticFlags({ certFile, keyFile, caFile }: ClientIdentity, path: string): Promise<string[]> {
  const parts = await Promise.all([certFile, keyFile].map((file) => readFile(file, 'utf8')));
  await writeFileAtomic(path, parts.join('\n'), 0o600);
  return ['--cacert', caFile, '--tls-client-cert', path];
}

/** Where the board at this address serves copies and calls. */
export function boardUrl(address: string): string {
  return `https://${address.includes(':') ? `[${address}]` : address}:${COPIES_PORT}`;
}

/** Sends one request to a board. @throws Error when it does not answer */
export async function askBoard(
  url: string,
  { tls, method, body }: { readonly tls: ClientTls; readonly method: string; readonly body?: string },
  signal: AbortSignal,
): Promise<TextAnswer> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
  const request = httpsRequest(url, { ...tls, method, agent: false, signal: limit });
  request.on('error', () => undefined); // after the answer has begun, reading it fails
  request.end(body);
  const [answer] = (await once(request, 'response')) as [IncomingMessage];
  return { status: answer.statusCode ?? 0, text: await readText(answer) };
}

/** The body of an answer. @throws Error beyond 8 MiB */
export async function readText(answer: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of answer as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error('the answer is too large');
    parts.push(part);
  }
  return Buffer.concat(parts).toString('utf8');
}

/** Makes a call on a board without the API server. @throws CallError when the board refuses, Error when it does not answer */
export async function callBoardAt<T>(
  { address, tls }: { readonly address: string; readonly tls: ClientTls },
  { name, body }: { readonly name: string; readonly body: object },
  signal: AbortSignal,
): Promise<T> {
  const post = async (path: string, fields: object): Promise<unknown> => {
    const request = { tls, method: 'POST', body: JSON.stringify(fields) };
    const { status, text } = await askBoard(boardUrl(address) + path, request, signal);
    if (status === 200) return JSON.parse(text);
    throw new Error(`${address} answers ${status}${status === 404 ? ': it runs an older release' : ''}`);
  };
  return finishCall<T>(post, name, body);
}
