import type { Duplex } from 'node:stream';
import type { Snapshot } from './snapshot.ts';
import type { Writer } from './writer.ts';

/** The board's agent has a volume's files, to back them up or to fill them, for as long as its connection lasts. */
export class VolumeHolds {
  readonly #holds = new Map<Duplex, Snapshot | undefined>();
  readonly #onEnd: () => void;

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  get isEmpty(): boolean {
    return this.#holds.size === 0;
  }

  /** @returns the folder: the mounted one, or a snapshot of it */
  async add(writer: Writer, socket: Duplex, isSnapshot: boolean): Promise<string> {
    const folder = await writer.mount();
    if (isSnapshot && this.#holds.values().some((other) => other !== undefined))
      throw new Error('another copy of the volume is under way');
    const snapshot = isSnapshot ? await writer.snapshot() : undefined;
    this.#holds.set(socket, snapshot);
    const end = async (): Promise<void> => {
      // The daemon still works. If it cannot take the next snapshot, that copy fails and says why.
      await snapshot?.end().catch(() => undefined);
      this.#holds.delete(socket);
      this.#onEnd();
    };
    if (socket.destroyed) await end();
    else socket.once('close', () => void end());
    return snapshot?.folder ?? folder;
  }

  /** Hangs up on the holders. */
  cut(which: 'all' | 'snapshots'): void {
    for (const [socket, snapshot] of this.#holds) if (which === 'all' || snapshot !== undefined) socket.destroy();
  }
}
