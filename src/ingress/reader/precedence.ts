import { Buffer } from 'node:buffer';
import { canonicalPath, literalPrefix, withSlash } from '../plan/path-text.ts';
import { isGuarded } from '../plan/route-plan.ts';
import type { Candidate } from './ingress-routes.ts';

/** A candidate that lost all its requests to one before it. */
export interface Loss {
  readonly loser: Candidate;
  readonly winner: Candidate;
}

const ROLES = ['rule', 'spare', 'fallback'];

/**
 * Orders the candidates of one host: the namespace that holds it first, rules before default backends, exact paths, then the
 * longest path, as in ingress-nginx. Among equals a guard goes first, then the older Ingress.
 *
 * @param candidates oldest first
 */
export function inPrecedence(
  candidates: readonly Candidate[],
  tierOf: (one: Candidate) => number,
): { kept: Candidate[]; losses: Loss[] } {
  const guards = candidates.filter((one) => isGuarded(one));
  const keyed = candidates.map((one) => ({
    one,
    tier: tierOf(one),
    key: [
      Number(one.role === 'fallback'),
      tierOf(one),
      ROLES.indexOf(one.role),
      Number(one.match.type !== 'exact'),
      -weightOf(
        one,
        guards.filter((guard) => tierOf(guard) === tierOf(one)),
      ),
      Number(!isGuarded(one)),
    ],
  }));
  const sorted = keyed.toSorted(
    (a, b) => a.key.map((part, index) => part - (b.key[index] ?? 0)).find((step) => step !== 0) ?? 0,
  );
  const places = new Map<string, Candidate>();
  const kept: typeof keyed = [];
  const losses: Loss[] = [];
  for (const entry of sorted) {
    const { one, tier } = entry;
    const above =
      tier === 0 || one.role === 'fallback'
        ? undefined
        : kept.find((other) => other.tier < tier && covers(other.one, one));
    const winner = places.get(placeOf(one)) ?? above?.one;
    if (winner !== undefined) losses.push({ loser: one, winner });
    // An expression may leave some requests over.
    if (winner !== undefined && (winner !== above?.one || winner.match.type !== 'regex')) continue;
    places.set(placeOf(one), one);
    kept.push(entry);
  }
  return { kept: kept.map(({ one }) => one), losses };
}

function placeOf({ role, match: { type, path } }: Candidate): string {
  if (role === 'fallback') return role;
  if (type === 'regex') return `regex ${path}`;
  return `${type} ${type === 'exact' ? canonicalPath(path) : withSlash(canonicalPath(path))}`;
}

/** The path's length. An open expression such as `/?(.*)` stays behind the guards of more specific paths, however long it is. */
function weightOf(one: Candidate, guards: readonly Candidate[]): number {
  if (one.match.type !== 'regex' || isGuarded(one)) return lengthOf(one);
  const start = literalPrefix(one.match).toLowerCase();
  const within = guards.filter(({ match }) => {
    const other = literalPrefix(match).toLowerCase();
    return other.length > start.length && other.startsWith(start);
  });
  return within.reduce((least, guard) => Math.min(least, lengthOf(guard)), lengthOf(one));
}

function lengthOf({ match, written }: Candidate): number {
  if (match.type === 'regex') return Buffer.byteLength(written);
  return Math.max(1, withSlash(canonicalPath(written)).replaceAll(/%../g, '%').length - 1);
}

function covers({ match }: Candidate, other: Candidate): boolean {
  const start = canonicalPath(literalPrefix(other.match));
  if (match.type === 'regex') return start.startsWith(canonicalPath(literalPrefix(match)));
  return (
    match.type === 'prefix' &&
    (other.match.type === 'regex' ? start : withSlash(start)).startsWith(withSlash(canonicalPath(match.path)))
  );
}
