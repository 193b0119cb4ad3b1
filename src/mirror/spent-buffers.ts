/** Smaller ones come from Node's pool, or are not worth the call. */
const BYTES_MIN = 8 * 1024;

/**
 * Frees a buffer that nobody will read again, and leaves it empty; a view of a larger one stays. V8 alone lets some 30 MB of them
 * gather, and malloc never gives such a heap back.
 */
export function freeSpent({ buffer, length }: Buffer): void {
  if (length >= BYTES_MIN && length === buffer.byteLength) (buffer as ArrayBuffer).transfer(0);
}
