import { field, message } from '../../protobuf/protobuf.ts';
import { GRPC_CODES, GrpcError, toGrpcError } from './grpc-error.ts';
import { grpcMethod } from './grpc-method.ts';
import type { ServerCall } from './grpc-server-call.ts';
import { serveBidi, type ServedMethod } from './grpc-service.ts';

/** One unary call among many. */
interface SharedRequest {
  /** From 1 on. */
  readonly id: number;
  readonly path: string;
  readonly body: Buffer;
}

/** Its end. The first answer of a stream has the id 0, and says that the server takes calls. */
interface SharedAnswer {
  readonly id: number;
  readonly code: number;
  readonly message: string;
  readonly body: Buffer;
}

/**
 * Small unary calls as messages of one long stream, between Bramble's own programs. In Node an HTTP/2 stream with its
 * headers and trailers costs both sides more than a read of the store does.
 */
export const SHARED_CALLS = grpcMethod(
  '/bramble.Calls/Share',
  message<SharedRequest>('SharedRequest', {
    id: field(1, 'uint64'),
    path: field(2, 'string'),
    body: field(3, 'bytes'),
  }),
  message<SharedAnswer>('SharedAnswer', {
    id: field(1, 'uint64'),
    code: field(2, 'int32'),
    message: field(3, 'string'),
    body: field(4, 'bytes'),
  }),
);

/** Calls of one stream whose answers the client has not taken; the next one waits in HTTP/2's window. */
const UNDER_WAY_MAX = 1000;

/** Serves the unary ones of these methods on shared streams. Each call has its stream's metadata and peer. */
export function serveSharedCalls(methods: readonly ServedMethod[]): ServedMethod {
  const byPath = new Map(methods.filter(({ isStreamed }) => !isStreamed).map((method) => [method.path, method]));
  return serveBidi(SHARED_CALLS, async (requests, responses, call) => {
    const underWay = new Set<Promise<void>>();
    await responses.send({ id: 0 });
    for await (const request of requests) {
      const answering: Promise<void> = answerOf(byPath.get(request.path), request, call)
        .then(async (answer) => responses.send(answer))
        .catch(() => undefined) // the client has gone, and the requests end
        .then(() => void underWay.delete(answering));
      underWay.add(answering);
      if (underWay.size >= UNDER_WAY_MAX) await Promise.race(underWay);
    }
    await Promise.all(underWay);
  });
}

async function answerOf(
  method: ServedMethod | undefined,
  { id, path, body }: SharedRequest,
  call: ServerCall,
): Promise<Partial<SharedAnswer>> {
  try {
    if (method === undefined) throw new GrpcError('UNIMPLEMENTED', `unknown unary method ${path}`);
    const found = { id, body: body.subarray(0, 0) };
    await method.run([body], async (answer) => void (found.body = method.response.encode(answer)), call);
    return found;
  } catch (cause) {
    const error = toGrpcError(cause);
    return { id, code: GRPC_CODES[error.code], message: error.message };
  }
}
