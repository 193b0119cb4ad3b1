import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import type { Images } from '../../host/cri/cri.ts';
import type { Pull, PullRoute } from './pull-route.ts';

const LOST = /blob (sha256:[0-9a-f]{64}) expected at /;
/** Each try finds one blob. The pull's back-off leads to the rest. */
const TRIES_MAX = 8;

/**
 * Repairs pulls after a power cut. containerd flushes its record of a blob but not the blob's folder, and never fetches a blob
 * again that it has a record of. So the record of a lost blob is removed, and the pull repeated.
 */
export function mendingLostBlobs(route: PullRoute, images: Images, socket: string): PullRoute {
  const mending = async (pull: Pull, signal: AbortSignal): Promise<string> => {
    for (let tries = 1; ; tries += 1) {
      try {
        return await pull(signal);
      } catch (error) {
        const digest = LOST.exec(errorText(error))?.[1];
        if (digest === undefined || tries === TRIES_MAX) throw error;
        const { blobFolder, removeBlobs } = await import('./sharing/content-store.ts');
        // A registry can put any text into the error.
        if (existsSync(join(await blobFolder(images, signal), digest.replace(':', '/')))) throw error;
        await removeBlobs([digest], socket, signal);
      }
    }
  };
  return async (wanted, pull, signal) => route(wanted, async (stop) => mending(pull, stop), signal);
}
