import type { BoardStatus, ShelfStatus } from '../shelf/status/shelf-status.ts';
import { printable } from './print.ts';
import { table } from './table.ts';

/** The text of `bramble status`. */
export function statusText({ boards, addresses, problems }: ShelfStatus): string {
  const headings = ['BOARD', 'ROLE', 'ADDRESS', 'STATE', 'PODS', 'HEAT', 'WRITES/DAY', 'STORE', 'VERSION'];
  const parts = [table(headings, boards.map(boardRow))];
  const rows = addresses.map(({ address, use, board }) => [address, use, board ?? '-']);
  if (rows.length > 0) parts.push(table(['SHARED ADDRESS', 'USE', 'HELD BY'], rows));
  const lines = problems.map(({ about, text, next }) =>
    [`- ${about}: ${text}`, ...(next === '' ? [] : [`    ${next}`])].map(printable).join('\n'),
  );
  parts.push(lines.length === 0 ? 'All is well.' : `What is wrong, and what to do:\n${lines.join('\n')}`);
  return parts.join('\n\n');
}

function boardRow(board: BoardStatus): string[] {
  const { name, role, address, isReady, pods: count, temperatureCelsius, writtenBytesPerDay, store, version } = board;
  const heat = temperatureCelsius === null ? '-' : `${Math.round(temperatureCelsius)} °C`;
  const writes = writtenBytesPerDay === null ? '-' : `${(writtenBytesPerDay / 1e9).toFixed(1)} GB`;
  return [name, role, address, isReady ? 'ready' : 'NOT READY', String(count), heat, writes, store ?? '-', version];
}
