import type { Command } from 'commander';

/** Adds `bramble store member`: this control board as `--initial-cluster` names it, for a restore of all. */
export function registerStoreMember(store: Command): void {
  store
    .command('member')
    .description('say this control board’s name and place in the store, as --initial-cluster wants them')
    .action(async () => {
      const [{ openBoard }, { memberUrls }, { createLog }] = await Promise.all([
        import('../board/board.ts'),
        import('../bootstrap/join-store.ts'),
        import('../process/log.ts'),
      ]);
      const { config, address } = await openBoard(createLog('store'), new AbortController().signal);
      if (config.role !== 'control') throw new Error('this board is a worker: it has no member of the store');
      process.stdout.write(`${config.name}=${memberUrls(address).peerUrl}\n`);
    });
}
