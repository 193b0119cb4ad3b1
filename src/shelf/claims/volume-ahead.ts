import { randomUUID } from 'node:crypto';
import { NODE_DISK, parseVolumeDisk } from '../../api/local-volume.ts';
import type { Node, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, classOfClaim } from '../../api/persistent-volume.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { persistentVolumes, storageClasses } from '../../client/resources.ts';
import { localVolume } from '../../api/local-volume-plan.ts';

/**
 * Makes the volume of a claim that is yet to come, on the board given: whoever makes the claim, we or a StatefulSet, gets this
 * one and no empty one.
 *
 * @param annotations what the volume begins with
 * @returns the volume's name
 */
export async function makeVolumeAhead(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  node: Node,
  annotations: Readonly<Record<string, string>>,
): Promise<string> {
  const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
  if (disk === undefined) throw new Error(`${node.metadata?.name} does not tell where its volumes are`);
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const others = (await client.list(persistentVolumes)).items;
  const storageClass = await client.get(storageClasses, '', classOfClaim(claim));
  const own = { ...claim, metadata: { ...claim.metadata, uid: randomUUID() } };
  const volume = localVolume({ claim: own, storageClass, node, disk, others });
  const made = await client.create(persistentVolumes, {
    ...volume,
    metadata: { ...volume.metadata, annotations: { ...volume.metadata?.annotations, ...annotations } },
    spec: { ...volume.spec, claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name } },
  });
  return made.metadata?.name ?? '';
}
