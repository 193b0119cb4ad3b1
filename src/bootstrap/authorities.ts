import { createAuthority, createKey, publicKeyHash, publicKeyOf, type Authority } from '../pki/pki.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { BoardFiles } from './board-files.ts';
import { createToken, formatToken, type JoinToken, parseToken } from './token.ts';

/**
 * What all control boards share and no worker ever sees. The store has an authority of its own, so that no certificate
 * of the cluster (a kubelet's, a user's) opens the store.
 */
export interface ControlKeys {
  readonly cluster: Authority;
  readonly store: Authority;
  readonly frontProxy: Authority;
  /** Signs service-account tokens; PEM. */
  readonly serviceAccountKey: string;
  /** During a rotation: the public key of other tokens that are believed. */
  readonly otherTokenKey?: string;
  /** After a rotation: the cluster's authority, signed by the one before. Running pods know only that one. */
  readonly crossPem?: string;
  /** After a rotation: the key of the first cluster authority, which opens the Secrets in the store and in its backups. */
  readonly ringKey?: string;
}

/** File names of the keys that rotations bring. */
export const ROTATION_FILES = { otherTokenKey: 'sa-other.pub', crossPem: 'ca-cross.pem', ringKey: 'ring.key' } as const;

/** The file whose key opens the Secrets in the store. */
export function ringKeyFile({ pki }: BoardFiles): string {
  return join(pki, existsSync(join(pki, ROTATION_FILES.ringKey)) ? ROTATION_FILES.ringKey : 'ca.key');
}

/** File names below the pki folder, as kubeadm calls them (the store's as its etcd folder). */
const CERTIFICATES = { cluster: 'ca', store: 'store-ca', frontProxy: 'front-proxy-ca' } as const;

type AuthorityName = keyof typeof CERTIFICATES;

const NAMES: readonly AuthorityName[] = ['cluster', 'store', 'frontProxy'];

/** What founding a cluster makes, once: three authorities and the key that signs service account tokens. */
export async function createControlKeys(nowMs: number): Promise<ControlKeys> {
  return {
    cluster: await createAuthority('kubernetes', nowMs),
    store: await createAuthority('etcd-ca', nowMs),
    frontProxy: await createAuthority('front-proxy-ca', nowMs),
    serviceAccountKey: await createKey(),
  };
}

/** The board's copy, or undefined where any part is missing. */
export async function readControlKeys(files: BoardFiles): Promise<ControlKeys | undefined> {
  const read = async (name: string): Promise<string | undefined> => readFileIfThere(join(files.pki, name));
  const found: Partial<Record<AuthorityName, Authority>> = {};
  for (const name of NAMES) {
    const [certPem, keyPem] = [await read(`${CERTIFICATES[name]}.crt`), await read(`${CERTIFICATES[name]}.key`)];
    if (certPem !== undefined && keyPem !== undefined) found[name] = { certPem, keyPem };
  }
  const serviceAccountKey = await read('sa.key');
  const { cluster, store, frontProxy } = found;
  if (cluster === undefined || store === undefined || frontProxy === undefined || serviceAccountKey === undefined)
    return undefined;
  const more: Record<string, string> = {};
  for (const [field, name] of Object.entries(ROTATION_FILES)) {
    const text = await read(name);
    if (text !== undefined) more[field] = text;
  }
  return { cluster, store, frontProxy, serviceAccountKey, ...more };
}

/** The cluster authority's key goes last: it is what says that the set is whole. */
export async function writeControlKeys(files: BoardFiles, keys: ControlKeys): Promise<void> {
  for (const [field, name] of Object.entries(ROTATION_FILES)) {
    const [path, text] = [join(files.pki, name), keys[field as keyof typeof ROTATION_FILES]];
    await (text === undefined ? rm(path, { force: true }) : writeFileAtomic(path, text));
  }
  await writeFileAtomic(join(files.pki, 'sa.key'), keys.serviceAccountKey);
  await writeFileAtomic(join(files.pki, 'sa.pub'), publicKeyOf(keys.serviceAccountKey), 0o644);
  for (const name of NAMES.toReversed()) {
    await writeFileAtomic(join(files.pki, `${CERTIFICATES[name]}.crt`), keys[name].certPem, 0o644);
    await writeFileAtomic(join(files.pki, `${CERTIFICATES[name]}.key`), keys[name].keyPem);
  }
}

/** Tokens without an end, by the role of the boards that may use them. */
export interface FirstTokens {
  readonly control: JoinToken;
  readonly worker: JoinToken;
}

/**
 * Makes the cluster's authorities and first tokens on the founder. Where there are authorities already it does nothing:
 * nothing is ever made twice.
 */
export async function initCluster(files: BoardFiles, nowMs: number): Promise<void> {
  if ((await readControlKeys(files)) !== undefined) return;
  const fresh = await createControlKeys(nowMs);
  const caHash = publicKeyHash(fresh.cluster.certPem);
  await writeFirstTokens(files, { control: createToken(caHash), worker: createToken(caHash) });
  await writeControlKeys(files, fresh);
}

/** Keeps the tokens where the playbook reads them. */
export async function writeFirstTokens(files: BoardFiles, { control, worker }: FirstTokens): Promise<void> {
  await writeFileAtomic(
    files.tokens,
    `${JSON.stringify({ control: formatToken(control), worker: formatToken(worker) })}\n`,
  );
}

/** Whether this board has made a cluster's tokens, and that cluster has not begun yet. */
export async function isFounding(files: BoardFiles): Promise<boolean> {
  return (await readFirstTokens(files)) !== undefined && (await readFileIfThere(files.tokensPublished)) === undefined;
}

/** The tokens that this board has to give; undefined on most boards. */
export async function readFirstTokens(files: BoardFiles): Promise<FirstTokens | undefined> {
  const text = await readFileIfThere(files.tokens);
  if (text === undefined) return undefined;
  const { control = '', worker = '' } = JSON.parse(text) as { control?: string; worker?: string };
  const tokens = { control: parseToken(control), worker: parseToken(worker) };
  if (tokens.control === undefined || tokens.worker === undefined) return undefined;
  return { control: tokens.control, worker: tokens.worker };
}
