import { chown, readFile, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import { readControlKeys } from '../../bootstrap/authorities.ts';
import { LIFETIME_MS } from '../../bootstrap/board-certificates.ts';
import { type BoardFiles, boardFiles } from '../../bootstrap/board-files.ts';
import { dayOf } from '../../bootstrap/discovery.ts';
import type { ClientConfig } from '../../client/credentials.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { isInOwnNetwork } from '../../host/own-address.ts';
import { type Authority, belongsTogether, createSigningRequest, readCertificate, signRequest } from '../../pki/pki.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';
import type { BoardLink } from './board-link.ts';

const KNOCK_MS = 2_000;
const HOME_ADDRESS = /^(10|192\.168|172\.(1[6-9]|2\d|3[01]))(\.\d+)+$/;
/** A shorter certificate was meant to end. */
const RENEWABLE_MS = 300 * 86_400_000;

/** Whether the kubeconfig names a silent address of a home's network, and this machine is in another network now. */
export async function seemsMoved(config: ClientConfig): Promise<boolean> {
  const { hostname } = new URL(config.servers[0] ?? '');
  return HOME_ADDRESS.test(hostname) && !isInOwnNetwork(hostname) && !(await answersFromAfar(config));
}

/** Whether the kubeconfig's server takes connections, and is named by anything but a home's address in this machine's network. */
export async function answersFromAfar({ servers: [server = ''] }: ClientConfig): Promise<boolean> {
  const { hostname, port } = new URL(server);
  if (HOME_ADDRESS.test(hostname) && isInOwnNetwork(hostname)) return false;
  return (await probeTcp(hostname, Number(port || 443), KNOCK_MS)) === 'answers';
}

/** Writes another server into the kubeconfig, and leaves all else as it was typed. */
export async function replaceServer(config: ClientConfig, url: string): Promise<void> {
  await replaceText(config, [[config.servers[0] ?? '', url]]);
}

/** Whether the kubeconfig's certificate is one for a year, and in its last third or dead. */
export async function isCertificateDue(config: ClientConfig, nowMs: number): Promise<boolean> {
  const { cert } = await config.load();
  if (cert === undefined) return false;
  const { notBeforeMs, notAfterMs } = readCertificate(cert);
  return notAfterMs - notBeforeMs >= RENEWABLE_MS && nowMs > notAfterMs - (notAfterMs - notBeforeMs) / 3;
}

/**
 * Gives the kubeconfig a new certificate for its key and its user. A control board signs it; after its end only the keys that
 * `bramble flash` left beside the kubeconfig, or in the current folder, can. @returns the day on which it ends
 */
export async function renewCertificate(
  config: ClientConfig,
  openBoards: () => Promise<readonly BoardLink[]>,
  nowMs: number,
): Promise<string> {
  const { cert = '', key = '' } = await config.load();
  const { subject, notAfterMs } = readCertificate(cert);
  const request = await createSigningRequest(key, subject);
  const fresh =
    nowMs < notAfterMs ? await signOnBoard(await openBoards(), request) : await signHere(config, request, nowMs);
  await replacePem(config, cert, fresh);
  return dayOf(readCertificate(fresh).notAfterMs);
}

/** Has the kubeconfig trust these authorities, and gives it a certificate of the first. */
export async function trustAuthorities(config: ClientConfig, authority: Authority, nowMs: number): Promise<void> {
  const { ca = '', cert = '', key = '' } = await config.load();
  if (ca !== authority.certPem) await replacePem(config, ca, authority.certPem);
  if (belongsTogether(cert, key, authority.certPem)) return;
  const { subject, notBeforeMs, notAfterMs } = readCertificate(cert);
  const options = {
    authority,
    usages: ['client' as const],
    nowMs,
    lifetimeMs: Math.min(notAfterMs - notBeforeMs, LIFETIME_MS),
  };
  await replacePem(config, cert, await signRequest(await createSigningRequest(key, subject), options));
}

/** Where `bramble flash` may have left the cluster's keys: beside the kubeconfig, or in the current folder. */
export function cardKeyFolders({ files }: ClientConfig): readonly BoardFiles[] {
  return [...files.map(dirname), '.'].map((folder) => boardFiles(join(folder, 'bramble-keys')));
}

async function signOnBoard(boards: readonly BoardLink[], request: string): Promise<string> {
  let why = 'the cluster has no control board';
  for (const board of boards.filter(({ isControl }) => isControl)) {
    try {
      return await board.renew(request);
    } catch (error) {
      why = errorText(error);
    }
  }
  throw new Error(why);
}

async function signHere(config: ClientConfig, request: string, nowMs: number): Promise<string> {
  const { cert = '', key = '' } = await config.load();
  for (const files of cardKeyFolders(config)) {
    const authority = (await readControlKeys(files))?.cluster;
    if (authority !== undefined && belongsTogether(cert, key, authority.certPem))
      return signRequest(request, { authority, usages: ['client'], nowMs, lifetimeMs: LIFETIME_MS });
  }
  throw new Error(
    `its certificate ended on ${dayOf(readCertificate(cert).notAfterMs)}: run this in the folder with bramble-keys, ` +
      'or get another kubeconfig by `sudo bramble kubeconfig` on a control board',
  );
}

/** A kubeconfig has a PEM in base64, or names its file. */
async function replacePem(config: ClientConfig, from: string, to: string): Promise<void> {
  await replaceText(config, [
    [btoa(from), btoa(to)],
    [from, to],
  ]);
}

/** Replaces the first of these texts that one of the kubeconfig's files has. */
async function replaceText({ files }: ClientConfig, changes: readonly (readonly [string, string])[]): Promise<void> {
  for (const path of await Promise.all(files.map(async (file) => realpath(file)))) {
    const text = await readFile(path, 'utf8');
    const [from, to] = changes.find(([one]) => text.includes(one)) ?? [];
    if (from === undefined || to === undefined) continue;
    if (text.split(from).length > 2) throw new Error(`${path} has the same entry twice: change it by hand`);
    const { uid, gid, mode } = await stat(path);
    await writeFileAtomic(path, text.split(from).join(to), mode & 0o777);
    return chown(path, uid, gid);
  }
  throw new Error(`${files[0]} is written in a form that this command cannot change`);
}
