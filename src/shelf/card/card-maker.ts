import { access, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import { exec, execAny } from '../../host/exec.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { ociArchive } from '../../images/oci-archive.ts';
import { pauseImage } from '../../images/pause-image.ts';
import { PACKAGE_FOLDER } from '../../host/package-folder.ts';
import type { Progress } from '../progress.ts';
import { founderOf, loadShelfFile, type ShelfFile } from '../../settings/shelf-file.ts';
import { addSharedFiles, checkTools, makeImageOf, openCardImage } from './card-image.ts';
import {
  clusterServes,
  keysOfCard,
  openClusterKeys,
  rememberFounder,
  shelfKubeconfig,
  wasFounded,
} from './cluster-keys.ts';
import { checkImage, fetchImage, PINNED, type Suite, suiteOf } from './system-image.ts';
import { unpackImage } from './unpack-image.ts';

export interface CardFlags {
  /** Path of bramble.yaml. */
  readonly shelf: string;
  /** An image's path, or the name of one that we know. */
  readonly image: string;
  readonly suite?: string;
  /** Path of a recovery file: the cards found the cluster that it holds. */
  readonly restore?: string;
  readonly passwordFile?: string;
}

/** Makes one image that of one board after another. */
export interface CardMaker {
  readonly shelf: ShelfFile;
  /** Where the kubeconfig of the shelf is. */
  readonly kubeconfig: string;
  /** Makes the image that of this board. */
  make(name: string): Promise<void>;
  /** To be called once the board's card, or its image, is whole. */
  remember(name: string): Promise<void>;
}

const FETCH_MS = 30 * 60_000;

/**
 * Gathers all that the cards of a shelf hold in an image at `work`, which is the caller's to rename or remove; when it fails
 * nothing is left there. @throws Error that names the cause in one line
 */
export async function openCardMaker(flags: CardFlags, work: string, progress: Progress): Promise<CardMaker> {
  await checkTools();
  const shelf = await loadShelfFile(flags.shelf);
  if ((shelf.sshKeys ?? []).length === 0)
    throw new Error(
      `${flags.shelf} has no sshKeys: nobody could log in to the board. Yours is in ~/.ssh/id_ed25519.pub`,
    );
  const folder = dirname(resolve(flags.shelf));
  const release = resolve(folder, shelf.release ?? join(PACKAGE_FOLDER, 'dist/bramble-arm64.tar.gz'));
  await access(release).catch((error: unknown) => {
    throw new Error(`There is no ${release}: npm run release makes it`, { cause: error });
  });
  const architecture = release.endsWith('-x64.tar.gz') ? 'amd64' : 'arm64';
  const suite = suiteOf(flags.suite ?? flags.image);
  const source = await findImage(flags.image, dirname(release), progress);
  const packages = join(dirname(release), `packages-${suite}-${architecture}`);
  await ensurePackages(packages, [suite, architecture], progress);
  const [keysFolder, kubeconfig] = [join(folder, 'bramble-keys'), join(folder, 'kubeconfig')];
  const keys = await openClusterKeys(keysFolder, Date.now());
  await writeFileAtomic(kubeconfig, await shelfKubeconfig(keys, shelf, Date.now()));
  // Disks take root to be written: what is made under sudo is the user's nevertheless.
  const { SUDO_UID: user, SUDO_GID: group } = process.env;
  if (user !== undefined) await exec(['chown', '-R', `${user}:${group}`, keysFolder, kubeconfig]);
  const card = await progress.stage('preparing the image', async () => {
    try {
      await unpackImage(source, work);
      const opened = await openCardImage(work);
      const scripts = ['setup-board.sh', 'root-quotas.sh'].map((name) => join(PACKAGE_FOLDER, 'src/shelf/card', name));
      await addSharedFiles(opened, { release, packages, scripts, images: ociArchive([pauseImage(architecture)]) });
      return opened;
    } catch (error) {
      await rm(work, { force: true });
      const isFull = error instanceof Error && 'code' in error && error.code === 'ENOSPC';
      const why = isFull ? `${dirname(work)} has no room for it` : errorText(error);
      throw new Error(`${source} cannot be used: ${why}`, { cause: error });
    }
  });
  const founder = founderOf(shelf);
  return {
    shelf,
    kubeconfig,
    async make(name) {
      const board = shelf.boards[name];
      if (board === undefined)
        throw new Error(`${flags.shelf} has no board ${name}; it has ${Object.keys(shelf.boards).join(', ')}`);
      let isFounder = name === founder;
      if (isFounder && (await wasFounded(keys))) {
        isFounder = !(await clusterServes(keys, shelf));
        progress.say(
          isFounder
            ? `${name} will found the cluster anew: no control board answers. If they are only off, switch them on and do this again`
            : `${name} will join the cluster, which is there already`,
        );
      }
      await makeImageOf(
        card,
        { shelf, name, keys: await keysOfCard(keys, { role: board.role, isFounder }) },
        Date.now(),
      );
    },
    async remember(name) {
      if (name === founder) await rememberFounder(keys, name);
    },
  };
}

async function findImage(image: string, folder: string, progress: Progress): Promise<string> {
  if (image !== 'trixie' && image !== 'bookworm') {
    await checkImage(image);
    return image;
  }
  return progress.stage('fetching Raspberry Pi OS', async (note) =>
    fetchImage(PINNED[image], folder, (share) => note(`${Math.floor(share * 100)} %`)),
  );
}

/** Debian's packages for boards, fetched once. */
async function ensurePackages(
  folder: string,
  [suite, architecture]: readonly [Suite, string],
  progress: Progress,
): Promise<void> {
  if ((await execAny(['test', '-e', join(folder, 'Packages')])).code === 0) return;
  const script = join(PACKAGE_FOLDER, 'src/shelf/card/packages.sh');
  await progress.stage('fetching Debian packages', async () =>
    exec(['sh', script, folder, suite, architecture], { timeoutMs: FETCH_MS }),
  );
}
