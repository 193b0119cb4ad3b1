import { rm, stat } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { exec } from '../host/exec.ts';
import { type CardFlags, type CardMaker, openCardMaker } from '../shelf/card/card-maker.ts';
import { withCardFlags } from './image-command.ts';
import { createProgress } from './progress.ts';
import { type Progress } from '../shelf/progress.ts';
import { type Disk, findDisks } from '../shelf/card/find-disks.ts';
import { describe, type Desk, flashShelf, whyNot } from '../shelf/card/flash-shelf.ts';
import { openCard } from '../shelf/card/open-card.ts';
import { writeCard } from '../shelf/card/write-card.ts';

interface Flags extends CardFlags {
  readonly yes?: string;
  readonly anyDisk?: true;
}

/** Adds `bramble flash`. */
export function registerFlashCommand(program: Command): void {
  const command = program
    .command('flash')
    .argument('[boards...]', 'whose cards to write; default: all of bramble.yaml')
    .description(
      'write the cards of your shelf, one after another: put them in, plug the boards in, and the cluster is there',
    )
    .option('--yes <disk>', 'write the card of one board to this disk, or file, and ask nothing')
    .option('--any-disk', 'offer disks too that cannot be taken out; one in use is never written');
  withCardFlags(command).action(flash);
}

async function flash(boards: readonly string[], flags: Flags): Promise<void> {
  const stop = new AbortController();
  process.once('SIGINT', () => stop.abort(new Error('stopped: a card that was being written does not boot')));
  const progress = createProgress(process.stderr);
  if (flags.yes !== undefined && boards.length !== 1)
    throw new Error('with --yes name one board: nobody changes the card');
  if (flags.yes === undefined && !process.stdin.isTTY)
    throw new Error('nobody can be asked here: name one board and --yes DISK');
  const isAnyDisk = flags.anyDisk === true;
  const named = flags.yes === undefined ? undefined : await diskAt(flags.yes, isAnyDisk);
  const work = join(dirname(resolve(flags.shelf)), '.bramble-card.img');
  try {
    const cards = await openCardMaker(flags, work, progress);
    const names = boards.length === 0 ? Object.keys(cards.shelf.boards) : boards;
    const write = async (name: string, disk: Disk): Promise<void> =>
      writeBoard({ cards, work, progress }, name, disk, stop.signal);
    if (named !== undefined) await write(names[0] ?? '', named);
    else await flashShelf(deskOf(progress, stop.signal), { names, isAnyDisk, write }, stop.signal);
    process.stdout.write(
      `Put the cards into their boards and plug them in. After some minutes:\n` +
        `  export KUBECONFIG=${cards.kubeconfig}\n  kubectl get nodes\n`,
    );
  } catch (error) {
    throw stop.signal.aborted ? stop.signal.reason : error;
  } finally {
    await rm(work, { force: true });
  }
}

interface Writer {
  readonly cards: CardMaker;
  readonly work: string;
  readonly progress: Progress;
}

async function writeBoard(
  { cards, work, progress }: Writer,
  name: string,
  { path, bytes }: Disk,
  signal: AbortSignal,
): Promise<void> {
  await cards.make(name);
  const isMac = process.platform === 'darwin';
  // macOS mounts whatever is put in, and writes raw disks many times faster.
  if (isMac) await exec(['diskutil', 'unmountDisk', path]);
  const target = isMac ? path.replace('/dev/disk', '/dev/rdisk') : path;
  const card = await openCard(target, bytes);
  try {
    await progress.stage(`writing the card of ${name}`, async (note) => {
      let begun = { what: '', atMs: 0 };
      await writeCard(
        work,
        card,
        ({ what, doneBytes, allBytes }) => {
          if (what !== begun.what) begun = { what, atMs: performance.now() };
          const perSecond = doneBytes / 1e3 / Math.max(1, performance.now() - begun.atMs);
          note(`${what}: ${Math.floor((doneBytes / allBytes) * 100)} %, ${perSecond.toFixed(1)} MB/s`);
        },
        signal,
      );
    });
  } finally {
    await card.close().catch(() => undefined); // one that was pulled out
  }
  await cards.remember(name);
}

/** The disk that was named, or a file. @throws Error that says why it is not written */
async function diskAt(path: string, isAnyDisk: boolean): Promise<Disk> {
  const there = await stat(path).catch(() => undefined);
  if (there === undefined) throw new Error(`there is no ${path}`);
  if (there.isFile()) return { path, bytes: there.size, model: '', labels: [], isRemovable: true, refusal: undefined };
  const disk = (await findDisks()).find((one) => one.path === path);
  if (disk === undefined) throw new Error(`${path} is no whole disk with a card in it`);
  const why = whyNot(disk, isAnyDisk);
  if (why !== undefined) throw new Error(`${describe(disk)} is left alone: ${why}`);
  return disk;
}

function deskOf(progress: Progress, signal: AbortSignal): Desk {
  return {
    disks: findDisks,
    ask: async (question) => {
      const lines = createInterface({ input: process.stdin, output: process.stderr });
      // It reads Ctrl-C as a key.
      lines.on('SIGINT', () => process.emit('SIGINT'));
      try {
        return await lines.question(question, { signal });
      } finally {
        lines.close();
      }
    },
    say: (text) => progress.say(text),
  };
}
