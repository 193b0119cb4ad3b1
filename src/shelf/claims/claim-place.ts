import { isConditionTrue } from '../../api/condition.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';

/** Where a claim's data is; each part is undefined when the cluster does not have it. */
export interface ClaimPlace {
  readonly volume: PersistentVolume | undefined;
  /** The name of the board. */
  readonly home: string | undefined;
  readonly node: Node | undefined;
  readonly isUp: boolean;
}

/** The claim's volume, and the board that has it. */
export function placeOf(
  claim: PersistentVolumeClaim,
  { volumes, nodes }: { readonly volumes: readonly PersistentVolume[]; readonly nodes: readonly Node[] },
): ClaimPlace {
  const volume = volumes.find(({ metadata }) => metadata?.name === claim.spec?.volumeName);
  const home = volume === undefined ? undefined : homeOf(volume);
  const node = nodes.find(({ metadata }) => metadata?.name === home);
  return { volume, home, node, isUp: node !== undefined && isConditionTrue(node, 'Ready') };
}
