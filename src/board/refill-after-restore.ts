import { rm, stat } from 'node:fs/promises';
import { restoreFiles } from '../bootstrap/restore-files.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { listClaimCopies } from '../shelf/claims/claim-copies.ts';
import { readClaimObjects } from '../shelf/claims/claim-list.ts';
import { placeOf } from '../shelf/claims/claim-place.ts';
import { freeClaim, hasLostAllDisks } from '../shelf/claims/free-claim.ts';
import { canRefillInPlace, refillInPlace } from '../shelf/claims/refill-claims.ts';
import type { Keeper } from './store-copy-report.ts';

const LOOK_MS = 15_000;
/** The owner may need days for all new boards. Afterwards a missing disk is the owner's to judge again. */
const REFILL_MS = 7 * 86_400_000;
/** A board that keeps copies may come later than the claim's own. */
const ASK_AGAIN_MS = 3_600_000;

/** After `bramble flash --restore`: fills each claim from its last copy as soon as its board is there with a new disk. */
export async function refillAfterRestore(
  { client, files }: Pick<Keeper, 'client' | 'files'>,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  const { refilling } = restoreFiles(files);
  const { mtimeMs } = await stat(refilling);
  /** When a claim was found to have no copy, by its volume's name. */
  const withoutCopy = new Map<string | undefined, number>();
  const look = async (): Promise<void> => {
    const objects = await readClaimObjects(client);
    for (const claim of objects.claims) {
      const { namespace = '', name = '' } = claim.metadata ?? {};
      const { volume, node, isUp, mirror } = placeOf(claim, objects);
      if (volume === undefined) continue;
      const isLost = mirror ? hasLostAllDisks(mirror.record, objects.nodes) : isUp && canRefillInPlace(volume, node);
      if (!isLost) continue;
      if (clock.monotonicMs() - (withoutCopy.get(volume.metadata?.name) ?? -Infinity) < ASK_AGAIN_MS) continue;
      try {
        const copy = (await listClaimCopies(client, namespace, name)).at(-1);
        if (copy === undefined) withoutCopy.set(volume.metadata?.name, clock.monotonicMs());
        else if (node === undefined) await freeClaim(client, name, { namespace, fromCopy: true });
        else await refillInPlace(client, volume, node, copy.name);
      } catch (error) {
        log.warn('a claim is not filled yet', { claim: `${namespace}/${name}`, error });
      }
    }
  };
  while (!signal.aborted && clock.nowMs() - mtimeMs < REFILL_MS) {
    await look().catch((error: unknown) => log.debug('claims are not filled yet', { error }));
    await pause(clock, LOOK_MS, signal);
  }
  if (!signal.aborted) await rm(refilling, { force: true });
}
