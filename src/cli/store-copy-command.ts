import type { Command } from 'commander';

/** Adds `bramble store copy`: at once what control boards do each night. */
export function registerStoreCopy(store: Command): void {
  store
    .command('copy')
    .description('copy what the store of this control board holds to where the copies of claims go')
    .action(async () => {
      // The store's process loads the file of its commands, and must not have all of this in memory.
      const [{ openBoard }, { createLog }, { keeperOf }, { copyStore }] = await Promise.all([
        import('../board/board.ts'),
        import('../process/log.ts'),
        import('../board/store-copy-report.ts'),
        import('../board/store-copies.ts'),
      ]);
      const { signal } = new AbortController();
      const board = await openBoard(createLog('store-copies'), signal);
      if (board.config.role !== 'control') throw new Error('this board is a worker: it has no member of the store');
      const keeper = keeperOf(board, '/run/bramble');
      try {
        process.stdout.write(`${await copyStore(keeper, signal)}\n`);
      } finally {
        keeper.client.close();
      }
    });
}
