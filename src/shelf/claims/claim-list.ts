import { copyTimeOf } from '../../api/copy-reports.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, classOfClaim, requestedSize, sizeOf } from '../../api/persistent-volume.ts';
import { copiesOf, COPY_SCHEDULE } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';

/** The objects that say where claims' data is. */
export interface ClaimObjects {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  readonly nodes: readonly Node[];
}

/** One line of `bramble claim list`. */
export interface ClaimSummary {
  readonly namespace: string;
  readonly name: string;
  /** Boards whose disks hold the data; empty for a claim without a volume, and for one on a file server. */
  readonly boards: readonly string[];
  readonly size: string;
  readonly storageClass: string;
  /** The annotation `bramble/copy`. */
  readonly schedule: string | null;
  /** RFC 3339. */
  readonly lastCopy: string | null;
}

/** Reads claims, volumes and Nodes. @param namespace absent: all */
export async function readClaimObjects(client: ApiClient, namespace?: string): Promise<ClaimObjects> {
  const [claims, volumes, boards] = await Promise.all([
    client.list(persistentVolumeClaims, namespace === undefined ? {} : { namespace }),
    client.list(persistentVolumes),
    client.list(nodes),
  ]);
  return { claims: claims.items, volumes: volumes.items, nodes: boards.items };
}

/** Each claim with its board, size, class and last copy. */
export function summarizeClaims(objects: ClaimObjects): readonly ClaimSummary[] {
  return objects.claims.map((claim) => {
    const { namespace = '', name = '' } = claim.metadata ?? {};
    const { volume, home, node } = placeOf(claim, objects);
    return {
      namespace,
      name,
      boards: home === undefined ? [] : [home],
      size: String(volume === undefined ? requestedSize(claim) : sizeOf(volume)),
      storageClass: classOfClaim(claim),
      schedule: annotationOf(claim, COPY_SCHEDULE) ?? null,
      lastCopy: copyTimeOf(node, copiesOf(namespace, name)) ?? null,
    };
  });
}

/** Where a claim's data is; each part is undefined when the cluster does not have it. */
export interface ClaimPlace {
  readonly volume: PersistentVolume | undefined;
  readonly home: string | undefined;
  readonly node: Node | undefined;
}

/** The claim's volume, and the board that has it. */
export function placeOf(claim: PersistentVolumeClaim, objects: Omit<ClaimObjects, 'claims'>): ClaimPlace {
  const volume = objects.volumes.find(({ metadata }) => metadata?.name === claim.spec?.volumeName);
  const home = volume === undefined ? undefined : homeOf(volume);
  return { volume, home, node: objects.nodes.find(({ metadata }) => metadata?.name === home) };
}
