import type { ClaimSummary } from '../shelf/claims/claim-list.ts';
import { table } from './table.ts';

/** The claims, as `bramble claim list` and `bramble status` show them. */
export function claimTable(summaries: readonly ClaimSummary[]): string {
  const rows = summaries.map(({ namespace, name, boards, mirror, size, storageClass, schedule, lastCopy }) => [
    namespace,
    name,
    mirror === undefined ? boards.join(',') || '-' : mirror.copies.join('; '),
    size,
    storageClass || '-',
    schedule ?? '-',
    lastCopy ?? 'never',
    mirror?.outlivesPlug === true ? 'yes' : boards.length === 0 ? '-' : 'no',
  ]);
  return table(['NAMESPACE', 'CLAIM', 'BOARD', 'SIZE', 'CLASS', 'SCHEDULE', 'LAST COPY', 'OUTLIVES A PLUG'], rows);
}
