import { classOfClaim, claimNamesOf } from '../../api/persistent-volume.ts';
import { unschedulable, type Plugin } from '../framework.ts';
import type { PluginFactory } from '../plugin-handle.ts';
import type { PodInfo } from '../pod-info.ts';
import type { VolumeView } from '../volume-view.ts';

/** The pod's volumes of CSI drivers: a driver by each volume's name. */
function driversOf(view: VolumeView, { pod, namespace }: PodInfo): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const name of claimNamesOf(pod).values()) {
    const claim = view.claims.get(namespace, name);
    if (claim === undefined) continue;
    const csi = view.volumes.get('', claim.spec?.volumeName ?? '')?.spec?.csi;
    if (csi !== undefined) found.set(`${csi.driver}/${csi.volumeHandle}`, csi.driver);
    else if (!claim.spec?.volumeName) {
      // One that is still to be made will be the provisioner's.
      const provisioner = view.classes.get('', classOfClaim(claim))?.provisioner;
      if (provisioner !== undefined) found.set(`${namespace}/${name}`, provisioner);
    }
  }
  return found;
}

/** Keeps to how many volumes a CSI driver can attach to a node, and to nodes that have a driver which asks for that. */
export const createNodeVolumeLimits: PluginFactory = (_args, { volumes: view }): Plugin => ({
  name: 'NodeVolumeLimits',
  followsStorage: true,
  preFilter: ({ pod }) => (claimNamesOf(pod.pod).size === 0 ? 'skip' : undefined),
  filter({ pod }, node) {
    const installed = view.csiNodes.get('', node.name)?.spec.drivers ?? [];
    for (const driver of driversOf(view, pod).values())
      if (
        view.csiDrivers.get('', driver)?.spec.preventPodSchedulingIfMissing === true &&
        !installed.some(({ name }) => name === driver)
      )
        return unschedulable(`${driver} CSI driver is not installed on the node`);
    const limits = new Map(
      installed.flatMap(({ name, allocatable }): [string, number][] =>
        allocatable?.count === undefined ? [] : [[name, allocatable.count]],
      ),
    );
    if (limits.size === 0) return undefined;
    const here = new Map(node.pods.values().flatMap((other) => driversOf(view, other)));
    const all = new Map([...here, ...driversOf(view, pod)]);
    for (const [driver, limit] of limits) {
      const count = (volumes: ReadonlyMap<string, string>): number =>
        volumes.values().reduce((sum, one) => sum + Number(one === driver), 0);
      if (count(all) > limit && count(all) > count(here)) return unschedulable('node(s) exceed max volume count');
    }
    return undefined;
  },
  mayHelp(_pod, event) {
    if (event.resource === 'AssignedPod') return event.change === 'deleted';
    return event.resource !== 'Storage' || event.kind !== 'StorageClass';
  },
});
