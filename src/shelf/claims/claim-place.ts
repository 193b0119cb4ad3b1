import { isConditionTrue } from '../../api/condition.ts';
import { copyStateOf } from '../../api/copy-reports.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import { isUsableOn, type MirrorRecord, recordOf } from '../../api/mirror-record.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';

/** Where a claim's data is; each part is undefined when the cluster does not have it. */
export interface ClaimPlace {
  readonly volume: PersistentVolume | undefined;
  /** The name of the board. */
  readonly home: string | undefined;
  readonly node: Node | undefined;
  readonly isUp: boolean;
  /** For a mirrored claim, which has no home: its record, and the running boards on which a pod could have it. */
  readonly mirror: { readonly record: MirrorRecord; readonly usable: readonly string[] } | undefined;
  /** How its backups stand. */
  readonly backup: ReturnType<typeof copyStateOf>;
}

/** The claim's volume, and the board that has it. */
export function placeOf(
  claim: PersistentVolumeClaim,
  { volumes, nodes }: { readonly volumes: readonly PersistentVolume[]; readonly nodes: readonly Node[] },
): ClaimPlace {
  const volume = volumes.find(({ metadata }) => metadata?.name === claim.spec?.volumeName);
  const home = volume === undefined ? undefined : homeOf(volume);
  const node = nodes.find(({ metadata }) => metadata?.name === home);
  const isUp = node !== undefined && isConditionTrue(node, 'Ready');
  const record = volume && recordOf(volume);
  const usable = nodes.flatMap((one) => {
    const board = one.metadata?.name ?? '';
    const isThere = volume !== undefined && isUsableOn(volume, board) && isConditionTrue(one, 'Ready');
    return isThere ? [board] : [];
  });
  return {
    volume,
    home,
    node,
    isUp,
    mirror: record && { record, usable },
    backup: copyStateOf(claim.metadata ?? {}, volume, node),
  };
}
