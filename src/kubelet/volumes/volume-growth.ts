import { errorText } from '../../api/error-text.ts';
import type { PersistentVolumeClaim } from '../../api/objects.ts';
import { parseUnits } from '../../api/quantity.ts';
import { persistentVolumeClaims } from '../../client/resources.ts';
import { type GrpcCode, GrpcError } from '../../wire/grpc/grpc-error.ts';
import type { ClaimedVolume, VolumeHost } from './volume-plugin.ts';

/** How often a mounted volume is looked at: whether it may grow, or its driver wants to publish it again (`requiresRepublish`). */
export const LOOK_AGAIN_MS = 90_000;

/** How a resizer says that the disk has grown and the file system on it must follow (KEP-1790). */
const WAITING: ReadonlySet<unknown> = new Set(['NodeResizePending', 'NodeResizeInProgress']);
/** Over once the claim has its new size. */
const ABOUT_RESIZING = /^(Resizing|FileSystemResizePending|ControllerResizeError|NodeResizeError)$/;
/** Answers of a driver that no second try changes. */
const INFEASIBLE: ReadonlySet<GrpcCode | undefined> = new Set(['INVALID_ARGUMENT', 'OUT_OF_RANGE', 'NOT_FOUND']);
/** Answers after which the driver may still be at work. */
const UNFINISHED: ReadonlySet<GrpcCode | undefined> = new Set([
  'CANCELLED',
  'DEADLINE_EXCEEDED',
  'UNAVAILABLE',
  'RESOURCE_EXHAUSTED',
  'ABORTED',
]);

/** Has the file system of a claim take up the disk that has grown below it, and writes into the claim how that went (NodeExpander). */
export async function growVolume(
  { client, clock }: Pick<VolumeHost, 'client' | 'clock'>,
  claimed: ClaimedVolume,
  expand: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { claim, volume } = claimed;
  const { allocatedResourceStatuses, capacity, conditions = [] } = claim.status ?? {};
  if (!WAITING.has(allocatedResourceStatuses?.['storage'])) return;
  const others = conditions.filter(({ type }) => !ABOUT_RESIZING.test(type));
  const storage = volume.spec?.capacity?.['storage'];
  const status = await expand().then(
    () => ({
      capacity: { ...capacity, ...(storage === undefined ? {} : { storage }) },
      conditions: others,
      allocatedResourceStatuses: { storage: null },
    }),
    (error: unknown) => {
      const lastTransitionTime = new Date(clock.nowMs()).toISOString();
      const failure = { type: 'NodeResizeError', status: 'True', lastTransitionTime, message: errorText(error) };
      return {
        conditions: [...others, failure],
        allocatedResourceStatuses: {
          storage: isGivenUp(claimed, error) ? 'NodeResizeInfeasible' : 'NodeResizeInProgress',
        },
      };
    },
  );
  const { namespace = '', name = '', resourceVersion } = claim.metadata ?? {};
  const patch = { type: 'merge', body: { metadata: { resourceVersion }, status } } as const;
  await client.patch(persistentVolumeClaims, { namespace, name }, patch, { subresource: 'status', signal });
}

/** Giving up hands the claim back to the resizer, which may then try the other size that its owner has asked for meanwhile. */
function isGivenUp({ claim, volume }: ClaimedVolume, error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  const code = cause instanceof GrpcError ? cause.code : undefined;
  const wantsOther = requestedBytes(claim) !== parseUnits(volume.spec?.capacity?.['storage'] ?? 0);
  return INFEASIBLE.has(code) || (wantsOther && !UNFINISHED.has(code));
}

function requestedBytes({ spec }: PersistentVolumeClaim): number {
  return parseUnits(spec?.resources?.requests?.['storage'] ?? 0);
}
