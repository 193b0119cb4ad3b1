import { conditionOf } from '../../api/condition.ts';
import { copyTimeOf } from '../../api/copy-reports.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import type { Node, PersistentVolume } from '../../api/objects.ts';
import { copiesOf } from '../../api/volume-copies.ts';

/** A pod's claim with its volume. */
interface Claimed {
  readonly claim: string;
  readonly volume: PersistentVolume;
}

/** Where the data is that a pod waits for, in words for its Event; undefined when every board with some is there. */
export function whereabouts(
  namespace: string,
  claims: readonly Claimed[],
  nodeOf: (hostname: string) => Node | undefined,
): string | undefined {
  for (const { claim, volume } of claims) {
    const home = homeOf(volume);
    if (home === undefined) continue;
    const node = nodeOf(home);
    const ready = node === undefined ? undefined : conditionOf(node, 'Ready');
    if (ready?.status === 'True') continue;
    const state =
      node === undefined
        ? 'which the cluster does not have any more'
        : `silent since ${ready?.lastTransitionTime ?? 'it was made'}`;
    const copied = copyTimeOf(node, copiesOf(namespace, claim));
    const instead =
      copied === undefined
        ? `to begin with an empty volume instead: bramble claim free ${claim}`
        : `to begin with its copy of ${copied} instead: bramble claim free ${claim} --from-copy`;
    return (
      `the data of claim "${claim}" is on ${home}, ${state}. The pod starts when that board is back; ` +
      `${instead} --namespace ${namespace}`
    );
  }
  return undefined;
}
