import type { HttpResponse } from './exchange.ts';

/**
 * Answers that are made and that their clients have not taken yet. A client may take its time, but not the memory of the
 * others: over the limit, the one that has waited for longest is cut off.
 */
export class UnsentAnswers {
  readonly #bytesMax: number;
  readonly #answers = new Map<HttpResponse, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** To be called when nothing will be added to the answer any more. @param weight of an answer without a length */
  add(response: HttpResponse, weight: number): void {
    const bytes = Number(response.getHeader('content-length') ?? weight);
    if (bytes === 0 || response.writableFinished || response.destroyed) return;
    this.#answers.set(response, bytes);
    this.#bytes += bytes;
    for (const event of ['finish', 'close']) response.once(event, () => this.#forget(response));
    for (const oldest of this.#answers.keys()) {
      if (this.#bytes <= this.#bytesMax || oldest === response) return;
      this.#forget(oldest);
      oldest.destroy();
    }
  }

  #forget(response: HttpResponse): void {
    this.#bytes -= this.#answers.get(response) ?? 0;
    this.#answers.delete(response);
  }
}
