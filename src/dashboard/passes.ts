import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Secret } from '../api/objects.ts';
import { ignoring, isReason, StatusError } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Caller } from '../client/delegated/authenticator.ts';
import { secrets } from '../client/resources.ts';

/**
 * A pass lets a browser act as a user. It is a Secret in kube-system, so every control board honours it and deleting it withdraws
 * it. The browser has a code, `ID.SECRET`; the Secret has only its hash.
 */
export interface Pass {
  /** A link works once and becomes a session. A family link works on any number of devices. */
  readonly kind: 'link' | 'session' | 'family';
  readonly user: Caller;
  /** Null: never. */
  readonly endsMs: number | null;
  /** When the session ends that a link becomes. */
  readonly sessionEndsMs?: number | null;
}

export interface StoredPass extends Pass {
  readonly id: string;
  readonly secret: Secret;
}

export const LINK_MS = 10 * 60_000;
const PASSES_MAX = 200;
const NAMESPACE = 'kube-system';
const TYPE = 'bramble/page-pass';
const PREFIX = 'bramble-page-';
const CODE = /^([a-z0-9][a-z0-9-]{0,39})\.[\w-]{22}$/;

/**
 * Stores a new pass and gives its code. Passes that have ended are deleted on the way.
 * @throws StatusError AlreadyExists for an id in use; TooManyRequests beyond 200 passes
 */
export async function createPass(
  client: ApiClient,
  pass: Pass,
  nowMs: number,
  id = randomBytes(4).toString('hex'),
): Promise<string> {
  const all = await listPasses(client);
  const ended = all.filter((one) => hasEnded(one, nowMs));
  for (const one of ended) await withdrawPass(client, one.id).catch(ignoring('NotFound'));
  if (all.length - ended.length >= PASSES_MAX)
    throw new StatusError('TooManyRequests', `there are ${PASSES_MAX} links and sessions: see "bramble page list"`);
  const code = newCode(id);
  const metadata = { namespace: NAMESPACE, name: PREFIX + id };
  await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, type: TYPE, data: dataOf(pass, code) });
  return code;
}

export async function listPasses(client: ApiClient): Promise<readonly StoredPass[]> {
  const { items } = await client.list(secrets, { namespace: NAMESPACE, fieldSelector: `type=${TYPE}` });
  return items.flatMap((secret) => passOf(secret) ?? []);
}

/** @throws StatusError NotFound */
export async function withdrawPass(client: ApiClient, id: string): Promise<void> {
  await client.delete(secrets, { namespace: NAMESPACE, name: PREFIX + id });
}

/** The pass that the code opens; undefined if it is wrong, has ended or was withdrawn. */
export async function findPass(client: ApiClient, code: string, nowMs: number): Promise<StoredPass | undefined> {
  const [, id] = CODE.exec(code) ?? [];
  if (id === undefined) return undefined;
  // The server's cache answers while the store elects a leader, but may not have a pass that was just written.
  for (const options of [{ resourceVersion: '0' } as const, {}]) {
    const secret = await client.get(secrets, NAMESPACE, PREFIX + id, options).catch(ignoring('NotFound'));
    const pass = secret && isHashOf(secret, code) ? passOf(secret) : undefined;
    if (pass !== undefined) return hasEnded(pass, nowMs) ? undefined : pass;
  }
  return undefined;
}

/** Turns a link into a session with a new code. Undefined when another browser was first. */
export async function redeemLink(client: ApiClient, link: StoredPass): Promise<string | undefined> {
  const code = newCode(link.id);
  const session: Pass = { kind: 'session', user: link.user, endsMs: link.sessionEndsMs ?? null };
  try {
    await client.update(secrets, { ...link.secret, data: dataOf(session, code) });
    return code;
  } catch (error) {
    if (isReason(error, 'Conflict') || isReason(error, 'NotFound')) return undefined;
    throw error;
  }
}

/** A link for people who may only look: its group has the role `bramble:family`. */
export function familyPass(name: string): Pass {
  const user = { username: `bramble:family:${name}`, uid: '', groups: ['bramble:family'], extra: {} };
  return { kind: 'family', user, endsMs: null };
}

export function hasEnded({ endsMs }: Pass, nowMs: number): boolean {
  return endsMs !== null && !(nowMs < endsMs);
}

function newCode(id: string): string {
  return `${id}.${randomBytes(16).toString('base64url')}`;
}

function hashOf(code: string): Buffer {
  return createHash('sha256').update(code).digest();
}

function isHashOf({ data }: Secret, code: string): boolean {
  const [stored, given] = [Buffer.from(data?.['hash'] ?? '', 'base64'), hashOf(code)];
  return stored.length === given.length && timingSafeEqual(stored, given);
}

function dataOf(pass: Pass, code: string): Record<string, string> {
  return { pass: Buffer.from(JSON.stringify(pass)).toString('base64'), hash: hashOf(code).toString('base64') };
}

/** Undefined for a Secret that is no pass. */
function passOf(secret: Secret): StoredPass | undefined {
  const name = secret.metadata?.name ?? '';
  if (secret.type !== TYPE || !name.startsWith(PREFIX)) return undefined;
  try {
    const pass = JSON.parse(Buffer.from(secret.data?.['pass'] ?? '', 'base64').toString()) as Pass;
    const isWhole = typeof pass.user.username === 'string' && Array.isArray(pass.user.groups);
    return isWhole ? { ...pass, id: name.slice(PREFIX.length), secret } : undefined;
  } catch {
    return undefined;
  }
}
