import type { Readable } from 'node:stream';

/**
 * All bytes of a request's body; undefined when there are more than `bytesMax`. The rest is then left unread and the
 * connection open: the client has to hear why.
 * @throws Error when the client goes before the end
 */
export async function readBody(
  request: Readable & { readonly aborted: boolean },
  bytesMax: number,
): Promise<Buffer | undefined> {
  if (request.readableEnded && !request.aborted) return Buffer.alloc(0);
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    const leave = (): void => void request.off('data', onData).off('end', onEnd).off('close', onGone);
    const onGone = (): void => {
      leave();
      reject(new Error('the client is gone before the end of its request'));
    };
    const onEnd = (): void => {
      if (request.aborted) return onGone();
      leave();
      resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    };
    const onData = (chunk: Buffer): void => {
      length += chunk.length;
      chunks.push(chunk);
      if (length <= bytesMax) return;
      leave();
      request.pause();
      resolve(undefined);
    };
    if (request.destroyed || request.aborted) onGone();
    else request.on('data', onData).on('end', onEnd).on('close', onGone);
  });
}
