import { join } from 'node:path';
import type { Pod } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { disruptPod } from '../client/disrupt-pod.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { MirrorContext } from './mirror-context.ts';

/** A pod, as the kubelet names it. */
export interface VolumeUser {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

type StoredUser = VolumeUser & { readonly isBroken?: true };

const ANSWER_MS = 10_000;

/** The pods of this board that have one volume mounted. Kept in a file, for the part's next process. */
export class VolumeUsers {
  readonly #context: MirrorContext;
  readonly #file: string;
  #live: readonly VolumeUser[] = [];
  /** Their mounts are dead, and only new pods get new ones. */
  #broken: readonly VolumeUser[] = [];
  #why = 'the part that serves it was restarted';

  constructor(context: MirrorContext, volume: string) {
    this.#context = context;
    this.#file = join(context.runDir, 'users', volume);
  }

  get isEmpty(): boolean {
    return this.#live.length === 0;
  }

  /** Reads the pods that an earlier process has left, before anything else. @param isMounted whether their mounts live on */
  async load(isMounted: boolean): Promise<void> {
    const stored = JSON.parse((await readFileIfThere(this.#file)) ?? '[]') as StoredUser[];
    for (const { isBroken, ...user } of stored)
      if (isMounted && isBroken === undefined) this.#live = [...this.#live, user];
      else this.#broken = [...this.#broken, user];
  }

  async add(user: VolumeUser): Promise<void> {
    this.#live = [...this.#live.filter(({ uid }) => uid !== user.uid), user];
    await this.#save();
  }

  async remove(uid: string): Promise<void> {
    this.#live = this.#live.filter((user) => user.uid !== uid);
    this.#broken = this.#broken.filter((user) => user.uid !== uid);
    await this.#save();
  }

  /** Notes that all mounts are dead. */
  break(why: string): void {
    [this.#broken, this.#live, this.#why] = [[...this.#broken, ...this.#live], [], why];
  }

  /** Deletes the pods whose mounts are dead, so that their controllers make new ones. @throws StatusError */
  async replaceBroken(): Promise<void> {
    const { client, clock } = this.#context;
    const message = `its mirrored volume has failed: ${this.#why}`;
    for (const metadata of this.#broken) {
      const disruption = { reason: 'MirroredVolumeFailed', message, nowMs: clock.nowMs() };
      await disruptPod(client, { metadata } as Pod, disruption, AbortSignal.timeout(ANSWER_MS)).catch(unlessOthers);
      await this.remove(metadata.uid);
    }
  }

  async #save(): Promise<void> {
    const stored: StoredUser[] = [...this.#live, ...this.#broken.map((user) => ({ ...user, isBroken: true as const }))];
    await writeFileAtomic(this.#file, JSON.stringify(stored));
  }
}

/** A pod of the same name on another board, or with another uid, is its successor. */
function unlessOthers(error: unknown): void {
  if (!isReason(error, 'Forbidden') && !isReason(error, 'Invalid')) throw error;
}
