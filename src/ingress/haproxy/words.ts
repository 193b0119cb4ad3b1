import { Buffer } from 'node:buffer';
import { textHash } from '../../api/text-hash.ts';
import type { Backend, Owner, Template, Variable } from '../plan/route-plan.ts';

/** Turns users' text into single words of HAProxy's configuration. No such text reaches the configuration in another way. */

/** The file that names all others. */
export const MAIN_FILE = 'haproxy.cfg';
/** The file with hosts, paths and the addresses that they lead to. HAProxy takes a new one while it runs. */
export const ROUTE_MAP = 'routes.map';
/** The table that counts requests by owner. */
export const ROUTE_TABLE = 'routes';
/** The access log is a ring in memory, with room for some 4,000 requests. */
export const ACCESS_LOG_BYTES = 512 << 10;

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

/** The fields of `txn.route`, between bars. A route with several backends has them for each, and `bound` ends each one's share. */
const ROUTE_FIELDS = ['rank', 'backend', 'owner', 'address', 'port', 'takesChallenges', 'bound', 'texts'] as const;

/** The text of `txn.route`. */
export function routeValue(fields: Readonly<Partial<Record<(typeof ROUTE_FIELDS)[number], string | number>>>): string {
  return ROUTE_FIELDS.map((name) => fields[name] ?? '-').join('|');
}

/** The expression that reads one field of it. */
export function routeField(name: (typeof ROUTE_FIELDS)[number], variable = 'route'): string {
  return `var(txn.${variable}),field(${ROUTE_FIELDS.indexOf(name) + 1},|)`;
}

/** More would make each request of the route slower, and its line too long for HAProxy's socket. */
const TEXTS_BYTES_MAX = 600;

/** A route's own texts, such as the values of its headers. They are in the map, so that its section stays when they change. */
export class RouteTexts {
  readonly #encoded: string[] = [];

  /** The field `texts`. */
  get field(): string {
    return this.#encoded.join('.');
  }

  /** One word in HAProxy's log format. */
  formatted(template: Template): string {
    return quoted(template.map((part) => this.#fetch(part) ?? formatText([part])).join(''));
  }

  #fetch(part: Template[number]): string | undefined {
    if (typeof part !== 'string' || part === '') return undefined;
    const encoded = Buffer.from(part.replaceAll(/\p{Cc}/gu, ' ')).toString('base64url');
    if (this.field.length + encoded.length > TEXTS_BYTES_MAX) return undefined;
    return `%[${routeField('texts')},field(${this.#encoded.push(encoded)},.),ub64dec]`;
  }
}

/** The owner in the access log and the metrics. */
export function ownerLabel({ kind, namespace, name }: Owner): string {
  return `${kind}/${namespace}/${name}`.replaceAll(/[^-./\w]/g, '_');
}

/** Weighted backends share the numbers below this one. */
export const DICE = 1_000_000;

/** For each backend, the number that ends its share. */
export function diceBounds(backends: readonly Backend[]): number[] {
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  let below = 0;
  return backends.map(({ weight }) => Math.round(((below += weight) / total) * DICE));
}

/**
 * Lines and the files that they name, gathered for one configuration. Names come from contents, so that a route which comes or
 * goes leaves the rest of the text as it was.
 */
export class ConfigFiles {
  readonly #files = new Map<string, string>();
  readonly #sections: string[] = [];
  readonly #shared = new Map<string, string>();
  readonly #entries: string[] = [];
  readonly #names = new Map<string, string>();
  readonly #taken = new Set<string>();

  section(head: string, lines: readonly string[]): void {
    this.#sections.push([head, ...lines].join('\n  '));
  }

  /** Adds a section unless there is an equal one, and gives its name. */
  shared(keyword: 'backend' | 'userlist', lines: readonly string[], suffix: string = keyword): string {
    const body = lines.map((line) => `\n  ${line}`).join('');
    const name = this.nameOf(body, suffix);
    this.#shared.set(name, `${keyword} ${name}${body}`);
    return name;
  }

  /** Adds a line to the map of routes. Neither text may hold a space. */
  entry(key: string, value: string): void {
    this.#entries.push(`${key} ${value}\n`);
  }

  /** Adds a list of patterns, and gives its file name. */
  list(lines: readonly string[]): string {
    return this.file(lines.map((line) => `${line}\n`).join(''), 'list');
  }

  /** Adds a frontend's list of certificates, and gives its file name. The name stays when they change. */
  certificates(frontend: string, lines: readonly string[]): string {
    this.#files.set(`${frontend}.certs`, lines.map((line) => `${line}\n`).join(''));
    return `${frontend}.certs`;
  }

  /** Adds a map of `KEY VALUE` lines, and gives its file name. */
  map(lines: readonly string[]): string {
    return this.file(lines.map((line) => `${line}\n`).join(''), 'map');
  }

  /** Equal contents share one file. */
  file(text: string, extension: string): string {
    const name = this.nameOf(text, extension);
    this.#files.set(name, text);
    return name;
  }

  /** A name that no other text has, even one that was made to have the same hash. */
  nameOf(text: string, suffix: string): string {
    let name = this.#names.get(`${suffix} ${text}`);
    if (name !== undefined) return name;
    name = `${textHash(text).toString(36)}.${suffix}`;
    while (this.#taken.has(name)) name = `x${name}`;
    this.#taken.add(name);
    this.#names.set(`${suffix} ${text}`, name);
    return name;
  }

  /** All files by name. */
  get files(): ReadonlyMap<string, string> {
    const sorted = (all: ReadonlyMap<string, string>): [string, string][] =>
      [...all].toSorted(([a], [b]) => (a < b ? -1 : 1));
    const main = `${[...this.#sections, ...sorted(this.#shared).map(([, text]) => text)].join('\n')}\n`;
    return new Map([[MAIN_FILE, main], [ROUTE_MAP, this.#entries.join('')], ...sorted(this.#files)]);
  }
}

/** Whether HAProxy takes a new content of this file while it runs. */
export function isLive(name: string): boolean {
  return name === ROUTE_MAP || name.endsWith('.certs');
}

/** All that HAProxy could refuse, as one text. */
export function fixedText(files: ReadonlyMap<string, string>): string {
  return JSON.stringify([...files].filter(([name]) => name !== ROUTE_MAP));
}
