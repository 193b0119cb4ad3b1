import { readFile } from 'node:fs/promises';
import { endsCertificate, removalOf } from '../api/removed-boards.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import type { ApiClient } from '../client/api-client.ts';
import { findObject } from '../client/find-object.ts';
import { configMaps } from '../client/resources.ts';
import { readCertificate } from '../pki/pki.ts';
import type { Board } from './board.ts';
import { openStore } from './store-snapshot.ts';

/**
 * A control board dates its own certificates. A new one whose clock was behind would be refused as the removed board of its
 * name, so a board whose own member votes ends that refusal.
 */
export async function liftOwnRemoval(
  client: ApiClient,
  { config, files, log }: Board,
  signal: AbortSignal,
): Promise<void> {
  const key = removalOf(config.name);
  const store = openStore(files);
  try {
    const { notBeforeMs } = readCertificate(await readFile(keyPair(files, 'kubelet-client').cert, 'utf8'));
    if (!endsCertificate(await findObject(client, configMaps, key), notBeforeMs)) return;
    if ((await store.memberList({ signal })).some(({ name }) => name === config.name))
      await client.delete(configMaps, key, { signal });
  } catch (error) {
    if (!signal.aborted) log.warn('cannot tell whether a board of this name was removed', { error });
  } finally {
    store.close();
  }
}
