import { Buffer } from 'node:buffer';
import type { Match } from './route-plan.ts';

/** Spellings of the paths that objects name. `haproxy/engine-script.ts` brings a request's path to the same form. */

const CLOSING_LENGTH_MAX = 500;

/** The path with merged slashes, in which exactly `%` and the bytes outside printable ASCII are percent-encoded. */
export function canonicalPath(path: string): string {
  const bytes = Buffer.from(path)
    .toString('latin1')
    .replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return bytes.replaceAll(/[^!-$&-~]/g, (byte) => escaped(Buffer.from(byte, 'latin1'))).replaceAll(/\/+/g, '/');
}

/** The text with spaces, control characters, backslashes and all beyond ASCII percent-encoded, as a URL needs it. */
export function urlText(text: string): string {
  return text.replaceAll(/[^!-[\]-~]+/g, (run) => escaped(Buffer.from(run)));
}

/** An expression for a decoded path, changed to fit the encoded one. */
export function encodedPattern(pattern: string): string {
  return pattern.replaceAll(/\\? |[^ -~]+/g, (run) => escaped(Buffer.from(run.replace('\\', ''))));
}

/** An expression in which `%20` stands for the byte, as in other paths. */
export function decodedPattern(pattern: string): string {
  return pattern.replaceAll(/\\?%([\da-f]{2})/gi, String.raw`\x$1`);
}

/** The path with one slash at its end, so that a prefix of the text is a prefix of segments. */
export function withSlash(path: string): string {
  return path.endsWith('/') ? path : `${path}/`;
}

/** An expression that matches the text alone. */
export function escapeRegex(text: string): string {
  return text.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
}

/** The text with which every matching path begins. */
export function literalPrefix({ type, path }: Pick<Match, 'type' | 'path'>): string {
  if (type !== 'regex') return path;
  if (hasOuterAlternative(path)) return '/';
  const [, literal = '', next = ''] = /^((?:[^$()*+.?[\\\]^{|}]|\\\W)*)(.?)/su.exec(path) ?? [];
  const characters = Array.from(literal.replaceAll(/\\(.)/gsu, '$1'));
  return (/[*?{]/.test(next) ? characters.slice(0, -1) : characters).join('') || '/';
}

/** A match that any engine takes, and that covers every path of the given one. */
export function closingMatch(match: Pick<Match, 'type' | 'path'>): Match {
  const path = Array.from(literalPrefix(match)).slice(0, CLOSING_LENGTH_MAX).join('');
  return match.type !== 'regex' && path === match.path
    ? { type: match.type, path }
    : { type: 'regex', path: escapeRegex(path) };
}

function hasOuterAlternative(pattern: string): boolean {
  let depth = 0;
  for (const [token] of pattern.matchAll(/\\.|\[[^\]]*\]|[()|]/gs)) {
    if (token === '(') depth += 1;
    if (token === ')') depth -= 1;
    if (token === '|' && depth <= 0) return true;
  }
  return false;
}

function escaped(bytes: Buffer): string {
  return bytes.toString('hex').toUpperCase().replaceAll(/../g, '%$&');
}
