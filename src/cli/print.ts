/** Control characters, line separators, and the marks that turn the direction of text. */
const UNPRINTABLE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
/** The first two as kubectl writes them. */
const ESCAPES: Readonly<Record<string, string>> = { '\u001b': '^[', '\r': '\\r', '\n': '\\n', '\t': '\\t' };

/** Text from the cluster as one line that a terminal shows and does not obey. */
export function printable(text: string): string {
  return text.replaceAll(UNPRINTABLE, (one) => ESCAPES[one] ?? `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Writes lines to standard output, with every control character but the line ends escaped. JSON stays JSON. */
export function print(lines: string): void {
  process.stdout.write(`${printableLines(lines)}\n`);
}

/** An error's message. The API server's messages quote users' text, so they stay on one line; ours may have several. */
export function printableError(error: unknown): string {
  if (!(error instanceof Error)) return printable(String(error));
  return error.name === 'StatusError' ? printable(error.message) : printableLines(error.message);
}

function printableLines(lines: string): string {
  return lines.split('\n').map(printable).join('\n');
}
