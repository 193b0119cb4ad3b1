import { mirrorHealth } from '../../api/mirror-health.ts';
import { isMirrored, recordOf } from '../../api/mirror-record.ts';
import type { Shelf } from './shelf.ts';
import type { Problem } from './shelf-status.ts';

/** One problem for each mirrored claim that would not outlive a plug now, is away already, or had to be mended. */
export function mirrorProblems({ volumes, nodes }: Pick<Shelf, 'volumes' | 'nodes'>): readonly Problem[] {
  return volumes.flatMap((volume) => {
    const claim = volume.spec?.claimRef;
    if (!isMirrored(volume) || claim === undefined || volume.status?.phase !== 'Bound') return [];
    const about = `claim ${claim.namespace}/${claim.name}`;
    const record = recordOf(volume);
    if (record === undefined)
      return [
        { about, text: 'the record of its copies is damaged', next: `kubectl get pv ${volume.metadata?.name} -o yaml` },
      ];
    const { level, problem, advice } = mirrorHealth(record, nodes, claim);
    if (level !== 'safe') return [{ about, text: problem, next: advice }];
    const { time, mended = 0, failure } = record.compared ?? {};
    if (mended === 0 && failure === undefined) return [];
    const text =
      failure === undefined
        ? `${mended} MiB of its copies were mended at ${time}: a disk may be failing`
        : `its copies were not compared: ${failure}`;
    return [{ about, text, next: `bramble claim compare ${claim.name} --namespace ${claim.namespace}` }];
  });
}
