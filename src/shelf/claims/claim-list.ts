import { mirrorHealth } from '../../api/mirror-health.ts';
import { boardsWith, recordOf } from '../../api/mirror-record.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, classOfClaim, requestedSize, sizeOf } from '../../api/persistent-volume.ts';
import { COPY_SCHEDULE } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { type ClaimPlace, placeOf } from './claim-place.ts';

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
  /** For a mirrored claim: each copy with its state, and whether any one board could be lost now. */
  readonly mirror?: { readonly copies: readonly string[]; readonly outlivesPlug: boolean };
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
    const { volume, home, backup } = placeOf(claim, objects);
    const record = volume === undefined ? undefined : recordOf(volume);
    const health = record === undefined ? undefined : mirrorHealth(record, objects.nodes, { namespace, name });
    return {
      namespace,
      name,
      boards: record === undefined ? [home ?? []].flat() : boardsWith(record, 'fresh', 'stale', 'partial'),
      ...(health === undefined ? {} : { mirror: { copies: health.copies, outlivesPlug: health.level === 'safe' } }),
      size: String(volume === undefined ? requestedSize(claim) : sizeOf(volume)),
      storageClass: classOfClaim(claim),
      schedule: annotationOf(claim, COPY_SCHEDULE) ?? null,
      lastCopy: backup.time ?? null,
    };
  });
}

/** One claim, and where its data is. @throws StatusError NotFound */
export async function readClaimPlace(
  client: ApiClient,
  namespace: string,
  name: string,
): Promise<ClaimPlace & { readonly claim: PersistentVolumeClaim }> {
  const claim = await client.get(persistentVolumeClaims, namespace, name);
  return { claim, ...placeOf(claim, await readClaimObjects(client, namespace)) };
}
