import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { httpRequest, httpsRequest } from '../wire/http.ts';

/** The authority to trust and our own identity, each as PEM in base64 or in a file; the fields of ExtenderTLSConfig. */
export interface TlsSettings {
  /** Neither this nor `caFile`: the authorities that the system trusts. */
  readonly caData?: string;
  readonly caFile?: string;
  readonly certData?: string;
  readonly certFile?: string;
  readonly keyData?: string;
  readonly keyFile?: string;
  readonly serverName?: string;
  readonly insecure?: boolean;
}

export interface PostOptions {
  readonly tls: TlsSettings;
  readonly timeoutMs: number;
  /** A longer answer is an error. */
  readonly answerBytesMax: number;
}

/** Posts JSON to a server that is not the API server; gives its answer, parsed. @throws Error unless that is 200 and JSON */
export async function postJson(
  url: string,
  body: unknown,
  options: PostOptions,
  signal: AbortSignal,
): Promise<unknown> {
  const { tls, timeoutMs, answerBytesMax } = options;
  const text = JSON.stringify(body);
  const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) };
  const common = { method: 'POST', headers, signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) };
  const secure = url.startsWith('https:') ? await secureOptions(tls) : undefined;
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = secure === undefined ? httpRequest(url, common) : httpsRequest(url, { ...common, ...secure });
    request.once('response', resolve).once('error', reject).end(text);
  });
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > answerBytesMax) throw new Error(`its answer is longer than ${answerBytesMax} bytes`); // ends the connection
    chunks.push(chunk);
  }
  if (answer.statusCode !== 200) throw new Error(`it answered ${answer.statusCode}`);
  return JSON.parse(Buffer.concat(chunks).toString('utf8')) as unknown;
}

/** Files are read for each call: they are renewed, and few. */
async function secureOptions({ serverName, insecure = false, ...tls }: TlsSettings) {
  const either = async (data: string | undefined, file: string | undefined): Promise<Buffer | undefined> => {
    if (data !== undefined) return Buffer.from(data, 'base64');
    return file === undefined ? undefined : readFile(file);
  };
  const [ca, cert, key] = await Promise.all([
    either(tls.caData, tls.caFile),
    either(tls.certData, tls.certFile),
    either(tls.keyData, tls.keyFile),
  ]);
  return {
    ca,
    cert,
    key,
    rejectUnauthorized: !insecure,
    ...(serverName === undefined ? {} : { servername: serverName }),
  };
}
