import type { Random } from '../../sim/raft/random.ts';
import type { Sketch } from '../rig/objects.ts';

/** `closed`: a guard that cannot be followed. */
export type Guard = 'none' | 'source' | 'password' | 'closed';

/** One Ingress with one path, as the model sees it. The list of all is in the order of their age. */
export interface Wish {
  readonly name: string;
  readonly namespace: string;
  readonly host: string;
  /** `regex` matches `path` by segments, ignoring case. `refused` is an expression that HAProxy does not take. */
  readonly form: 'prefix' | 'exact' | 'regex' | 'refused';
  readonly path: string;
  readonly guard: Guard;
  readonly hasService: boolean;
  /** The Ingress itself. It sends its name to the app as `X-Forwarded-Prefix`. */
  readonly sketch: Sketch;
}

export interface Request {
  readonly host: string;
  /** One character a byte. */
  readonly path: string;
  readonly isAllowedSource: boolean;
  readonly hasPassword: boolean;
}

export const ALLOWED_SOURCE = '127.0.0.9';

const HOSTS = ['one.test', 'two.test', '*.wild.test', 'a.wild.test', ''];
const ASKED_HOSTS = ['one.test', 'two.test', 'a.wild.test', 'b.wild.test', 'c.b.wild.test', 'else.test'];
const SEGMENTS = ['admin', 'api', 'x', 'bücher', 'my files', "it's", 'a.b'];
const BAD_EXPRESSIONS = [String.raw`([\w-.]+)`, '(a{70000})', String.raw`[\B]`, '(?<=a+)b', '(('];
const GUARDS: Readonly<Record<Guard, readonly Readonly<Record<string, string>>[]>> = {
  none: [
    {},
    { 'proxy-body-size': '0' },
    { 'limit-rps': '5' },
    { 'proxy-read-timeout': 'long\nbackend x' },
    { 'upstream-vhost': "'#%[env(A)]" },
    { 'cors-max-age': '-1', 'enable-cors': 'true' },
  ],
  source: [
    { 'whitelist-source-range': ALLOWED_SOURCE },
    { 'allowlist-source-range': `::/0, ${ALLOWED_SOURCE}/32,` },
    { 'whitelist-source-range': [...Array.from({ length: 70 }, (_, i) => `10.${i}.0.0/16`), ALLOWED_SOURCE].join() },
  ],
  password: [
    { 'auth-type': 'basic', 'auth-secret': 'users' },
    { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-realm': `'"\\ %[src] #` },
  ],
  closed: [
    { 'auth-type': 'basic', 'auth-secret': 'missing' },
    { 'whitelist-source-range': 'everybody' },
    { 'configuration-snippet': 'deny all;' },
    { 'auth-url': 'http://gone.home.svc/' },
    { 'traefik.ingress.kubernetes.io/router.middlewares': 'auth' },
  ],
};

export function drawWishes(random: Random, count: number): Wish[] {
  return Array.from({ length: count }, (_, index) => {
    const form = random.oneIn(15) ? 'refused' : pick(random, ['prefix', 'prefix', 'prefix', 'exact', 'regex'] as const);
    const segments = Array.from({ length: Math.max(random.below(3), Number(form === 'refused')) }, () =>
      pick(random, SEGMENTS),
    );
    const path = `/${segments.join('/')}`;
    const guard = pick(random, ['none', 'none', 'none', 'source', 'password', 'closed'] as const);
    const [name, namespace, host] = [`i${index}`, random.oneIn(5) ? 'other' : 'home', pick(random, HOSTS)];
    const hasService = !random.oneIn(12);
    const escaped = path.replaceAll('.', String.raw`\.`);
    const written = {
      prefix: path,
      exact: path,
      regex: path === '/' ? '/(.*)' : `${escaped}(/|$)(.*)`,
      refused: `${escaped}/${pick(random, BAD_EXPRESSIONS)}${index}`,
    }[form];
    const isRegex = form === 'regex' || form === 'refused';
    const annotations = { ...pick(random, GUARDS[guard]), 'x-forwarded-prefix': name, 'use-regex': String(isRegex) };
    const pathType = form === 'exact' ? 'Exact' : isRegex ? 'ImplementationSpecific' : 'Prefix';
    const sketch: Sketch = {
      name,
      namespace,
      host,
      path: written,
      pathType,
      annotations,
      service: hasService ? 'a' : 'gone',
    };
    return { name, namespace, host, form, path, guard, hasService, sketch };
  });
}

/** Mostly a path that some Ingress names, spelled in some other way. */
export function drawRequest(random: Random, wishes: readonly Wish[]): Request {
  const named = pick(random, wishes)
    .path.split('/')
    .filter((segment) => segment !== '');
  const segments = random.oneIn(2) ? named : [...named, pick(random, SEGMENTS)];
  const isPlain = random.oneIn(4);
  const odd = (usual: string, others: readonly string[], chance: number): string =>
    !isPlain && random.oneIn(chance) ? pick(random, others) : usual;
  const spell = (segment: string): string =>
    Array.from(Buffer.from(odd(segment, [segment.toUpperCase()], 12)), (byte) => {
      const encoded = `%${byte.toString(16)}`;
      if (byte === 32) return encoded;
      return odd(
        byte > 127 ? encoded : String.fromCharCode(byte),
        [encoded, encoded.toUpperCase(), String.fromCharCode(byte)],
        10,
      );
    }).join('');
  const separators = [
    '//',
    '/./',
    '/x/../',
    '/%2e/',
    '/y/%2E%2e/',
    '%2f',
    '/admin/..%2F',
    '/../',
    '/z//../',
    '\\',
    '%5c',
    '/;a/',
    '/..;/',
    '/.../',
  ];
  const ends = ['/', '//', '/.', '/..', ';x', '%00', '%', '%0a', '?a=/../admin', '%3f', '%252e', '%23', '.'];
  const path = segments.map((segment) => odd('/', separators, 3) + spell(segment)).join('') + odd('', ends, 3);
  const host = pick(random, ASKED_HOSTS);
  return {
    host: odd(host, [host.toUpperCase(), `${host}.`, `${host}:80`, `${host}.:8080`], 4),
    path: path.startsWith('/') ? path : `/${path}`,
    isAllowedSource: random.oneIn(3),
    hasPassword: random.oneIn(3),
  };
}

function pick<T>(random: Random, list: readonly T[]): T {
  const one = random.pick(list);
  if (one === undefined) throw new Error('nothing to pick from');
  return one;
}
