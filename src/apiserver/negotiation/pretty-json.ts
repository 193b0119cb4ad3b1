import { endOfString } from '../../api/json-limits.ts';
import { CHUNK_BYTES } from '../answer-body.ts';

/** Deeper levels are indented no further: indentation would multiply the length of a deep object. */
const INDENT_MAX = 64;
const LINES = Array.from({ length: INDENT_MAX + 1 }, (_, depth) => `\n${'  '.repeat(depth)}`);

/** Compact JSON indented as `JSON.stringify(value, null, 2)` does, without parsing it. @param pieces never cut a string */
export function* prettyJson(pieces: Iterable<string>): Generator<string, void> {
  let depth = 0;
  let hasOpened = false;
  const line = (): string => LINES[Math.min(depth, INDENT_MAX)] ?? '';
  for (const piece of pieces) {
    let out = '';
    for (let at = 0; at < piece.length; at += 1) {
      const char = piece[at] ?? '';
      if (char <= ' ') continue;
      const closes = char === '}' || char === ']';
      if (closes) depth -= 1;
      if (closes !== hasOpened) out += line();
      hasOpened = char === '{' || char === '[';
      if (hasOpened) depth += 1;
      if (char === '"') out += piece.slice(at, (at = endOfString(piece, at)) + 1);
      else out += char === ',' ? `,${line()}` : char === ':' ? ': ' : char;
      if (out.length < CHUNK_BYTES) continue;
      yield out;
      out = '';
    }
    yield out;
  }
  yield '\n';
}
