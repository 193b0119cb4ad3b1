import { canonicalPath, decodedPattern, withSlash } from '../plan/path-text.ts';
import { isGuarded, type Route, type ValueMatch } from '../plan/route-plan.ts';
import { answer, type ConfigFiles, has, pathRegex, quoted, ROUTE_MAP, routeField } from './words.ts';

/** The rules and map entries by which a request finds its route. */

/** A route with its place among those of its host: the lowest rank that matches wins. */
export interface Ranked extends Route {
  readonly rank: number;
  /** The text that `txn.route` gets. It begins with the rank. */
  readonly value: string;
}

/** The variables that hold one reading of the path, and the one that gets the best route for it. */
interface Reading {
  readonly path: string;
  readonly text: string;
  readonly best: string;
  readonly ignoresCase: boolean;
}

const STRICT: Reading = { path: 'path', text: 'text', best: 'route', ignoresCase: false };
/** The most generous reading that apps have: any case, `;parameters` dropped, a backslash for a slash. */
const LOOSE: Reading = { path: 'loose_path', text: 'loose_text', best: 'guarded', ignoresCase: true };
/** The value of a request that matches no route. */
export const NO_ROUTE = '1000000000|none|none';
export const NO_HOST = '_';
/** Stands behind a whole path. No canonical path holds it, so one search for the longest prefix finds exact paths too. */
const END = '%%';

/** Sets `txn.route`, and refuses other spellings of guarded paths. */
export function routeRules(config: ConfigFiles, frontend: string, routes: readonly Ranked[]): string[] {
  return [...rankRules(config, frontend, routes, STRICT), ...looseRules(config, frontend, routes)];
}

/** Routes by path alone are looked up in the map, at a cost that does not grow with their number; each other one is a rule. */
function rankRules(config: ConfigFiles, frontend: string, routes: readonly Ranked[], reading: Reading): string[] {
  const [entries, rules] = [new Map<string, string>(), [] as string[]];
  for (const route of routes) {
    const { type, path: _path, ...conditions } = route.match;
    if (type === 'regex' || Object.keys(conditions).length > 0) {
      const isBetter = `{ ${routeField('rank', reading.best)} -m int gt ${route.rank} }`;
      rules.push(
        `http-request set-var(txn.${reading.best}) str(${route.value}) if ${conditionOf(route, reading)} ${isBetter}`,
      );
      continue;
    }
    const key = `${keyOf(route, reading)}${type === 'exact' ? `/${END}` : ''}`;
    // The map finds the longest path, so a route that an earlier prefix covers must stay out of it.
    const isCovered = Array.from(key.matchAll(/\//g)).some(({ index }) => entries.has(key.slice(0, index + 1)));
    if (!isCovered && !entries.has(key)) entries.set(key, route.value);
  }
  const lead = `${reading.best}|${frontend}|`;
  for (const [key, value] of entries) config.entry(lead + key, value);
  const key = `str(${lead}),concat(,txn.site,|),concat(,txn.${reading.path},/${END})${reading.ignoresCase ? ',lower' : ''}`;
  return [
    `http-request set-var(txn.${reading.best}) ${key},map_beg(${ROUTE_MAP},${NO_ROUTE})`,
    ...(rules.length === 0 ? [] : [`http-request set-var(txn.${reading.text}) var(txn.path) if !${has(reading.text)}`]),
    ...rules,
  ];
}

function keyOf({ host, match: { type, path } }: Route, { ignoresCase }: Reading): string {
  const key = `${host || NO_HOST}|${type === 'prefix' ? withSlash(canonicalPath(path)) : canonicalPath(path)}`;
  return ignoresCase ? key.toLowerCase() : key;
}

function conditionOf({ host, match }: Route, reading: Reading): string {
  const { type, path, method, headers = [], queries = [] } = match;
  const flags = reading.ignoresCase ? '-i --' : '--';
  const byPath = {
    regex: `{ var(txn.${reading.text}) -m reg -- ${pathRegex(decodedPattern(path))} }`,
    exact: `{ var(txn.${reading.path}) -m str ${flags} ${quoted(canonicalPath(path))} }`,
    prefix: `{ var(txn.${reading.path}),concat(/) -m beg ${flags} ${quoted(withSlash(canonicalPath(path)))} }`,
  };
  const byValue = (fetch: string, { value, isRegex }: ValueMatch): string =>
    `{ ${quoted(fetch)} -m ${isRegex ? 'reg' : 'str'} -- ${quoted(isRegex ? `^(?:${value})$` : value)} }`;
  return [
    `{ var(txn.site) -m str -- ${quoted(host || NO_HOST)} }`,
    byPath[type],
    ...(method === undefined ? [] : [`{ method ${quoted(method)} }`]),
    ...headers.map((header) => byValue(`req.fhdr("${header.name}")`, header)),
    // With `&` as its delimiter, url_param would miss the first parameter. By default it splits at `;` too.
    ...queries.map((query) => byValue(`url_param("${query.name}"),url_dec(1)`, query)),
  ].join(' ');
}

/** Refuses a request that some app would read as a guarded page, when the strict reading has led past that guard. */
function looseRules(config: ConfigFiles, frontend: string, routes: readonly Ranked[]): string[] {
  const open = new Set(
    routes.filter((route) => !isGuarded(route) && route.match.type !== 'regex').map((route) => keyOf(route, STRICT)),
  );
  const spellings = Map.groupBy(open, (key) => key.toLowerCase());
  // An open route that differs by case alone shows that the app tells the two apart.
  const differsByCase = (route: Route): boolean =>
    spellings.get(keyOf(route, LOOSE))?.some((key) => key !== keyOf(route, STRICT)) === true;
  const guarded = routes.filter((route) => isGuarded(route) && !differsByCase(route));
  if (guarded.length === 0) return [];
  return [
    `http-request set-var(txn.loose_path) var(txn.path) if !${has('loose_path')}`,
    ...rankRules(config, frontend, guarded, LOOSE),
    `http-request set-var(txn.rank) ${routeField('rank')}`,
    `${answer(403, 'This is another spelling of a guarded path.')} if { ${routeField('rank', LOOSE.best)},sub(txn.rank) -m int lt 0 }`,
  ];
}
