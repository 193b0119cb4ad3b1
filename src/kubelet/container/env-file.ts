import { StatusError } from '../../api/status.ts';
import { readInVolume } from '../volumes/sub-path.ts';

const FILE_BYTES_MAX = 1024 * 1024;

/**
 * The value of a key in a file of `NAME='value'` lines, which an init container has left in a volume (KEP-3721). Undefined when
 * the key is missing or empty. No error quotes the file: it may hold secrets.
 * @throws StatusError BadRequest
 */
export async function envFileValue(volume: string, path: string, key: string): Promise<string | undefined> {
  const text = (await readInVolume(volume, path, FILE_BYTES_MAX)).replaceAll('\r\n', '\n');
  // A blank line or a comment; an assignment that a blank makes empty, as in a shell; one with a value in single quotes.
  const entry = /[ \t]*(?:#.*|([^\s=#][^=\n]*)(?<![ \t])=(?:[ \t].*|'([^']*)'[ \t]*(?:#.*)?))?(?:\n|$)/y;
  while (entry.lastIndex < text.length) {
    const at = entry.lastIndex;
    const match = entry.exec(text);
    if (match === null) {
      const line = text.slice(0, at).split('\n').length;
      throw new StatusError('BadRequest', `couldn't parse env file: line ${line} of "${path}" is not NAME='value'`);
    }
    if (match[1] === key) return match[2] || undefined;
  }
  return undefined;
}
