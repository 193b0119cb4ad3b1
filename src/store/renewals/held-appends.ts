import type { Message } from '../../raft/message.ts';

/** Writes to the log that wait for a later flush. To Raft they are a slow disk: it counts on none of them. */
export class HeldAppends {
  readonly #write: (append: Message) => void;
  #held: Message[] = [];
  #sinceMs = 0;

  constructor(write: (append: Message) => void) {
    this.#write = write;
  }

  /** How long the oldest has waited; 0 if there is none. */
  ageMs(nowMs: number): number {
    return this.#held.length === 0 ? 0 : nowMs - this.#sinceMs;
  }

  /** Holds an append back if its entries may wait and nothing urgent is said after it; else writes it, after all before it. */
  add(append: Message, mayWait: boolean, nowMs: number): void {
    const isFirst = this.#held.length === 0;
    if (isFirst) this.#sinceMs = nowMs;
    this.#held.push(append);
    const isNothing = isFirst && append.entries.length === 0;
    if (!mayWait || isNothing || append.snapshot !== null || !append.responses.every(isAcceptance)) this.release();
  }

  release(): void {
    const held = this.#held;
    this.#held = [];
    for (const append of held) this.#write(append);
  }
}

/** Votes and refusals are sent only after a flush too, and somebody waits for them. */
function isAcceptance({ type, reject }: Message): boolean {
  return type === 'MsgStorageAppendResp' || (type === 'MsgAppResp' && !reject);
}
