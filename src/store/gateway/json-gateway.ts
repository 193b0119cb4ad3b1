import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { GRPC_CODES, GrpcError, toGrpcError } from '../../wire/grpc/grpc-error.ts';
import type { GrpcCode } from '../../wire/grpc/grpc-error.ts';
import type { ServedMethod } from '../../wire/grpc/grpc-service.ts';
import type { ServerCall } from '../../wire/grpc/grpc-server-call.ts';
import type { MessageCodec } from '../../protobuf/protobuf.ts';
import { ProtobufWriter } from '../../protobuf/protobuf-writer.ts';
import { fromJson, toJson } from './json-message.ts';
import { ROUTES } from './routes.ts';

type Request = IncomingMessage | Http2ServerRequest;
type Response = ServerResponse | Http2ServerResponse;

/** Below it all is the gateway's. */
export const GATEWAY_PREFIX = '/v3/';

/** etcd's API for clients without gRPC: `POST /v3/kv/range` with the request in JSON. Streams answer line by line. */
export function jsonGateway(
  methods: readonly ServedMethod[],
  bodyBytesMax: number,
): (request: Request, response: Response) => void {
  const served = new Map(methods.map((method) => [method.path, method]));
  const routes = new Map<string, ServedMethod | undefined>(
    Object.entries(ROUTES).map(([route, { path }]) => [GATEWAY_PREFIX + route, served.get(path)]),
  );
  return (request, response) => {
    const gone = new AbortController();
    response.once('close', () => gone.abort(new GrpcError('CANCELLED', 'context canceled')));
    const method = routes.get(request.url?.split('?')[0] ?? '');
    answer(method, request, response, gone.signal, bodyBytesMax).catch((error: unknown) =>
      fail(response, toGrpcError(error), method?.isStreamed === true),
    );
  };
}

async function answer(
  method: ServedMethod | undefined,
  request: Request,
  response: Response,
  signal: AbortSignal,
  bodyBytesMax: number,
): Promise<void> {
  if (method === undefined) throw new GrpcError('NOT_FOUND', 'Not Found');
  if (request.method !== 'POST') throw new GrpcError('UNIMPLEMENTED', 'Method Not Allowed');
  const requests = messagesOf(await readBody(request, bodyBytesMax)).map((json) =>
    encode(method.request, fromJson(method.request, json)),
  );
  // Whom the client's certificate names does not count here, as with etcd: a user brings a token.
  const call: ServerCall = { path: method.path, headers: request.headers, signal, peerCommonName: undefined };
  const send = async (message: object): Promise<void> => {
    if (signal.aborted) throw signal.reason;
    const json = toJson(method.response, message);
    if (!response.headersSent) head(response, 200);
    const text = method.isStreamed ? `${JSON.stringify({ result: json })}\n` : JSON.stringify(json);
    if (!write(response, text)) await untilDrained(response, signal);
  };
  await method.run(each(requests), send, call);
  response.end();
}

async function readBody(request: Request, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new GrpcError('RESOURCE_EXHAUSTED', 'the request is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** One message, or several of a stream, a line each. @throws GrpcError */
function messagesOf(body: string): unknown[] {
  if (body.trim() === '') return [{}];
  try {
    return [JSON.parse(body)];
  } catch (error) {
    const lines = body.split('\n').filter((line) => line.trim() !== '');
    if (lines.length < 2) throw new GrpcError('INVALID_ARGUMENT', String(error));
    return lines.flatMap(messagesOf);
  }
}

async function* each(requests: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* requests;
}

function encode(codec: MessageCodec, message: object): Buffer {
  const writer = new ProtobufWriter();
  codec.encodeInto(message, writer);
  return writer.finish(0);
}

function head(response: Response, status: number): void {
  const headers = { 'content-type': 'application/json' };
  if ('stream' in response) response.writeHead(status, headers);
  // What has not been read of a request would stand before the next one.
  else response.writeHead(status, response.req.complete ? headers : { ...headers, connection: 'close' });
}

/** Two overload sets that agree on this call. */
function write(response: Response, text: string): boolean {
  return 'stream' in response ? response.write(text) : response.write(text);
}

async function untilDrained(response: Response, signal: AbortSignal): Promise<void> {
  await new Promise<void>((resolve) => {
    response.once('drain', resolve);
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Fails an answer, or a stream of them that has begun. */
function fail(response: Response, error: GrpcError, isStreamed: boolean): void {
  const status = { code: GRPC_CODES[error.code], message: error.message };
  if (!response.headersSent) head(response, HTTP_STATUS[error.code]);
  response.end(JSON.stringify(isStreamed ? { error: status } : status));
}

/** google.rpc.Code in HTTP. */
const HTTP_STATUS: Readonly<Record<GrpcCode, number>> = {
  OK: 200,
  CANCELLED: 499,
  UNKNOWN: 500,
  INVALID_ARGUMENT: 400,
  DEADLINE_EXCEEDED: 504,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  FAILED_PRECONDITION: 400,
  ABORTED: 409,
  OUT_OF_RANGE: 400,
  UNIMPLEMENTED: 501,
  INTERNAL: 500,
  UNAVAILABLE: 503,
  DATA_LOSS: 500,
  UNAUTHENTICATED: 401,
};
