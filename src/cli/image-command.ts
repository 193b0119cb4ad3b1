import { rename, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { type CardFlags, openCardMaker } from '../shelf/card/card-maker.ts';
import { restoreKeys } from '../shelf/lifecycle/restore-keys.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { readPassword, withPasswordFlag } from './recovery-password.ts';

/** Adds the flags of commands that make cards. */
export function withCardFlags(command: Command): Command {
  return withPasswordFlag(command)
    .option('--restore <file>', 'a recovery file: the cards found the cluster that it holds')
    .hook('preAction', async () => restoreFirst(command.opts<CardFlags>()))
    .option('--image <file>', 'trixie or bookworm: Raspberry Pi OS Lite, fetched; or an image that you have', 'trixie')
    .option('--suite <name>', 'the Debian that your image is of, where its name does not say: trixie or bookworm')
    .option('--shelf <file>', 'the description of your shelf', 'bramble.yaml');
}

async function restoreFirst(flags: CardFlags): Promise<void> {
  if (flags.restore === undefined) return;
  const folder = join(dirname(resolve(flags.shelf)), 'bramble-keys');
  print(await restoreKeys(flags.restore, { password: await readPassword(flags), folder }));
}

/** Adds `bramble image`. */
export function registerImageCommand(program: Command): void {
  const command = program
    .command('image')
    .argument('<board>', 'its name in bramble.yaml')
    .description(
      'write the image of a card for one board, for any flasher: it sets the board up, which founds or joins the cluster',
    )
    .option('-o, --output <file>', 'the image to write (default: BOARD.img)');
  withCardFlags(command).action(
    async (name: string, { output = `${name}.img`, ...flags }: CardFlags & { readonly output?: string }) => {
      const partial = `${output}.partial`;
      try {
        const cards = await openCardMaker(flags, partial, createProgress(process.stderr));
        await cards.make(name);
        await rename(partial, output);
        await cards.remember(name);
        process.stdout.write(
          `${output} is ready: write it to a card without settings of the flasher's own. It holds keys: remove it then\n` +
            `Your cluster's kubeconfig: ${cards.kubeconfig}\n`,
        );
      } finally {
        await rm(partial, { force: true });
      }
    },
  );
}
