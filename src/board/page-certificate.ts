import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { keyPairIn } from '../api/home-authority.ts';
import { whyRenew } from '../bootstrap/board-certificates.ts';
import { type BoardFiles, keyPair } from '../bootstrap/board-files.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { PageCertificate } from '../dashboard/dashboard-options.ts';
import { PAGE_SUBJECT } from '../dashboard/messages.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { HomeAuthority, openHomeAuthority } from '../ingress/certificates/home-authority.ts';
import { issue } from '../pki/pki.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';

interface Options {
  readonly client: ApiClient;
  readonly files: BoardFiles;
  readonly altNames: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
}

const LIFETIME_MS = 365 * 86_400_000;
const CHECK_EVERY_MS = 60_000;
const API_MS = 5000;

/**
 * Gives the page's certificate, signed by the home's authority. It is made for the first visitor and kept on the card, because
 * making one loads a large library. A visitor waits for the API only while this process has no certificate yet.
 */
export function pageCertificate(options: Options): () => Promise<PageCertificate> {
  const { clock, log } = options;
  let current: Promise<PageCertificate> | undefined;
  let checkedMs = -Infinity;
  return async () => {
    if (current !== undefined && clock.monotonicMs() - checkedMs < CHECK_EVERY_MS) return current;
    checkedMs = clock.monotonicMs();
    const before = current;
    const next = renewed(options).catch(async (error: unknown) => {
      log.warn("the page's certificate cannot be checked or renewed now", { error });
      return before ?? kept(options.files);
    });
    current ??= next;
    next.then(
      () => (current = next),
      () => (current = undefined),
    );
    return current;
  };
}

async function renewed({ client, files, altNames, clock }: Options): Promise<PageCertificate> {
  const secret = await openHomeAuthority(client, clock.nowMs(), AbortSignal.timeout(API_MS));
  const [authority, home] = [keyPairIn(secret), new HomeAuthority(secret, clock)];
  // One name outside the authority's constraints, such as an address, would void the whole certificate.
  const signable = altNames.filter((name) => home.maySign(name));
  const wanted = { subject: { commonName: PAGE_SUBJECT }, altNames: [...new Set(signable)] };
  const nowMs = clock.nowMs();
  let pem = (await readFileIfThere(pathOf(files))) ?? '';
  if (whyRenew(wanted, { certPem: pem, keyPem: pem, caPem: authority.certPem }, nowMs) !== undefined) {
    const { certPem, keyPem } = await issue({
      ...wanted,
      authority,
      usages: ['server'],
      nowMs,
      lifetimeMs: LIFETIME_MS,
    });
    pem = certPem + keyPem;
    await writeFileAtomic(pathOf(files), pem);
  }
  return { pem, authorityPem: authority.certPem };
}

/** The last certificate; the API server's if there never was one. */
async function kept(files: BoardFiles): Promise<PageCertificate> {
  const { cert, key } = keyPair(files, 'apiserver');
  const own = await readFileIfThere(pathOf(files));
  return { pem: own ?? (await readFile(cert, 'utf8')) + (await readFile(key, 'utf8')) };
}

function pathOf(files: BoardFiles): string {
  return join(files.pki, 'page.pem');
}
