import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** An existing bucket of an S3 service on loopback, as far as restic's client (minio-go) goes. */
export interface S3Bucket {
  readonly url: string;
  /** By key. */
  readonly objects: ReadonlyMap<string, Buffer>;
  /** The next read of a key that matches is answered only after `work`. */
  beforeRead(key: RegExp, work: () => Promise<void>): Promise<void>;
  close(): void;
}

const XML = 'application/xml';

/** @param accessKey whoever signs with another is refused; signatures are not checked */
export async function startS3Bucket(accessKey: string, host = '127.0.0.1'): Promise<S3Bucket> {
  const objects = new Map<string, Buffer>();
  let hold: { readonly key: RegExp; readonly run: () => Promise<void> } | undefined;

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://s3');
    const key = decodeURIComponent(pathname.replace(/^\/copies\/?/, ''));
    const end = (status: number, body: string | Buffer = '', headers: Record<string, string> = {}): void => {
      response.writeHead(status, { 'Content-Length': Buffer.byteLength(body), ...headers });
      response.end(request.method === 'HEAD' ? undefined : body);
    };
    const refuse = (status: number, code: string): void =>
      end(status, `<Error><Code>${code}</Code><Message>${code}</Message></Error>`, { 'Content-Type': XML });
    const body = await readBody(request);
    if (!(request.headers.authorization ?? '').includes(`Credential=${accessKey}/`))
      return refuse(403, 'InvalidAccessKeyId');
    if (key === '') {
      if (searchParams.has('location')) return end(200, '<LocationConstraint></LocationConstraint>');
      return end(200, request.method === 'GET' ? listing(objects, searchParams.get('prefix') ?? '') : '');
    }
    if (request.method === 'PUT') {
      objects.set(key, body);
      return end(200, '', { ETag: '"1"' });
    }
    if (request.method === 'DELETE') {
      objects.delete(key);
      return end(204);
    }
    const object = objects.get(key);
    if (object === undefined) return refuse(404, 'NoSuchKey');
    if (hold?.key.test(key) === true) await hold.run();
    const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? '') ?? [];
    const part = object.subarray(Number(from ?? 0), to ? Number(to) + 1 : undefined);
    end(from === undefined ? 200 : 206, part, { ETag: '"1"', 'Last-Modified': new Date(0).toUTCString() });
  };

  const server = createServer((request, response) => {
    answer(request, response).catch(() => response.destroy());
  });
  server.listen(0, host);
  await once(server, 'listening');
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  const beforeRead: S3Bucket['beforeRead'] = async (key, work) =>
    new Promise((resolve, reject) => {
      const run = async (): Promise<void> => {
        hold = undefined;
        await work().then(resolve, reject);
      };
      hold = { key, run };
    });
  return { url: `s3:http://${host}:${(server.address() as AddressInfo).port}/copies`, objects, beforeRead, close };
}

function listing(objects: ReadonlyMap<string, Buffer>, prefix: string): string {
  const found = [...objects].filter(([key]) => key.startsWith(prefix)).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const contents = found.map(
    ([key, { length }]) =>
      `<Contents><Key>${key}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><Size>${length}</Size></Contents>`,
  );
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${contents.join('')}</ListBucketResult>`;
}

/** What was sent; over plain HTTP it comes in signed pieces: `<hex length>;chunk-signature=…`, the piece, an empty line. */
async function readBody(request: IncomingMessage): Promise<Buffer> {
  let sent = Buffer.concat(await Array.fromAsync(request as AsyncIterable<Buffer>));
  if (!String(request.headers['x-amz-content-sha256']).startsWith('STREAMING-')) return sent;
  const pieces: Buffer[] = [];
  for (;;) {
    const start = sent.indexOf('\r\n') + 2;
    const length = Number.parseInt(sent.subarray(0, start).toString('latin1'), 16);
    if (!(length > 0)) return Buffer.concat(pieces);
    pieces.push(sent.subarray(start, start + length));
    sent = sent.subarray(start + length + 2);
  }
}
