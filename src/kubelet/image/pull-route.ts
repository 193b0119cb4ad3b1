import type { ImageSharing, ImageSharingOptions } from './sharing/image-sharing.ts';

export interface WantedImage {
  readonly name: string;
  /** The pull secrets that have credentials for it, as `namespace/name`. */
  readonly secrets: readonly string[];
  /** `pod`: the registry checks the name. The others are by digest and need no registry: `ahead` of a failover, or as a `fallback`. */
  readonly purpose: 'pod' | 'ahead' | 'fallback';
}

/** Has the runtime pull an image. @returns the reference to run it by */
export type Pull = (signal: AbortSignal) => Promise<string>;

/** Runs a pull, and decides where its layers come from. */
export type PullRoute = (wanted: WantedImage, pull: Pull, signal: AbortSignal) => Promise<string>;

export const fromRegistry: PullRoute = async (_wanted, pull, signal) => pull(signal);

/** As ansible/roles/containerd/templates/config.toml.j2 has them. */
export const HOSTS_FOLDERS = { own: '/run/bramble-registries', owners: '/etc/containerd/certs.d' };

/** Layers come from other boards where they can, and this board serves its own. The code is loaded at its first use. */
export function throughBoards(options: ImageSharingOptions): PullRoute {
  let opened: Promise<ImageSharing | undefined> | undefined;
  const sharing = async (): Promise<ImageSharing | undefined> =>
    (opened ??= import('./sharing/image-sharing.ts')
      .then(async (loaded) => loaded.ImageSharing.open(options))
      .catch((error: unknown) => {
        options.log.warn('cannot share images with other boards', { error });
        return (opened = undefined);
      }));
  options.link.handle(async (board, path, response) => {
    await ((await sharing())?.answer(board, path, response) ?? response.writeHead(503).end());
  });
  return async (wanted, pull, signal) => (await sharing())?.pull(wanted, pull, signal) ?? pull(signal);
}
