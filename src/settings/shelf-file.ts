import { readFile } from 'node:fs/promises';
import { decodeText } from '../api/decode-text.ts';
import { errorText } from '../api/error-text.ts';
import { parseYamlTexts } from '../api/yaml.ts';
import { readValue } from './schema.ts';
import type { Settings } from './settings-table.ts';
import { checkTogether } from './shelf-checks.ts';
import { shelfSchema } from './shelf-schema.ts';

/** A board of bramble.yaml. Its settings take the place of those at the top of the file. */
export interface ShelfBoard extends Settings {
  readonly role: 'control' | 'worker';
}

/** bramble.yaml: the settings that are written in it, without defaults. */
export interface ShelfFile extends Settings {
  readonly boards: Readonly<Record<string, ShelfBoard>>;
}

/** Reads and checks the file. @throws Error that names all that is wrong, one a line */
export async function loadShelfFile(path: string): Promise<ShelfFile> {
  let text: string;
  let value: unknown;
  try {
    text = decodeText(await readFile(path));
    value = parseYamlTexts(text);
  } catch (error) {
    // oxlint-disable-next-line preserve-caught-error -- the cause may quote a password
    throw new Error(`${path} cannot be read: ${withoutQuote(errorText(error))}`);
  }
  const { shelf, wrong } = readShelf(value);
  const all = [...cutValues(text), ...wrong];
  if (shelf !== undefined && all.length === 0) return shelf;
  throw new Error([`${path} cannot be used:`, ...all.map((one) => `  ${one}`)].join('\n'));
}

/** The shelf, or all that is wrong: first each value by itself, and once these are right what they are together. */
export function readShelf(value: unknown): { shelf: ShelfFile | undefined; wrong: readonly string[] } {
  const wrong: string[] = [];
  const shelf = readValue(value, shelfSchema(), '', { wrong, isStrict: true }) as ShelfFile | undefined;
  if (shelf !== undefined) wrong.push(...checkTogether(shelf));
  return { shelf: wrong.length === 0 ? shelf : undefined, wrong };
}

/** The settings of one board: its own, and those at the top of the file. */
export function settingsOfBoard({ boards, ...top }: ShelfFile, name: string): Settings {
  return { ...top, ...boards[name] };
}

/** The control board that founds the cluster. */
export function founderOf({ founder, boards }: ShelfFile): string | undefined {
  return founder ?? Object.keys(boards).find((name) => boards[name]?.role === 'control');
}

/** YAML's messages quote unknown tags and aliases, and a password that begins with `!` or `*` is read as one. */
function withoutQuote(message: string): string {
  const position = /\(\d+:\d+\)$/.exec(message)?.[0];
  if (position === undefined || !/\b(tag|alias|anchor)\b/.test(message)) return message;
  return `a value that begins with "!", "*" or "&" needs quotes around it ${position}`;
}

/** Passwords and Wi-Fi names of which YAML drops a part without a word: `correct horse #42`, `&more words`. */
const CUT = /(?:^|[\s{,])(?:(password):\s+(?:[&!]|(?:[^\s'"][^}]*\s)?#\S)|(name):\s+(?:[&!]|[^\s'"][^,}]*\s#\d))/;

function cutValues(text: string): readonly string[] {
  return text.split(/\r\n?|\n/).flatMap((line, index) => {
    const found = /^\s*#/.test(line) ? null : CUT.exec(line);
    if (found === null) return [];
    const advice = 'put quotes around it, or a space after the "#" of a comment';
    return [`wifi.${found[1] ?? found[2]} (line ${index + 1}): YAML would drop a part of it: ${advice}`];
  });
}
