import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorText } from '../../../api/error-text.ts';
import { fullImageName, splitImageName } from '../../../api/image-name.ts';
import type { Node } from '../../../api/objects.ts';
import { standbyBoardsOf } from '../../../api/standby-images.ts';
import type { ApiClient } from '../../../client/api-client.ts';
import { AccessReviewer } from '../../../client/delegated/access-reviewer.ts';
import type { Images } from '../../../host/cri/cri.ts';
import type { Clock } from '../../../process/clock.ts';
import type { Log } from '../../../process/log.ts';
import { Turns } from '../../../process/turns.ts';
import type { BoardLink } from '../../../wire/board-link.ts';
import type { Pull, WantedImage } from '../pull-route.ts';
import { blobFolder, dropDownloads } from './content-store.ts';
import { type HostsFolders, PullMirror, withdrawMirror } from './pull-mirror.ts';
import { PullTurns, TURN_HEADER, TURN_PATH } from './pull-turns.ts';
import { type Entitlements, serveBlob } from './serve-blob.ts';
import { SharedImages } from './shared-images.ts';

export interface ImageSharingOptions {
  readonly link: BoardLink;
  readonly images: Images;
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly node: () => Node | undefined;
  /** Lists the images that this board has pulled. */
  readonly file: string;
  readonly hostsFolders: HostsFolders;
  readonly clock: Clock;
  readonly log: Log;
}

const BLOB_PATH = '/images/blobs/';
/** Less than another board waits for the answer. */
const REVIEW_MS = 3_000;

/** Fetches layers from other boards before the registry is asked, and serves this board's to them. */
export class ImageSharing {
  readonly #options: ImageSharingOptions;
  readonly #shared: SharedImages;
  readonly #turns: PullTurns;
  readonly #entitlements: Entitlements;
  /** containerd has one configuration for all pulls. */
  readonly #oneAtATime = new Turns();
  #ahead: AbortController | undefined;

  private constructor(options: ImageSharingOptions, shared: SharedImages) {
    const { link, nodeName, client, node, clock } = options;
    this.#options = options;
    this.#shared = shared;
    this.#turns = new PullTurns(link, nodeName, clock);
    const reviewer = new AccessReviewer(client, () => clock.monotonicMs());
    this.#entitlements = {
      standsBy: (board, reference) => standbyBoardsOf(node()).get(reference)?.includes(board) === true,
      mayRead: async (board, secret) => {
        const [namespace = '', name = ''] = secret.split('/');
        const caller = { username: `system:node:${board}`, uid: '', groups: ['system:nodes'], extra: {} };
        const resourceAttributes = { verb: 'get', version: 'v1', resource: 'secrets', namespace, name };
        return reviewer.isAllowed(caller, { resourceAttributes }, AbortSignal.timeout(REVIEW_MS));
      },
    };
  }

  static async open(options: ImageSharingOptions): Promise<ImageSharing> {
    await withdrawMirror(options.hostsFolders);
    const folder = await blobFolder(options.images, AbortSignal.timeout(30_000));
    return new ImageSharing(options, await SharedImages.open(options.file, folder));
  }

  /** A PullRoute. A pod's pull ends a pull ahead that is under way. */
  async pull(wanted: WantedImage, pull: Pull, given: AbortSignal): Promise<string> {
    this.#ahead?.abort(new Error("a pod's image goes first"));
    this.#ahead = wanted.purpose === 'ahead' ? new AbortController() : undefined;
    const signal = this.#ahead === undefined ? given : AbortSignal.any([given, this.#ahead.signal]);
    const end = await this.#oneAtATime.take('', signal);
    const inTurn = async (boards: readonly string[]): Promise<string> => this.#pullFrom(boards, wanted, pull, signal);
    return this.#turns.run(fullImageName(wanted.name), inTurn, signal).finally(end);
  }

  /** A BoardHandler. */
  async answer(board: string, path: string, response: ServerResponse): Promise<void> {
    if (path.startsWith(TURN_PATH)) {
      const state = this.#turns.stateOf(decodeURIComponent(path.slice(TURN_PATH.length)));
      return void response.writeHead(204, { [TURN_HEADER]: state }).end();
    }
    const holders = path.startsWith(BLOB_PATH) ? await this.#shared.holdersOf(path.slice(BLOB_PATH.length)) : [];
    await serveBlob(board, holders, this.#entitlements, response);
  }

  async #pullFrom(boards: readonly string[], wanted: WantedImage, pull: Pull, signal: AbortSignal): Promise<string> {
    const { images, hostsFolders: folders, log } = this.#options;
    const { name, secrets, purpose } = wanted;
    const { registry, repository } = splitImageName(name);
    const left = new Set(boards);
    const fetch = async (digest: string, stop: AbortSignal) => this.#fetch(left, digest, stop);
    const mirror = new PullMirror({ registry, folders, resolves: purpose !== 'pod', fetch });
    const first = boards.length === 0 ? pull(signal) : mirror.during(async () => pull(signal));
    const ref = await first.catch(async (error: unknown) => {
      // containerd reports the first host's error, which hides the registry's. And a board's copy may be damaged.
      if (!mirror.wasAsked || signal.aborted) throw error;
      log.info('a pull through other boards failed: asking the registry alone', { image: name, error });
      if (errorText(error).includes('failed commit')) await dropDownloads(await blobFolder(images, signal));
      return pull(signal);
    });
    try {
      const all = (await images.status(ref, signal))?.repoDigests ?? [];
      const own = all.filter((reference) => reference.startsWith(`${registry}/${repository}@`));
      await this.#shared.add(own, mirror.access ?? { secrets, isPublic: secrets.length === 0 });
    } catch (error) {
      log.warn('other boards cannot fetch this image from here', { image: name, error });
    }
    return ref;
  }

  /** Takes a board that fails out of `boards`. */
  async #fetch(boards: Set<string>, digest: string, signal: AbortSignal): Promise<IncomingMessage | undefined> {
    for (const board of boards) {
      const response = await this.#options.link.get(board, BLOB_PATH + digest, signal).catch(() => undefined);
      signal.throwIfAborted();
      if (response?.statusCode === 200) return response.once('error', () => signal.aborted || boards.delete(board));
      if (response === undefined) boards.delete(board);
      response?.resume();
    }
    return undefined;
  }
}
