import { codePoints } from './text.ts';

/** What is wrong at one place of an expression. */
export interface Issue {
  readonly at: number;
  readonly message: string;
}

/** An expression that cannot be understood; the message is cel-go's, with the place marked. */
export class CompileError extends Error {
  override readonly name = 'CompileError';
}

/** Evaluation would cost more than it may. */
export class BudgetExceeded extends Error {
  override readonly name = 'BudgetExceeded';

  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

const SNIPPET_LENGTH_MAX = 16_384;
/** cel-go's limit. */
const SHOWN_MAX = 100;

/** All issues, each with its line and a mark below it (cel-go common/error.go). */
export function compileError(source: string, issues: readonly Issue[]): CompileError {
  const sorted = issues.toSorted((a, b) => a.at - b.at);
  const lines = sorted.slice(0, SHOWN_MAX).map((issue) => display(source, issue));
  if (sorted.length > SHOWN_MAX) lines.push(`${sorted.length - SHOWN_MAX} more errors were truncated`);
  return new CompileError(lines.join('\n'));
}

function display(source: string, { at, message }: Issue): string {
  const before = source.slice(0, at);
  const line = before.split('\n').length;
  const start = before.lastIndexOf('\n') + 1;
  const column = codePoints(source.slice(start, at));
  const head = `ERROR: <input>:${line}:${column + 1}: ${message}`;
  const end = source.indexOf('\n', start);
  const snippet = source.slice(start, end < 0 ? undefined : end).replaceAll('\t', ' ');
  if (snippet.length > SNIPPET_LENGTH_MAX) return head;
  const dots = source
    .slice(start, at)
    .replaceAll(/\p{ASCII}+|./gsu, (run) => (isWide(run) ? '．' : '.'.repeat(run.length)));
  return `${head}\n | ${snippet}\n | ${dots}${isWide(source[at] ?? ' ') ? '＾' : '^'}`;
}

function isWide(character: string): boolean {
  return character.charCodeAt(0) > 0x7f;
}
