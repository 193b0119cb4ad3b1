import { type Authority, createAuthority, createKey, crossSign, publicKeyOf } from '../pki/pki.ts';
import type { ControlKeys } from './authorities.ts';

/** The keys before and after a rotation. */
export interface Rotation {
  readonly old: ControlKeys;
  readonly next: ControlKeys;
}

/**
 * Each stage reaches all boards before the next begins, so that boards of neighbouring stages always accept each other:
 * `trust` the new keys too, `sign` with them, `retire` the old ones.
 */
export type Stage = 'trust' | 'sign' | 'retire';

/** Makes new authorities and a new key for tokens. */
export async function planRotation(old: ControlKeys, nowMs: number): Promise<Rotation> {
  // TLS libraries find an issuer by its name.
  const authority = async (name: string): Promise<Authority> => createAuthority(`${name}@${nowMs}`, nowMs);
  const cluster = await authority('kubernetes');
  const next = {
    cluster,
    store: await authority('etcd-ca'),
    frontProxy: await authority('front-proxy-ca'),
    serviceAccountKey: await createKey(),
    crossPem: await crossSign(cluster.certPem, old.cluster),
    ringKey: old.ringKey ?? old.cluster.keyPem,
  };
  return { old, next };
}

/** The keys of a control board at a stage. */
export function keysAt(stage: Stage, { old, next }: Rotation): ControlKeys {
  if (stage === 'retire') return next;
  const [signing, other] = stage === 'trust' ? [old, next] : [next, old];
  const both = (name: 'cluster' | 'store' | 'frontProxy'): Authority => ({
    keyPem: signing[name].keyPem,
    certPem: signing[name].certPem + other[name].certPem,
  });
  return {
    ...signing,
    cluster: both('cluster'),
    store: both('store'),
    frontProxy: both('frontProxy'),
    otherTokenKey: publicKeyOf(other.serviceAccountKey),
  };
}
