import type { Command } from 'commander';

/** Adds `bramble store copy`: at once what control boards do each night. */
export function registerStoreCopy(store: Command): void {
  store
    .command('copy')
    .description('copy what the store of this control board holds to where the copies of claims go')
    .action(async () => {
      // The store's process loads the file of its commands, and must not have all of this in memory.
      const [{ asAdministrator }, { boardFiles }, { loadBoardConfig }, { copyStore }] = await Promise.all([
        import('./board-commands.ts'),
        import('../bootstrap/board-files.ts'),
        import('../bootstrap/board-config.ts'),
        import('../board/store-copies.ts'),
      ]);
      const files = boardFiles();
      const { name } = await loadBoardConfig(files.config);
      const { signal } = new AbortController();
      await asAdministrator(files, async (client) => {
        process.stdout.write(`${await copyStore(client, { files, name }, signal)}\n`);
      });
    });
}
