import { setTimeout as sleep } from 'node:timers/promises';
import { errorText } from '../../api/error-text.ts';
import type { Disk } from './find-disks.ts';
import { CardError, inGb } from './write-card.ts';

/** The person with the cards, and the machine with the reader. */
export interface Desk {
  disks(): Promise<readonly Disk[]>;
  /** An answer as typed. */
  ask(question: string): Promise<string>;
  say(text: string): void;
}

interface FlashOptions {
  /** Boards whose cards are wanted, in turn. */
  readonly names: readonly string[];
  /** Whether disks may be offered that are not removable. */
  readonly isAnyDisk: boolean;
  /** Makes the card of this board. @throws CardError when another card may do */
  readonly write: (name: string, disk: Disk) => Promise<void>;
  readonly lookAgainMs?: number;
}

/** No card is larger; a disk for backups may be. */
const BYTES_MAX = 2e12;
const LOOK_AGAIN_MS = 2_000;

/** Writes card after card until each board has one. A bad card is told of, and the next one is for the same board. */
export async function flashShelf(desk: Desk, options: FlashOptions, signal: AbortSignal): Promise<void> {
  const { names, write, lookAgainMs = LOOK_AGAIN_MS } = options;
  const isGone = async ({ path }: Disk): Promise<boolean> => !(await desk.disks()).some((disk) => disk.path === path);
  for (const [index, name] of names.entries()) {
    for (let isDone = false; !isDone;) {
      const disk = await chooseDisk(desk, name, options, signal);
      try {
        await write(name, disk);
        desk.say(`The card of ${name} is ready: take it out, and write ${name} on it`);
        isDone = true;
      } catch (error) {
        if (!(error instanceof CardError)) throw error;
        desk.say(`This card is not good for ${name}: ${errorText(error)}. Take it out, and put in another`);
      }
      if (isDone && index === names.length - 1) return;
      while (!(await isGone(disk))) await sleep(lookAgainMs, undefined, { signal });
    }
  }
}

/** Why a disk is not offered; undefined: it is. */
export function whyNot({ refusal, isRemovable, bytes }: Disk, isAnyDisk: boolean): string | undefined {
  if (refusal !== undefined) return refusal;
  if (isAnyDisk) return undefined;
  if (!isRemovable) return 'it cannot be taken out: --any-disk writes it nevertheless';
  return bytes > BYTES_MAX ? `it holds ${inGb(bytes)}, as no card does: --any-disk writes it nevertheless` : undefined;
}

/** Waits for a card, and for the word to write it. */
async function chooseDisk(
  desk: Desk,
  name: string,
  { isAnyDisk, lookAgainMs = LOOK_AGAIN_MS }: FlashOptions,
  signal: AbortSignal,
): Promise<Disk> {
  desk.say(`Put in a card for ${name}`);
  const said = new Set<string>();
  for (;;) {
    const disks = await desk.disks();
    for (const disk of disks.filter((one) => one.isRemovable)) {
      const why = whyNot(disk, isAnyDisk);
      if (why !== undefined && !said.has(why)) desk.say(`${describe(disk)} is left alone: ${why}`);
      said.add(why ?? '');
    }
    for (const disk of disks.filter((one) => whyNot(one, isAnyDisk) === undefined && !said.has(one.path))) {
      const answer = await desk.ask(`${describe(disk)}: write ${name} to it? All that is on it is lost [y/N] `);
      if (/^y(es)?$/i.test(answer.trim())) return disk;
      said.add(disk.path); // not asked for again until it was out
    }
    for (const path of said) if (path.startsWith('/') && !disks.some((disk) => disk.path === path)) said.delete(path);
    await sleep(lookAgainMs, undefined, { signal });
  }
}

/** @returns as `/dev/sdb (Generic USB SD Reader, 31.9 GB, with bootfs, rootfs)` */
export function describe({ path, model, bytes, labels }: Disk): string {
  const parts = [model, inGb(bytes), labels.length === 0 ? '' : `with ${labels.join(', ')}`];
  return `${path} (${parts.filter((part) => part !== '').join(', ')})`;
}
