/** One request and one answer on a stream, each a line of JSON. The stream may carry something else afterwards. */
import type { Duplex } from 'node:stream';
import { errorText } from '../api/error-text.ts';

const LINE_BYTES_MAX = 64 * 1024;

/** Asks, and destroys the stream unless an answer comes. @throws Error with the other side's words */
export async function callByLine(stream: Duplex, request: object, signal: AbortSignal): Promise<unknown> {
  stream.on('error', () => undefined); // the reader sees it
  try {
    stream.write(`${JSON.stringify(request)}\n`);
    const { error, result } = (await readLine(stream, signal)) as { error?: string; result?: unknown };
    if (error !== undefined) throw new Error(error);
    return result;
  } catch (error) {
    stream.destroy();
    throw error;
  }
}

/** Reads a request and writes the answer, or the error. @returns whether there was no error */
export async function answerByLine(
  stream: Duplex,
  answer: (request: Readonly<Record<string, unknown>>) => Promise<unknown>,
  signal: AbortSignal,
): Promise<boolean> {
  stream.on('error', () => undefined); // the caller went away
  try {
    stream.write(`${JSON.stringify({ result: await answer(await readLine(stream, signal)) })}\n`);
    return true;
  } catch (error) {
    stream.write(`${JSON.stringify({ error: errorText(error) })}\n`);
    return false;
  }
}

/** Leaves the bytes after the line in the stream. */
async function readLine(stream: Duplex, signal: AbortSignal): Promise<Record<string, unknown>> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  let bytes = Buffer.alloc(0);
  const onReadable = (): void => {
    bytes = Buffer.concat([bytes, (stream.read() as Buffer | null) ?? Buffer.alloc(0)]);
    const end = bytes.indexOf('\n');
    if (end >= 0) {
      stream.off('readable', onReadable);
      if (end + 1 < bytes.length) stream.unshift(bytes.subarray(end + 1));
      resolve(bytes.subarray(0, end));
    } else if (bytes.length > LINE_BYTES_MAX) reject(new Error('the line is too long'));
  };
  const onClose = (): void => reject(new Error('the connection was closed'));
  const onAbort = (): void => reject(new Error('no answer in time'));
  stream.on('readable', onReadable).on('error', reject).on('close', onClose);
  signal.addEventListener('abort', onAbort);
  try {
    return { ...(JSON.parse((await promise).toString('utf8')) as object) };
  } finally {
    stream.off('readable', onReadable).off('error', reject).off('close', onClose);
    signal.removeEventListener('abort', onAbort);
  }
}
