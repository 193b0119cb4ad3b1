import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import { MIRROR_PROVISIONER, MIRROR_RUN_DIR } from '../../api/mirror-record.ts';
import { StatusError } from '../../api/status.ts';
import { askMirrorPart, callMirrorPart, handoverFile, isPartAbsent } from '../../host/mirror-part.ts';
import { bindMount, unmountBelow } from '../../host/mount.ts';
import { mountOnce, unmountVolume } from './mounted-directory.ts';
import { volumeDirectory } from './volume-directory.ts';
import { giveVolumeToGroup } from './volume-ownership.ts';
import type { PersistentPlugin, VolumeHost } from './volume-plugin.ts';

const MIRRORED = 'bramble/mirrored';

/** A volume of the class `mirrored`: the board's part `mirror` opens and mounts it, and the pod gets a bind mount. */
export function mirroredVolumePlugin(host: VolumeHost): PersistentPlugin {
  const mount = async (request: object, signal: AbortSignal): Promise<string> => {
    const { result, socket } = await callMirrorPart(host, { op: 'mount', ...request }, signal).catch(
      (error: unknown) => {
        throw new StatusError('ServiceUnavailable', `the mirrored volume is not ready: ${errorText(error)}`);
      },
    );
    socket.destroy();
    return String(result);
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
        // Once, as for the class `local`: PostgreSQL refuses files that the group may write, and a takeover must be quick.
        if (!isReadOnly) await giveVolumeToGroup(folder, pod, 'OnRootMismatch');
        await bindMount(folder, path);
      });
      return path;
    },
    async teardown(path, signal) {
      await unmountBelow(path);
      // `pods/<uid>/volumes/<plugin>/<volume>`. The folder goes last: while it is there, this is called again.
      const request = { op: 'unmount', volume: basename(path), uid: basename(resolve(path, '../../..')) };
      const answer = await askMirrorPart(host, request, signal).catch((error: unknown) => {
        // A part that is restarting must still hear of it.
        if (!isPartAbsent(error) || existsSync(handoverFile(MIRROR_RUN_DIR, request.volume))) throw error;
      });
      answer?.socket.destroy();
      await unmountVolume(path);
    },
  };
}
