import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { EtcdClient } from '../../store/client/etcd-client.ts';
import { revisionIs, EMPTY_PUT, operation } from '../storage/etcd-request.ts';
import { prefixEnd } from '../storage/storage.ts';
import type { ValueCodec } from '../storage/value-codec.ts';
import { type KeyRing, RING_KEY, withNewKey } from './key-ring.ts';
import type { Provider } from './provider.ts';
import { readRing, SECRETS } from './ring-codec.ts';
import { rewriteValues } from './rewrite-values.ts';

/** A key for each API server that can read what is encrypted, by its address. It stays when the server goes. */
const SERVERS = '/bramble/encryption/servers/';
/** API servers that run now, of any program (duties/master-leases.ts). */
const LEASES = '/registry/masterleases/';
const WAIT_MS = 5_000;
const LOOK_MS = 60_000;

type Client = Pick<EtcdClient, 'range' | 'txn' | 'put' | 'memberList'>;

export interface EncryptionOptions {
  readonly client: Client;
  readonly codec: ValueCodec;
  /** Opens the ring (ringCipher). */
  readonly cipher: Provider;
  /** Where this API server is reached: on a board, where its member of the store is, too. */
  readonly address: string;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Sees that Secrets get encrypted: makes the first key once every control board has a release that can read what it encrypts, and
 * finishes what a change of keys has left over. Boards are upgraded one by one, and some may be switched off: so it asks for each
 * member of the store whether the API server beside it has ever said that it knows how.
 */
export async function runEncryption(options: EncryptionOptions, signal: AbortSignal): Promise<void> {
  const { client, address, clock, log } = options;
  let isKnown = false;
  while (!signal.aborted) {
    let pauseMs = WAIT_MS;
    try {
      if (!isKnown)
        await client.put({ ...EMPTY_PUT, key: Buffer.from(SERVERS + address), value: Buffer.from('1') }, { signal });
      isKnown = true;
      if (await advanceEncryption(options, signal)) pauseMs = LOOK_MS;
    } catch (error) {
      if (!signal.aborted) log.warn('Secrets are not all encrypted as they should be yet', { error });
    }
    await pause(clock, pauseMs, signal);
  }
}

/** Says, for good, that the API server at this address can read what is encrypted. */
export async function sayKnown(client: Client, address: string, signal: AbortSignal): Promise<void> {
  await client.put({ ...EMPTY_PUT, key: Buffer.from(SERVERS + address), value: Buffer.from('1') }, { signal });
}

/** One step of runEncryption(). @returns whether nothing is left to do */
export async function advanceEncryption(
  { client, codec, cipher, log }: EncryptionOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const { ring, revision } = await readRing(client, signal);
  if (ring === undefined) {
    if (!(await allKnowHow(client, signal))) return false;
    if (await writeRing(client, withNewKey(undefined, cipher), revision, signal))
      log.info('Secrets are encrypted from now on');
    return false;
  }
  if (ring.rewritten === ring.writeWith) return true;
  await finishRewriting(client, codec, signal);
  return true;
}

/** Brings all Secrets to the ring's key, and says so in the ring. @returns how many were written */
export async function finishRewriting(client: Client, codec: ValueCodec, signal: AbortSignal): Promise<number> {
  const { ring, revision } = await readRing(client, signal);
  if (ring === undefined) return 0;
  const written = await rewriteValues(client, codec, SECRETS, signal);
  // Not when the ring has changed meanwhile: then there is more to do.
  await writeRing(client, { ...ring, rewritten: ring.writeWith }, revision, signal);
  return written;
}

/** Replaces the ring if it is still that of this revision; false when somebody else was faster. */
export async function writeRing(
  client: Client,
  ring: KeyRing,
  revision: number,
  signal: AbortSignal,
): Promise<boolean> {
  const key = Buffer.from(RING_KEY);
  const put = { ...EMPTY_PUT, key, value: Buffer.from(JSON.stringify(ring)), lease: 0n };
  const request = { compare: [revisionIs(key, revision)], success: [operation({ requestPut: put })], failure: [] };
  return (await client.txn(request, { signal })).succeeded;
}

async function allKnowHow(client: Client, signal: AbortSignal): Promise<boolean> {
  const known = new Set(await namesBelow(client, SERVERS, signal));
  const members = await client.memberList({ signal });
  // A member that has not started yet says no address.
  const boards = members.map(({ clientUrls: [url] }) => (url === undefined ? '' : new URL(url).hostname));
  const running = await namesBelow(client, LEASES, signal);
  return [...boards, ...running].every((address) => known.has(address));
}

async function namesBelow(client: Client, prefix: string, signal: AbortSignal): Promise<string[]> {
  const range = { key: Buffer.from(prefix), rangeEnd: Buffer.from(prefixEnd(prefix)), keysOnly: true };
  const { kvs } = await client.range(range, { signal });
  return kvs.map(({ key }) => key.toString().slice(prefix.length));
}
