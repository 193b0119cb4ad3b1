import { isConditionTrue } from '../api/condition.ts';
import { internalAddressOf, isControlBoard } from '../api/control-boards.ts';
import { errorText } from '../api/error-text.ts';
import { NODE_DISK, parseVolumeDisk } from '../api/local-volume.ts';
import type { Node, Secret } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { isReason } from '../api/status.ts';
import { COPIES_SECRET } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { nodes, secrets } from '../client/resources.ts';
import { type Mount, readMounts } from '../host/mount.ts';
import { mountOf, mustAnswer } from '../host/remote-mount.ts';
import { askBoard, boardUrl, type ClientIdentity, readClientTls, resticFlags } from './board-request.ts';
import { withoutPassword } from './restic-output.ts';
import { CopyError, type Repository } from './restic.ts';

/** A control board's way to all copies, wherever they are. Workers have none: they ask a control board (copy-gateway.ts). */
export interface CopyTargetOptions {
  /** An administrator's client. */
  readonly client: ApiClient;
  /** An administrator's certificate. */
  readonly identity: ClientIdentity;
  /** For a file with certificate and key, as restic wants them. */
  readonly runDir: string;
}

/** A repository with the owner's password. */
export interface Target extends Repository {
  readonly place: string;
  /** Whether it lies on a board's disk. */
  readonly isOnShelf: boolean;
}

/** The Secret `bramble-copies`. */
export interface CopySettings {
  readonly repository: string;
  readonly password: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** The value of `repository` that has boards keep each other's copies. */
const BOARDS = 'boards';
/** Settings of kinds of places that restic reads from its environment; no other variable gets there. */
const SETTING = /^(AWS|AZURE|B2|GOOGLE|OS|RESTIC_REST|ST)_[A-Z0-9_]+$/;

/**
 * The repository that gets the next copy. Among boards: the one that has earlier copies, else the one with the largest disk.
 *
 * @param source the board whose data is copied, which cannot keep the copy
 * @throws CopyError when there is no such place now
 */
export async function targetToWrite(
  options: CopyTargetOptions,
  { copies, source, isOfStore }: { readonly copies: string; readonly source: string; readonly isOfStore?: boolean },
  signal: AbortSignal,
): Promise<Target> {
  const settings = await readCopySettings(options.client, signal);
  if (settings.repository !== BOARDS) return awayFromShelf(settings, copies);
  const others = othersOf((await options.client.list(nodes, { signal })).items, source);
  // Root on a board can delete what its disk holds, so the store's copy stays off workers where it can.
  const boards = isOfStore === true && others.some(isControlBoard) ? others.filter(isControlBoard) : others;
  const { found, failures } = await lookOnBoards(options, { settings, copies, boards }, signal);
  const chosen = found.find(({ isThere }) => isThere) ?? found[0];
  if (chosen === undefined) throw new CopyError(failures[0] ?? 'no other board is there that could take copies');
  return chosen.target;
}

/**
 * The repositories that may have copies of this name; one away from the shelf may turn out not to exist.
 * @throws CopyError when a board that is up does not say: it may have the newest copy
 */
export async function targetsToRead(
  options: CopyTargetOptions,
  copies: string,
  signal: AbortSignal,
): Promise<Target[]> {
  const settings = await readCopySettings(options.client, signal);
  if (settings.repository !== BOARDS) return [await awayFromShelf(settings, copies)];
  const boards = (await options.client.list(nodes, { signal })).items.filter(
    (node) => isConditionTrue(node, 'Ready') && annotationOf(node, NODE_DISK) !== undefined,
  );
  const { found, failures } = await lookOnBoards(options, { settings, copies, boards }, signal);
  if (failures.length > 0) throw new CopyError(failures.join('; '));
  return found.filter(({ isThere }) => isThere).map(({ target }) => target);
}

/** Reads the Secret. @throws CopyError when it is missing or has no password */
export async function readCopySettings(client: ApiClient, signal: AbortSignal): Promise<CopySettings> {
  const { namespace, name } = COPIES_SECRET;
  const secret = await client.get(secrets, namespace, name, { signal }).catch((error: unknown): Secret => {
    if (!isReason(error, 'NotFound')) throw error;
    throw new CopyError(`there is no Secret ${namespace}/${name} that says where copies go`, { cause: error });
  });
  const texts = Object.entries(secret.data ?? {}).map(
    ([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8').trim()] as const,
  );
  const { repository = BOARDS, password = '' } = Object.fromEntries(texts);
  if (password === '') throw new CopyError(`the Secret ${namespace}/${name} has no password`);
  return { repository, password, environment: Object.fromEntries(texts.filter(([key]) => SETTING.test(key))) };
}

async function awayFromShelf({ repository, password, environment }: CopySettings, copies: string): Promise<Target> {
  if (repository.startsWith('/')) {
    const why = missingMount(await readMounts(), repository);
    if (why !== undefined) throw new CopyError(why);
    // This is done first, not while the database has stopped for the copy.
    await mustAnswer(repository);
  } else if (!/^[a-z0-9]+:/.test(repository)) {
    throw new CopyError(`repository "${repository}" is not ${BOARDS}, a folder such as /mnt/nas, or a URL of restic`);
  }
  const url = `${repository.replace(/\/+$/, '')}/${copies}`;
  return { url, password, environment, flags: [], place: withoutPassword(url), isOnShelf: false };
}

/** A folder of a NAS that is not mounted would fill the board's own card. */
export function missingMount(mounts: readonly Mount[], folder: string): string | undefined {
  return (mountOf(mounts, folder)?.path ?? '/') !== '/'
    ? undefined
    : `nothing is mounted at ${folder}: copies would fill this board's own disk`;
}

/** Asks each board whether it has the repository. `found` keeps the order of `boards`. */
async function lookOnBoards(
  { identity, runDir }: CopyTargetOptions,
  { settings, copies, boards }: { settings: CopySettings; copies: string; boards: readonly Node[] },
  signal: AbortSignal,
): Promise<{ found: { target: Target; isThere: boolean }[]; failures: string[] }> {
  const tls = await readClientTls(identity);
  const flags = await resticFlags(identity, `${runDir}/copies-admin.pem`);
  const failures: string[] = [];
  const looks = boards.map(async (node) => {
    const place = `board ${node.metadata?.name}`;
    const url = `${boardUrl(internalAddressOf(node) ?? '')}/${copies}`;
    try {
      const { status } = await askBoard(`${url}/config`, { tls, method: 'HEAD' }, signal);
      if (status !== 200 && status !== 404) throw new Error(`status ${status}`);
      const target = {
        url: `rest:${url}`,
        password: settings.password,
        environment: {},
        flags,
        place,
        isOnShelf: true,
      };
      return [{ target, isThere: status === 200 }];
    } catch (error) {
      failures.push(`${place} does not serve its copies: ${errorText(error)}`);
      return [];
    }
  });
  return { found: (await Promise.all(looks)).flat(), failures };
}

/** The other boards that are up and have room, the one with the largest disk first. */
export function othersOf(all: readonly Node[], nodeName: string): readonly Node[] {
  const bytesOf = (node: Node): number => parseVolumeDisk(annotationOf(node, NODE_DISK))?.bytes ?? 0;
  return all
    .filter((node) => node.metadata?.name !== nodeName && isConditionTrue(node, 'Ready') && bytesOf(node) > 0)
    .toSorted((a, b) => bytesOf(b) - bytesOf(a));
}
