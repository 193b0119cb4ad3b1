import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorText } from '../api/error-text.ts';
import { isReason } from '../api/status.ts';
import { secrets } from '../client/resources.ts';
import type { ApiClient } from '../client/api-client.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { Log } from '../process/log.ts';
import { findOwnAddress, isOwnAddress, type OwnAddress } from '../host/own-address.ts';
import { certificatesIn, createKey, publicKeyHash, readCertificate, type Subject } from '../pki/pki.ts';
import { EtcdClient } from '../store/client/etcd-client.ts';
import { isFounding, readControlKeys, writeControlKeys } from './authorities.ts';
import {
  dueCertificates,
  EXPIRED,
  IN_LAST_THIRD,
  localCertificates,
  renewLocalCertificates,
  whyRenew,
} from './board-certificates.ts';
import type { BoardConfig } from './board-config.ts';
import { type BoardFiles, keyPair } from './board-files.ts';
import {
  checkClock,
  dayOf,
  discoverServer,
  type FoundServer,
  readKnownServers,
  writeKnownServers,
} from './discovery.ts';
import { inPresentNetwork, noteNetworks } from './home-networks.ts';
import { founderMember, joinStore, memberUrls, readStoreMember, writeStoreMember } from './join-store.ts';
import { takeNextKeys } from './next-keys.ts';
import { CONTROL_KEYS, controlKeysOf } from './publish.ts';
import { requestCertificate } from './request-certificate.ts';
import { bearerOf, type JoinToken } from './token.ts';

/** Opens a client on one API server, with a bearer token; the caller closes it. */
export type OpenClient = (server: FoundServer, bearer: string) => ApiClient & { close(): void };

interface JoinOptions {
  readonly config: BoardConfig;
  readonly files: BoardFiles;
  readonly openClient: OpenClient;
  readonly log: Log;
}

const AGAIN_MS = 2_000;

/**
 * Makes this board a part of its cluster: founds it, joins it, or sees that it is joined already, and leaves on disk all
 * that the other units need. Runs before them at each start, and keeps trying for as long as it takes: boards may be
 * switched on in any order. What is wrong meanwhile is said once, in one line.
 */
export async function runJoin(options: JoinOptions, signal: AbortSignal): Promise<void> {
  const { config, log } = options;
  let [last, said] = ['', ''];
  for (;;) {
    try {
      await takeNextKeys(options.files);
      const own = await findOwnAddress(config.interfaceName);
      if (own === undefined) throw new Error('this board has no IPv4 address yet');
      if (config.nodeAddress !== undefined && !isOwnAddress(config.nodeAddress))
        throw new Error(`addresses.node is ${config.nodeAddress}, which no interface of this board has`);
      const self = config.nodeAddress === undefined ? own : { ...own, address: config.nodeAddress };
      const here = { ...options, config: inPresentNetwork(config, await noteNetworks(options.files.networks, own)) };
      await (config.role === 'control' ? joinControl(here, self, signal) : joinWorker(here, self, signal));
      return;
    } catch (error) {
      signal.throwIfAborted();
      const why = explain(error);
      // Once is no fault: a cluster that is just being founded does not know its tokens yet.
      if (why === last && why !== said) log.warn('cannot join yet', { why });
      if (why === last) said = why;
      last = why;
    }
    await sleep(AGAIN_MS, undefined, { signal });
  }
}

/** In words that say what to do. */
function explain(error: unknown): string {
  if (isReason(error, 'Unauthorized'))
    return 'the cluster does not take the token: it is mistyped, has expired or was deleted';
  if (isReason(error, 'Forbidden')) return 'the token is not one for boards of this role';
  return errorText(error);
}

async function joinControl(options: JoinOptions, own: OwnAddress, signal: AbortSignal): Promise<void> {
  const { config, files, log } = options;
  let keys = await readControlKeys(files);
  let server: FoundServer | undefined;
  if (keys === undefined) {
    const token = tokenOf(config);
    server = await discover(options, own, signal);
    const client = options.openClient(server, bearerOf(token));
    try {
      keys = controlKeysOf(await client.get(secrets, CONTROL_KEYS.namespace, CONTROL_KEYS.name, { signal }));
    } finally {
      client.close();
    }
    if (publicKeyHash(keys.cluster.certPem) !== token.caHash)
      throw new Error('the cluster gave keys of another authority');
    await writeControlKeys(files, keys);
  }
  if (!isOf(config, keys.cluster.certPem))
    throw new Error('the token is of another cluster than the one this board belongs to');
  checkClockAfter(keys.cluster.certPem);
  const wanted = localCertificates(config, own.address);
  const due = await dueCertificates(files, keys, wanted, Date.now());
  // Peers are asked whether the date is right before any certificate is made: one with wrong dates would keep the board out.
  if (due.some(({ isByDate }) => isByDate))
    await checkClock(await readKnownServers(files.apiServers), publicKeyHash(keys.cluster.certPem));
  // Certificates that are still good are renewed while the board runs: a full card must not keep it from starting.
  if (due.some(({ why }) => why !== IN_LAST_THIRD)) {
    const made = await renewLocalCertificates(files, keys, wanted, Date.now());
    for (const { certificate, why } of made) log.info('made a certificate', { name: certificate.name, why });
  }
  if ((await readStoreMember(files.storeMember, own.address)) !== undefined) return;
  const self = { name: config.name, ...memberUrls(own.address) };
  // Once: a founder whose store is gone joins that of the others.
  if (await isFounding(files)) {
    await writeStoreMember(files.storeMember, founderMember(self));
    log.info('founded the cluster', { cluster: config.clusterName });
    return;
  }
  await joinStoreOf(server ?? (await discover(options, own, signal)), files, self, signal);
  log.info('joined the store as a learner');
}

async function joinStoreOf(
  server: FoundServer,
  files: BoardFiles,
  self: Parameters<typeof joinStore>[1],
  signal: AbortSignal,
): Promise<void> {
  const etcd = new EtcdClient({ endpoints: [`https://${server.address}:2379`], tls: () => storeClientTls(files) });
  try {
    await writeStoreMember(files.storeMember, await joinStore(etcd, self, signal));
  } finally {
    etcd.close();
  }
}

/** The store client's TLS files, read anew at each connection, so that a renewed certificate needs no restart. */
export function storeClientTls(files: BoardFiles): { ca: Buffer; cert: Buffer; key: Buffer } {
  const { cert, key } = keyPair(files, 'store-client');
  return { ca: readFileSync(join(files.pki, 'store-ca.crt')), cert: readFileSync(cert), key: readFileSync(key) };
}

async function joinWorker(options: JoinOptions, own: OwnAddress, signal: AbortSignal): Promise<void> {
  const { config, files } = options;
  const pair = keyPair(files, 'kubelet-client');
  const caPem = await readFileIfThere(join(files.pki, 'ca.crt'));
  let isExpired = false;
  // With the token of another cluster it goes there: what it had is that of control boards that are no more.
  if (caPem !== undefined && isOf(config, caPem)) {
    checkClockAfter(caPem);
    const found = { certPem: await readFileIfThere(pair.cert), keyPem: await readFileIfThere(pair.key) };
    // During a rotation there are two authorities, and either may have signed it.
    const wanted = { subject: nodeSubject(config), altNames: [] };
    const whys = certificatesIn(caPem).map((one) => whyRenew(wanted, { ...found, caPem: one }, Date.now()));
    isExpired = whys.includes(EXPIRED);
    // The agent renews it, and a dead one too while its Node exists.
    if (whys.includes(undefined) || whys.includes(IN_LAST_THIRD) || (isExpired && config.token === undefined)) return;
  }
  await joinByToken(options, own, signal).catch((error: unknown) => {
    if (!isExpired || !isReason(error, 'Unauthorized')) throw error;
  });
}

async function joinByToken(options: JoinOptions, own: OwnAddress, signal: AbortSignal): Promise<void> {
  const { config, files, log } = options;
  const pair = keyPair(files, 'kubelet-client');
  const token = tokenOf(config);
  const server = await discover(options, own, signal);
  await writeFileAtomic(join(files.pki, 'ca.crt'), server.caPem, 0o644);
  const keyPem = await createKey();
  const client = options.openClient(server, bearerOf(token));
  try {
    const certPem = await requestCertificate(
      client,
      {
        keyPem,
        subject: nodeSubject(config),
        signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
        usages: ['digital signature', 'client auth'],
        namePrefix: 'node-csr-',
        onLate: (request) =>
          log.warn('the cluster has not signed this board yet: is its name that of another that runs?', {
            name: config.name,
            approve: `kubectl certificate approve ${request}`,
          }),
      },
      signal,
    );
    await writeFileAtomic(pair.key, keyPem);
    await writeFileAtomic(pair.cert, certPem, 0o644);
  } finally {
    client.close();
  }
  log.info('joined the cluster as a worker', { cluster: config.clusterName });
}

async function discover(options: JoinOptions, own: OwnAddress, signal: AbortSignal): Promise<FoundServer> {
  const { config, files, log } = options;
  const known = await readKnownServers(files.apiServers);
  const found = await discoverServer({ caHash: tokenOf(config).caHash, ownAddress: own.address, known, log }, signal);
  const rest = known.filter((one) => one.address !== found.address);
  await writeKnownServers(files.apiServers, [{ address: found.address, port: found.port }, ...rest]);
  return found;
}

function nodeSubject({ name }: BoardConfig): Subject {
  return { commonName: `system:node:${name}`, organizations: ['system:nodes'] };
}

function tokenOf({ token }: BoardConfig): JoinToken {
  if (token === undefined)
    throw new Error('this board has no token and founds no cluster: run `bramble init` on it, or give it a token');
  return token;
}

/** Whether the board's token, if it has one, is of the cluster of this authority. */
function isOf({ token }: BoardConfig, caPem: string): boolean {
  return token === undefined || publicKeyHash(caPem) === token.caHash;
}

/** @throws Error when the board's clock is before the authority's time */
function checkClockAfter(caPem: string): void {
  const { notBeforeMs } = readCertificate(caPem);
  if (Date.now() < notBeforeMs)
    throw new Error(`this board's clock says ${dayOf(Date.now())}, before the cluster was made: set it`);
}
