import { connect } from 'node:net';
import { basename, join, resolve } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import { MIRROR_PROVISIONER, MIRROR_RUN_DIR } from '../../api/mirror-record.ts';
import { StatusError } from '../../api/status.ts';
import { bindMount, unmountBelow } from '../../host/mount.ts';
import { callByLine } from '../../wire/line-call.ts';
import { mountOnce, unmountVolume } from './mounted-directory.ts';
import { volumeDirectory } from './volume-directory.ts';
import { giveVolumeToGroup } from './volume-ownership.ts';
import type { PersistentPlugin, VolumeHost } from './volume-plugin.ts';

const MIRRORED = 'bramble/mirrored';
/** Formatting a large volume on a card, or replaying its journal. */
const ANSWER_MS = 10 * 60_000;
/** The agent starts the part with a board's first copy, and the part has yet to hear of it. */
const STARTING = { tries: 40, pauseMs: 250, text: /ENOENT|ECONNREFUSED|serves no copy/ } as const;

/** A volume of the class `mirrored`: the board's part `mirror` opens and mounts it, and the pod gets a bind mount. */
export function mirroredVolumePlugin(host: VolumeHost): PersistentPlugin {
  const ask = async (request: object, signal: AbortSignal): Promise<unknown> => {
    const socket = connect(join(MIRROR_RUN_DIR, 'socket'));
    const limit = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
    return callByLine(socket, request, limit).finally(() => socket.destroy());
  };
  const mount = async (request: object, signal: AbortSignal): Promise<string> => {
    for (let tries = 1; ; tries += 1) {
      try {
        return String(await ask({ op: 'mount', ...request }, signal));
      } catch (error) {
        if (tries === STARTING.tries || !STARTING.text.test(errorText(error)))
          throw new StatusError('ServiceUnavailable', `the mirrored volume is not ready: ${errorText(error)}`);
      }
      await host.clock.sleepMs(STARTING.pauseMs, signal);
    }
  };
  return {
    name: MIRRORED,
    supportsVolume: ({ csi }) => csi?.driver === MIRROR_PROVISIONER,
    async setupVolume(pod, { volume, isReadOnly }, signal) {
      const { namespace, name, uid } = pod.metadata ?? {};
      const volumeName = volume.metadata?.name ?? '';
      const path = volumeDirectory(host.rootDir, pod, MIRRORED, volumeName);
      await mountOnce(path, async () => {
        const folder = await mount({ volume: volumeName, namespace, name, uid }, signal);
        if (!isReadOnly) await giveVolumeToGroup(folder, pod);
        await bindMount(folder, path);
      });
      return path;
    },
    async teardown(path, signal) {
      await unmountBelow(path);
      // `pods/<uid>/volumes/<plugin>/<volume>`. The folder goes last: while it is there, this is called again.
      const request = { op: 'unmount', volume: basename(path), uid: basename(resolve(path, '../../..')) };
      await ask(request, signal).catch((error: unknown) => {
        if (!STARTING.text.test(errorText(error))) throw error; // else the part has nothing open
      });
      await unmountVolume(path);
    },
  };
}
