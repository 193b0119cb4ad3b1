import type { CSINode, Node } from '../../../api/objects.ts';
import type { CsiNodeInfo } from '../../../host/csi/csi-node.ts';

/** Annotation of a Node: what each driver calls it, as JSON. */
const NODE_ID = 'csi.volume.kubernetes.io/nodeid';

/** A Node's CSINode without drivers: it goes with the Node. */
export function newCsiNode({ metadata }: Node): CSINode {
  const { name = '', uid = '' } = metadata ?? {};
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSINode',
    metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] },
    spec: { drivers: [] },
  };
}

/** The CSINode with, or without, a driver (nodeinfomanager.go). */
export function withDriver(csiNode: CSINode, name: string, info: CsiNodeInfo | undefined): CSINode {
  const others = csiNode.spec.drivers.filter((driver) => driver.name !== name);
  if (info === undefined) return { ...csiNode, spec: { drivers: others } };
  const driver = {
    name,
    nodeID: info.nodeId,
    topologyKeys: Object.keys(info.topology).toSorted(),
    ...(info.volumesMax > 0 ? { allocatable: { count: info.volumesMax } } : {}),
  };
  return { ...csiNode, spec: { drivers: [...others, driver] } };
}

/** The CSINode with this limit of a driver's volumes; 0 is none. The same object if it says so already. */
export function withLimit(csiNode: CSINode, name: string, count: number): CSINode {
  const found = csiNode.spec.drivers.find((driver) => driver.name === name);
  if (found === undefined || (found.allocatable?.count ?? 0) === count) return csiNode;
  const { allocatable: _, ...rest } = found;
  const changed = count > 0 ? { ...rest, allocatable: { count } } : rest;
  return { ...csiNode, spec: { drivers: csiNode.spec.drivers.map((driver) => (driver === found ? changed : driver)) } };
}

/**
 * What a driver changes of the Node: where it is in the driver's eyes, and what the driver calls it.
 * @throws Error when another driver has put it elsewhere
 */
export function nodePatch({ metadata }: Node, name: string, { nodeId, topology }: CsiNodeInfo): object {
  for (const [key, value] of Object.entries(topology)) {
    const there = metadata?.labels?.[key];
    if (there !== undefined && there !== value)
      throw new Error(
        `detected topology value collision: driver reported "${key}":"${value}" but existing label is "${key}":"${there}"`,
      );
  }
  const ids = { ...readIds(metadata?.annotations?.[NODE_ID]), [name]: nodeId };
  return { metadata: { labels: topology, annotations: { [NODE_ID]: JSON.stringify(ids) } } };
}

function readIds(text: string | undefined): object {
  try {
    const value: unknown = JSON.parse(text ?? '{}');
    return typeof value === 'object' && value !== null ? value : {};
  } catch {
    return {};
  }
}
