import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { readControlKeys, readFirstTokens, writeControlKeys, writeFirstTokens } from '../../bootstrap/authorities.ts';
import { boardFiles } from '../../bootstrap/board-files.ts';
import { restoreFiles } from '../../bootstrap/restore-files.ts';
import { createToken } from '../../bootstrap/token.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { publicKeyHash } from '../../pki/pki.ts';
import { withScratch } from './backups.ts';
import { readRecoveryFile } from './recovery-file.ts';

/**
 * Fills the folder of a shelf's keys from a recovery file, so that the founder's next card founds that same cluster.
 *
 * @param folder `bramble-keys`, beside bramble.yaml
 * @returns what it found, for a person
 * @throws Error when the file does not open, or the folder has another cluster's keys; nothing is changed then
 */
export async function restoreKeys(
  path: string,
  { password, folder }: { password: string; folder: string },
): Promise<string> {
  const files = boardFiles(folder);
  return withScratch(async (scratch) => {
    const snapshot = join(scratch, 'store.db');
    const { keys, made, board, settings } = await readRecoveryFile(path, { password, snapshot });
    const caHash = publicKeyHash(keys.cluster.certPem);
    const there = await readControlKeys(files);
    if (there !== undefined && publicKeyHash(there.cluster.certPem) !== caHash)
      throw new Error(`${folder} has the keys of another cluster: move it away first`);
    if (there === undefined || (await readFirstTokens(files)) === undefined)
      await writeFirstTokens(files, { control: createToken(caHash), worker: createToken(caHash) });
    await writeControlKeys(files, keys);
    // The cluster was founded before: the card's maker looks whether it still serves, and never founds a second one.
    await writeFileAtomic(files.tokensPublished, `${board}\n`);
    await writeFileAtomic(restoreFiles(files).packed, gzipSync(await readFile(snapshot)).toString('base64'));
    const kept = join(folder, 'recovered-settings');
    for (const [name, text] of Object.entries(settings)) await writeFileAtomic(join(kept, basename(name)), text);
    return `The cluster comes back as it was at ${made}. The settings that ${board} had then are in ${kept}`;
  });
}
