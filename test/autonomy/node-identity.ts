import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { NeighbourLinkOptions } from '../../src/autonomy/neighbour-link.ts';
import { type Authority, issue } from '../../src/pki/pki.ts';

interface Identity {
  readonly name: string;
  readonly address: string;
  readonly trusted: Authority;
  /** The signer, if it is not the trusted authority. */
  readonly by?: Authority;
  readonly group?: string;
}

/** Writes a Node's key and certificate into the folder. */
export async function nodeIdentity(folder: string, identity: Identity): Promise<NeighbourLinkOptions['files']> {
  const { name, address, trusted, by = trusted, group = 'system:nodes' } = identity;
  const made = await issue({
    authority: by,
    subject: { commonName: `system:node:${name}`, organizations: [group] },
    usages: ['server', 'client'],
    altNames: [address],
    nowMs: Date.now(),
    lifetimeMs: 3_600_000,
  });
  const [pair, ca] = [{ cert: join(folder, 'crt'), key: join(folder, 'key') }, join(folder, 'ca')];
  await mkdir(folder, { recursive: true });
  await Promise.all([
    writeFile(pair.cert, made.certPem),
    writeFile(pair.key, made.keyPem),
    writeFile(ca, trusted.certPem),
  ]);
  return { ca, client: pair, server: pair };
}
