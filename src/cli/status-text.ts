import type { ClaimSummary } from '../shelf/claims/claim-list.ts';
import type { Forecast } from '../shelf/status/if-lost.ts';
import type { BoardStatus, ShelfStatus } from '../shelf/status/shelf-status.ts';
import { claimTable } from './claim-table.ts';
import { printable } from './print.ts';
import { table } from './table.ts';

/** The text of `bramble status`. */
export function statusText({ boards, addresses, problems }: ShelfStatus, claims: readonly ClaimSummary[] = []): string {
  const headings = ['BOARD', 'ROLE', 'ADDRESS', 'STATE', 'PODS', 'HEAT', 'WRITES/DAY', 'STORE', 'VERSION'];
  const parts = [table(headings, boards.map(boardRow))];
  const rows = addresses.map(({ address, use, board }) => [address, use, board ?? '-']);
  if (rows.length > 0) parts.push(table(['SHARED ADDRESS', 'USE', 'HELD BY'], rows));
  if (claims.length > 0) parts.push(claimTable(claims));
  const lines = problems.map(({ about, text, next }) =>
    [`- ${about}: ${text}`, ...(next === '' ? [] : [`    ${next}`])].map(printable).join('\n'),
  );
  parts.push(lines.length === 0 ? 'All is well.' : `What is wrong, and what to do:\n${lines.join('\n')}`);
  return parts.join('\n\n');
}

/** The text of `bramble status --if-lost`. */
export function forecastText({ summary, notes, apps }: Forecast): string {
  const lines = apps.flatMap(({ app, fate, text, next }) => [
    `- ${app.namespace}/${app.name} ${fate}: ${text}`,
    ...(next === '' ? [] : [`    ${next}`]),
  ]);
  return [summary, ...notes, ...(lines.length === 0 ? [] : ['', ...lines])].map(printable).join('\n');
}

export function forecastJson(forecast: Forecast): string {
  const apps = forecast.apps.map(({ app: { namespace, kind, name }, ...fate }) => ({ namespace, kind, name, ...fate }));
  return JSON.stringify({ ...forecast, apps }, null, 2);
}

function boardRow(board: BoardStatus): string[] {
  const { name, role, address, isReady, pods: count, temperatureCelsius, writtenBytesPerDay, store, version } = board;
  const heat = temperatureCelsius === null ? '-' : `${Math.round(temperatureCelsius)} °C`;
  const writes = writtenBytesPerDay === null ? '-' : `${(writtenBytesPerDay / 1e9).toFixed(1)} GB`;
  return [name, role, address, isReady ? 'ready' : 'NOT READY', String(count), heat, writes, store ?? '-', version];
}
