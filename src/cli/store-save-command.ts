import type { Command } from 'commander';

/** Adds `bramble store save`: as `etcdctl snapshot save`, with this control board's own keys. */
export function registerStoreSave(store: Command): void {
  store
    .command('save <file>')
    .description('write what the store holds to a file, from which restore.yml and `bramble store restore` read it')
    .action(async (file: string) => {
      const [{ boardFiles }, { saveSnapshot }, { rename, stat }] = await Promise.all([
        import('../bootstrap/board-files.ts'),
        import('../board/store-snapshot.ts'),
        import('node:fs/promises'),
      ]);
      // Never half a backup under the name of a whole one.
      await saveSnapshot(boardFiles(), `${file}.part`, new AbortController().signal);
      await rename(`${file}.part`, file);
      const { size } = await stat(file);
      process.stdout.write(`Saved to ${file}: ${Math.ceil(size / 1024)} KiB. Keep it off the boards.\n`);
    });
}
