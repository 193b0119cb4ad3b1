import type { Template, Variable } from '../plan/route-plan.ts';

/** Turns users' text into single words of HAProxy's configuration. No such text reaches the configuration in another way. */

/** The file that names all others. */
export const MAIN_FILE = 'haproxy.cfg';

const VARIABLES: Readonly<Record<Variable, string>> = {
  scheme: '%[var(txn.scheme)]',
  host: '%[var(txn.host)]',
  authority: '%[var(txn.authority)]',
  uri: '%[pathq]',
  escapedUri: '%[pathq,url_enc]',
  path: '%[path]',
  query: '%[query]',
  method: '%[method]',
  client: '%[var(txn.client)]',
};

/** One word, whatever the text holds: only the quote has a meaning within single quotes, and a line end cannot be quoted. */
export function quoted(text: string): string {
  return `'${text.replaceAll(/\p{Cc}/gu, ' ').replaceAll("'", String.raw`'\''`)}'`;
}

/** One word in HAProxy's log format. */
export function formatted(template: Template): string {
  return quoted(formatText(template));
}

/** The template in HAProxy's log format, not yet quoted. */
export function formatText(template: Template): string {
  return template
    .map((part) => (typeof part === 'string' ? part.replaceAll('%', '%%') : VARIABLES[part.variable]))
    .join('');
}

/** A `regex` path as one word. `.` also matches a line end, which a decoded path may hold. */
export function pathRegex(pattern: string, rest = ''): string {
  return quoted(`(?is)^(?:${pattern})${rest}`);
}

/** A rule that answers with a line of plain text. */
export function answer(status: number, text: string): string {
  return `http-request return status ${status} content-type text/plain string ${quoted(text)}`;
}

/** Conditions that several sections use. */
export const IS = {
  https: '{ var(txn.scheme) -m str https }',
  challenge: '{ var(txn.path) -m beg /.well-known/acme-challenge/ }',
} as const;

/** The condition that a variable of the transaction is set. */
export function has(variable: string): string {
  return `{ var(txn.${variable}) -m found }`;
}

/** Lines and the files that they name, gathered for one configuration. */
export class ConfigFiles {
  readonly files = new Map<string, string>();
  readonly #sections: string[] = [];
  readonly #names = new Map<string, string>();

  section(head: string, lines: readonly string[]): void {
    this.#sections.push([head, ...lines].join('\n  '));
  }

  /** Adds a list of patterns, and gives its file name. */
  list(lines: readonly string[]): string {
    return this.file(lines.map((line) => `${line}\n`).join(''), 'list');
  }

  /** Adds a map of `KEY VALUE` lines, and gives its file name. */
  map(lines: readonly string[]): string {
    return this.file(lines.map((line) => `${line}\n`).join(''), 'map');
  }

  /** Equal contents share one file. */
  file(text: string, extension: string): string {
    const name = this.#names.get(extension + text) ?? `${this.files.size}.${extension}`;
    this.#names.set(extension + text, name);
    this.files.set(name, text);
    return name;
  }

  get text(): string {
    return `${this.#sections.join('\n')}\n`;
  }
}
