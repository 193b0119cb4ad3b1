import { urlText } from '../plan/path-text.ts';
import type { Template, Variable } from '../plan/route-plan.ts';
import { ALWAYS_MET, FOLLOWED, type FollowedName, NGINX_PREFIX } from './annotation-table.ts';
import { judgeUnknown } from './unknown-annotations.ts';

const VARIABLES: ReadonlyMap<string, Variable> = new Map([
  ['scheme', 'scheme'],
  ['pass_access_scheme', 'scheme'],
  ['host', 'host'],
  ['server_name', 'host'],
  ['http_host', 'authority'],
  ['best_http_host', 'authority'],
  ['request_uri', 'uri'],
  ['escaped_request_uri', 'escapedUri'],
  ['uri', 'path'],
  ['args', 'query'],
  ['query_string', 'query'],
  ['request_method', 'method'],
  ['remote_addr', 'client'],
]);
/** The spellings of Go's strconv.ParseBool, which ingress-nginx uses, and nginx's own. */
const TRUE = /^(1|t|true|on)$/i;
const FALSE = /^(0|f|false|off)$/i;
const SHOWN_LENGTH_MAX = 80;

/** One Ingress's annotations: gives their values, and collects those that cannot be followed. */
export class Annotations {
  /** Annotations without effect, each with its reason where there is one. */
  readonly ignored: string[] = [];
  /** Guards that cannot be followed. With any, the Ingress's paths must refuse all requests. */
  readonly unmet: string[] = [];
  /** One of them speaks for the whole host, as `server-snippet` does. */
  closesHosts = false;
  readonly #values: Readonly<Record<string, string>>;

  constructor(values: Readonly<Record<string, string>> = {}) {
    this.#values = values;
    for (const [key, value] of Object.entries(values)) {
      const name = key.startsWith(NGINX_PREFIX) ? key.slice(NGINX_PREFIX.length) : '';
      if (Object.hasOwn(FOLLOWED, name) || ALWAYS_MET.includes(name)) continue;
      const verdict = judgeUnknown(key, value);
      if (verdict === 'ignored') this.ignored.push(key);
      if (verdict === 'closes-paths' || verdict === 'closes-hosts') this.unmet.push(key);
      if (verdict === 'closes-hosts') this.closesHosts = true;
    }
  }

  /** The value without outer spaces, if it has the form. An empty one counts as absent, except for a guard. */
  text(name: FollowedName, form = /^\P{Cc}*$/u): string | undefined {
    const value = this.#values[NGINX_PREFIX + name]?.trim();
    if (value === undefined || (value === '' && FOLLOWED[name].isGuard !== true)) return undefined;
    return form.test(value) ? value : this.reject(name, `"${value.slice(0, SHOWN_LENGTH_MAX)}" is not understood`);
  }

  flag(name: FollowedName): boolean | undefined {
    const value = this.text(name, new RegExp(`${TRUE.source}|${FALSE.source}|^$`, 'i'));
    return value === undefined || value === '' ? undefined : TRUE.test(value);
  }

  /** A whole number of seconds, with or without the unit. */
  seconds(name: FollowedName): number | undefined {
    const value = this.text(name, /^\d{1,9}s?$/);
    return value === undefined ? undefined : Number.parseInt(value, 10);
  }

  /** The items between commas or line ends. */
  list(name: FollowedName, form: RegExp): string[] | undefined {
    const items = this.text(name, /^/)
      ?.split(/[,\n]/)
      .map((item) => item.trim())
      .filter((item) => item !== '');
    const wrong = items?.find((item) => !form.test(item));
    return wrong === undefined ? items : this.reject(name, `"${wrong.slice(0, SHOWN_LENGTH_MAX)}" is not understood`);
  }

  /** A part of the value that becomes a URL or a header, with nginx's variables in it. `$1` stays as text. */
  template(name: FollowedName, text: string | undefined = this.text(name)): Template | undefined {
    if (text === undefined) return undefined;
    const parts: Template[number][] = [];
    for (const [index, piece] of text.split(/\$(\{[a-z_]\w*\}|[a-z_]\w*)/i).entries()) {
      const variable = VARIABLES.get(piece.replaceAll(/[{}]/g, ''));
      if (index % 2 === 0) parts.push(urlText(piece));
      else if (variable === undefined) return this.reject(name, `there is no variable $${piece}`);
      else parts.push({ variable });
    }
    return parts.filter((part) => part !== '');
  }

  /** Notes that the annotation cannot be followed. */
  reject(name: FollowedName, why: string): undefined {
    (FOLLOWED[name].isGuard === true ? this.unmet : this.ignored).push(`${NGINX_PREFIX}${name} (${why})`);
    return undefined;
  }
}
