import type { Request, Wish } from './generate.ts';

/** The rules of docs/ingress.md in a few lines, over hosts and paths as nginx has read them. */

/** The Ingress that a request for this host and path belongs to. */
export function routeFor(all: readonly Wish[], host: string, path: string): Wish | undefined {
  // An open Ingress that HAProxy refuses is left out. It still holds its host, but serves none.
  const served = all.filter(({ form, guard }) => form !== 'refused' || guard !== 'none');
  const site = [host, host.replace(/^[^.]*/, '*'), ''].find((one) => served.some((wish) => wish.host === one));
  const namespaces = [...new Set(all.filter((wish) => wish.host === site).map(({ namespace }) => namespace))];
  for (const namespace of namespaces) {
    const own = served.filter((wish) => wish.host === site && wish.namespace === namespace);
    const score = (wish: Wish): number =>
      (wish.form === 'exact' ? 1000 : lengthOf(wish, own)) + (wish.guard === 'none' ? 0 : 0.5);
    const [best] = own.filter((wish) => matches(wish, path)).toSorted((a, b) => score(b) - score(a));
    if (best !== undefined) return best;
  }
  return undefined;
}

/** The status that the route gives this client. */
export function statusFor(wish: Wish | undefined, { isAllowedSource, hasPassword }: Request): number {
  if (wish === undefined) return 404;
  if (wish.guard === 'closed' || wish.form === 'refused') return 503;
  if (wish.guard === 'source' && !isAllowedSource) return 403;
  if (wish.guard === 'password' && !hasPassword) return 401;
  return wish.hasService ? 200 : 503;
}

function matches({ form, path: own }: Wish, path: string): boolean {
  if (form === 'exact') return path === own;
  const fold = (text: string): string =>
    form === 'prefix' ? text : text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  if (form === 'refused') return fold(path).startsWith(`${own}/`);
  // PCRE's `$` also matches before a last line end.
  return own === '/' || `${fold(path)}/`.startsWith(`${own}/`) || (form === 'regex' && fold(path) === `${own}\n`);
}

/** The longest path wins; an open expression counts as no longer than any guard of a more specific path. */
function lengthOf(wish: Wish, others: readonly Wish[]): number {
  const own = Buffer.byteLength(wish.sketch.path ?? '');
  if (wish.form !== 'regex' || wish.guard !== 'none') return own;
  const literal = ({ form, path }: Wish): string => (form === 'refused' ? `${path}/` : path);
  const guards = others.filter(
    (other) => other.guard !== 'none' && literal(other) !== wish.path && literal(other).startsWith(wish.path),
  );
  return Math.min(
    own,
    ...guards.map((guard) => (guard.form === 'exact' ? Buffer.byteLength(guard.path) : lengthOf(guard, []))),
  );
}
