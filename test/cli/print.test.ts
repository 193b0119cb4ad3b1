import t from 'tap';
import { StatusError } from '../../src/api/status.ts';
import { printable, printableError } from '../../src/cli/print.ts';
import { statusText } from '../../src/cli/status-text.ts';
import { table } from '../../src/cli/table.ts';

const SLY = 'a\u001b[31m\r\nb\u009b\u202e';
const SHOWN = 'a^[[31m\\r\\nb\\u009b\\u202e';

void t.test("users' control characters are shown, not obeyed", (t) => {
  t.equal(printable(`${SLY} grün °C`), `${SHOWN} grün °C`);
  t.equal(table(['A'], [[SLY]]), `A\n${SHOWN}`);
  t.equal(printableError(new StatusError('Invalid', SLY)), SHOWN);
  t.equal(printableError(new Error('one\n\u001btwo')), 'one\n^[two');
  const text = statusText({ boards: [], addresses: [], problems: [{ about: SLY, text: SLY, next: SLY }] });
  t.same(text.split('\n').slice(-2), [`- ${SHOWN}: ${SHOWN}`, `    ${SHOWN}`]);
  t.end();
});
