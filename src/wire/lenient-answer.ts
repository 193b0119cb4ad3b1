import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Options of a request to a server that is not ours: small servers in containers end their lines in LF alone or send long
 * headers, which Go's client takes and Node's refuses. Only for requests whose connection nobody else uses.
 */
export const LENIENT = { insecureHTTPParser: true, maxHeaderSize: 1024 * 1024 } as const;

/** Mends in the answer's first bytes what even Node's lenient parser refuses and Go's client takes. */
export function mendAnswer(request: ClientRequest): void {
  request.once('socket', (socket: Socket) => {
    const emit = socket.emit.bind(socket) as (event: string | symbol, ...values: unknown[]) => boolean;
    const mending = (event: string | symbol, ...values: unknown[]): boolean => {
      const [chunk] = values;
      if (event !== 'data' || !Buffer.isBuffer(chunk)) return emit(event, ...values);
      socket.emit = emit;
      return emit(event, mendHead(chunk));
    };
    socket.emit = mending;
  });
}

/** The same bytes with a repeated Content-Length once, and without blanks between a field's name and its colon. */
function mendHead(bytes: Buffer): Buffer {
  const text = bytes.toString('latin1');
  const end = /\n\r?\n/.exec(text)?.index ?? text.length;
  let length: string | undefined;
  const lines = text
    .slice(0, end)
    .split('\n')
    .map((line) => line.replace(/^([\w-]+)[ \t]+:/, '$1:'))
    .filter((line) => {
      const value = /^content-length:\s*(\d+)\s*$/i.exec(line)?.[1];
      if (value === undefined) return true;
      const isRepeated = value === length;
      length ??= value;
      return !isRepeated;
    });
  return Buffer.from(lines.join('\n') + text.slice(end), 'latin1');
}
