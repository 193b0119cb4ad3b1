import { existsSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { initCluster, readControlKeys, readFirstTokens } from '../../bootstrap/authorities.ts';
import { localCertificates, renewLocalCertificates } from '../../bootstrap/board-certificates.ts';
import { checkBoardConfig } from '../../bootstrap/board-config.ts';
import { type BoardFiles, boardFiles } from '../../bootstrap/board-files.ts';
import { proveServer } from '../../bootstrap/discovery.ts';
import { adminKubeconfig } from '../../bootstrap/kubeconfig.ts';
import { restoreFiles } from '../../bootstrap/restore-files.ts';
import { formatToken } from '../../bootstrap/token.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { publicKeyHash } from '../../pki/pki.ts';
import type { ShelfFile } from '../../settings/shelf-file.ts';

/**
 * The keys of a cluster that begins on cards, kept beside bramble.yaml: all cards of a shelf are of one cluster, and who has
 * written them has its kubeconfig before the first board is switched on.
 */
export interface ClusterKeys {
  readonly files: BoardFiles;
  /** `sha256:<hex>` of its authority. */
  readonly caHash: string;
}

const API_PORT = 6443;
const ANSWER_MS = 5_000;
/** A cluster that is founded twice is two: one that is busy, or whose address moves just now, is given time. */
const TRIES = 4;
const AGAIN_MS = 2_000;

/** Reads the keys, made at the first call. @param folder where they lie as on a board */
export async function openClusterKeys(folder: string, nowMs: number): Promise<ClusterKeys> {
  const files = boardFiles(folder);
  await initCluster(files, nowMs);
  const keys = await readControlKeys(files);
  if (keys === undefined) throw new Error(`${folder} has no whole set of keys: remove it if no board has them yet`);
  return { files, caHash: publicKeyHash(keys.cluster.certPem) };
}

/** An administrator's kubeconfig for the shelf, good for a year. */
export async function shelfKubeconfig({ files }: ClusterKeys, shelf: ShelfFile, nowMs: number): Promise<string> {
  const keys = await readControlKeys(files);
  const { config } = checkBoardConfig({ role: 'control' }, 'admin');
  if (keys === undefined || config === undefined) throw new Error('the keys of the cluster are gone');
  const wanted = localCertificates(config, '127.0.0.1').filter(({ name }) => name === 'admin');
  await renewLocalCertificates(files, keys, wanted, nowMs);
  const [server = ''] = apiAddresses(shelf);
  return adminKubeconfig(files, { server: `https://${server}:${API_PORT}` });
}

/** Whether a control board of this very cluster serves at one of the shelf's addresses. */
export async function clusterServes({ caHash }: ClusterKeys, shelf: ShelfFile): Promise<boolean> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    if (tries > 0) await sleep(AGAIN_MS);
    const answers = apiAddresses(shelf).map(async (address) => proveServer(address, API_PORT, caHash, ANSWER_MS));
    const found = await Promise.allSettled(answers);
    if (found.some(({ status }) => status === 'fulfilled')) return true;
  }
  return false;
}

/**
 * What a board's card has of the keys: a token to join with; and on the card of the founder, all that a cluster begins with.
 */
export async function keysOfCard(
  { files }: ClusterKeys,
  { role, isFounder }: { readonly role: 'control' | 'worker'; readonly isFounder: boolean },
): Promise<Readonly<Record<string, string>>> {
  const tokens = await readFirstTokens(files);
  if (tokens === undefined) throw new Error(`${files.tokens} has no tokens`);
  // In the lines that the playbook looks for.
  const config = { 'config.yaml': `role: ${role}\ntoken: "${formatToken(tokens[role])}"\n` };
  if (!isFounder) return config;
  const names = (await readdir(files.pki)).filter((name) => !name.startsWith('admin.'));
  // After `--restore`.
  const store = [restoreFiles(files).packed].filter((path) => existsSync(path));
  const paths = [files.tokens, ...store, ...names.map((name) => join(files.pki, name))];
  const texts = await Promise.all(
    paths.map(async (path) => [`founder/${relative(files.data, path)}`, await readFile(path, 'utf8')] as const),
  );
  return { ...config, ...Object.fromEntries(texts) };
}

/** Whether a founder's card was written before: the cluster may be there. */
export async function wasFounded({ files }: ClusterKeys): Promise<boolean> {
  return (await readFileIfThere(files.tokensPublished)) !== undefined;
}

/** Remembers that a founder's card was written. */
export async function rememberFounder({ files }: ClusterKeys, name: string): Promise<void> {
  await writeFileAtomic(files.tokensPublished, `${name}\n`);
  // A card that is written years later must not bring this store back.
  await rm(restoreFiles(files).packed, { force: true });
}

function apiAddresses({ api, boards }: ShelfFile): readonly string[] {
  const control = Object.entries(boards).filter(([, { role }]) => role === 'control');
  return [api ?? [], control.map(([name, { address }]) => address ?? `${name}.local`)].flat();
}
