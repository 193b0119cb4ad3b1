import { qrModules } from '../dashboard/qr-modules.ts';

const BLACK_ON_WHITE = '\u001b[30;107m';
const RESET = '\u001b[0m';

/** A QR code for a terminal, two rows of modules to a line, in fixed colours so that a dark terminal does not invert it. */
export function qrText(text: string): string {
  const rows = qrModules(text);
  const lines = rows.flatMap((row, y) => {
    const cells = row.map((upper, x) => ' ▄▀█'[2 * Number(upper) + Number(rows[y + 1]?.[x] ?? false)]);
    return y % 2 === 0 ? [`${BLACK_ON_WHITE}${cells.join('')}${RESET}\n`] : [];
  });
  return lines.join('');
}
