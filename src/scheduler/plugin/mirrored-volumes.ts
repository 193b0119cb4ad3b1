import { recordOf } from '../../api/mirror-record.ts';
import { isDeleting } from '../../api/object-facts.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { type Plugin, StateKey, unresolvable } from '../framework.ts';
import type { PluginFactory } from '../plugin-handle.ts';
import type { PodInfo } from '../pod-info.ts';

const BOARDS = new StateKey<readonly string[]>('MirroredVolumes');

/**
 * Keeps a pod to the board on which its mirrored volume is open, or is about to be for another pod: it has one writer.
 * That the board has a fresh copy is part of VolumeBinding, by fitsNode().
 */
export const createMirroredVolumes: PluginFactory = (_args, { volumes: view }): Plugin => ({
  name: 'MirroredVolumes',
  followsStorage: true,
  preFilter({ pod, state, snapshot }) {
    const boards = [...claimNamesOf(pod.pod).values()].flatMap((claim) => {
      const volume = view.volumes.get('', view.claims.get(pod.namespace, claim)?.spec?.volumeName ?? '');
      const record = volume === undefined ? undefined : recordOf(volume);
      if (record === undefined) return [];
      const shares = (other: PodInfo): boolean =>
        other.namespace === pod.namespace &&
        !isDeleting(other.pod) &&
        [...claimNamesOf(other.pod).values()].includes(claim);
      return record.writer?.board ?? snapshot.nodes.find((node) => node.pods.values().some(shares))?.name ?? [];
    });
    if (boards.length === 0) return 'skip';
    state.write(BOARDS, boards);
    return undefined;
  },
  filter({ state }, { name }) {
    return (state.read(BOARDS) ?? []).every((board) => board === name)
      ? undefined
      : unresolvable('node(s) could not use a mirrored volume that is open on another node');
  },
  mayHelp(pod, event) {
    if (event.resource === 'AssignedPod') return event.now.metadata?.namespace === pod.namespace;
    return event.resource === 'Storage' && event.kind === 'PersistentVolume';
  },
});
