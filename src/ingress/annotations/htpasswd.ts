import { Buffer } from 'node:buffer';
import type { User } from '../plan/route-plan.ts';

/** One check holds a thread of the engine, and HAProxy ends itself when a thread stands still for two seconds. */
const BCRYPT_COST_MAX = 12;
const SHA_ROUNDS_MAX = 100_000;
const CRYPT_DIGITS = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
/** The order in which Apache's MD5 scheme writes the digest's bytes, three to four digits. */
const APR1_ORDER = [[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11]];
const SHA1_BYTES = 20;

/** The users of an htpasswd file, and a sentence for each line that cannot be used. The first line of a name counts. */
export function readHtpasswd(text: string): { users: User[]; faults: string[] } {
  const users = new Map<string, User>();
  const faults: string[] = [];
  for (const [index, line] of text
    .split('\n')
    .map((one) => one.replace(/\r$/, ''))
    .entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const [, name, hash = ''] = /^([^:\p{Cc}]{1,255}):([^:]*)/u.exec(line) ?? [];
    const read = name === undefined ? 'is not NAME:HASH' : readHash(hash.startsWith('{PLAIN}') ? hash : hash.trim());
    if (typeof read === 'string') faults.push(`line ${index + 1} ${read}`);
    else if (name !== undefined && !users.has(name)) users.set(name, { name, ...read });
  }
  return { users: [...users.values()], faults };
}

function readHash(text: string): Omit<User, 'name'> | string {
  if (/^\{PLAIN\}./.test(text)) return { scheme: 'plain', hash: hex(text.slice('{PLAIN}'.length)), salt: '' };
  const sha1 = Buffer.from(/^\{S?SHA\}([+/\w]+=*)$/.exec(text)?.[1] ?? '', 'base64');
  if (sha1.length >= SHA1_BYTES)
    return { scheme: 'sha1', hash: sha1.toString('hex', 0, SHA1_BYTES), salt: sha1.toString('hex', SHA1_BYTES) };
  const [, salt = '', digits] = /^\$apr1\$([^$]{0,8})\$([./\dA-Za-z]{22})$/.exec(text) ?? [];
  if (digits !== undefined) return { scheme: 'apr1', hash: apr1Digest(digits), salt: hex(salt) };
  const cost = /^\$2[aby]\$(0[4-9]|[1-3]\d)\$[./\dA-Za-z]{53}$/.exec(text)?.[1];
  if (Number(cost) > BCRYPT_COST_MAX) return `has bcrypt of cost ${cost}: a board takes ${BCRYPT_COST_MAX} at most`;
  const sha = /^\$[156]\$(?:rounds=(\d+)\$)?[^$\s=]{0,16}\$[./\dA-Za-z]{22,86}$/.exec(text);
  if (Number(sha?.[1]) > SHA_ROUNDS_MAX) return `has more than ${SHA_ROUNDS_MAX} rounds`;
  const isCrypt = cost !== undefined || sha !== null || /^[./\dA-Za-z]{13}$/.test(text);
  return isCrypt ? { scheme: 'crypt', hash: text, salt: '' } : 'has no hash that htpasswd makes';
}

function apr1Digest(digits: string): string {
  const digest = Buffer.alloc(16);
  for (const [group, places] of APR1_ORDER.entries()) {
    const value = Array.from(digits.slice(group * 4, group * 4 + 4)).reduceRight(
      (sum, digit) => sum * 64 + CRYPT_DIGITS.indexOf(digit),
      0,
    );
    for (const [index, place] of places.toReversed().entries()) digest[place] = (value >> (8 * index)) & 255;
  }
  return digest.toString('hex');
}

function hex(text: string): string {
  return Buffer.from(text).toString('hex');
}
