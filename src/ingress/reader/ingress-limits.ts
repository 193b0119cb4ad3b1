import { closingMatch } from '../plan/path-text.ts';
import type { Filters } from '../plan/route-plan.ts';
import type { Candidate, ReadIngress } from './ingress-routes.ts';

/** These bound the work and the memory that one Ingress can ask of every control board. */
const ROUTES_MAX = 1000;
const PATH_LENGTH_MAX = 4096;
/** Each route has its own copy of the users, ranges and headers that the annotations give. */
const FILTER_BYTES_MAX = 4 << 20;

/** The limit that the Ingress is beyond; undefined when it is within all. */
export function limitPassed(read: ReadIngress, guards: Filters): string | undefined {
  const paths = (read.ingress.spec?.rules ?? []).flatMap(
    ({ http }) => http?.paths.map(({ path = '' }) => path) ?? ['/'],
  );
  const count = paths.length * (1 + read.options.aliases.length);
  if (count > ROUTES_MAX) return `it has more than ${ROUTES_MAX} paths`;
  if (paths.some((path) => path.length > PATH_LENGTH_MAX)) return `a path has more than ${PATH_LENGTH_MAX} characters`;
  return count * JSON.stringify([guards, read.options]).length > FILTER_BYTES_MAX
    ? 'its guards are too large for so many paths'
    : undefined;
}

/** Stand-ins that refuse whatever a guarded Ingress beyond a limit might have matched: its paths, or with too many, its hosts. */
export function closedCandidates({ ingress, owner, hosts, options }: ReadIngress): Candidate[] {
  const named = (ingress.spec?.rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path = '/' }) => ({ host, path })),
  );
  const isFew = named.length <= ROUTES_MAX && options.aliases.length === 0;
  const places = isFew ? named : hosts.slice(0, ROUTES_MAX).map((host) => ({ host, path: '/' }));
  return places.map(({ host, path }) => {
    const written = path.slice(0, PATH_LENGTH_MAX);
    const match = closingMatch({ type: options.isRegex ? 'regex' : 'prefix', path: written });
    return { owner, host, written, role: 'rule', match, filters: { isClosed: true }, backends: [] };
  });
}
