import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { CallError } from '../api/board-calls.ts';
import { internalAddressOf, readyControlBoards } from '../api/control-boards.ts';
import { errorText } from '../api/error-text.ts';
import type { ApiClient } from '../client/api-client.ts';
import { nodes } from '../client/resources.ts';
import { boardUrl, callBoardAt, type ClientIdentity, readClientTls, resticFlags } from './board-request.ts';
import type { CopyUse } from './copy-rights.ts';
import { CopyError, type Repository } from './restic.ts';

/** A control board's answer to the call `grant`: the way to one repository. */
export interface Grant {
  readonly place: string;
  readonly password: string;
  /** Where that control board relays the repository. */
  readonly path?: string;
  /** For a kind of place that it cannot relay. */
  readonly direct?: Pick<Repository, 'url' | 'environment'>;
}

/** A board that asks for the copies of its volumes. */
export interface CopyAccessOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly identity: ClientIdentity;
  /** For a file with certificate and key, as restic wants them. */
  readonly runDir: string;
}

/**
 * Asks the control boards, one after the other, for the repositories of one of this board's volumes: one to write, or all that
 * have copies to read.
 *
 * @throws CopyError when none grants them
 */
export async function openCopies(
  { client, nodeName, identity, runDir }: CopyAccessOptions,
  body: { readonly volume: string; readonly use: CopyUse },
  signal: AbortSignal,
): Promise<readonly Repository[]> {
  const boards = readyControlBoards((await client.list(nodes, { signal })).items).toSorted(
    (a, b) => Number(b.metadata?.name === nodeName) - Number(a.metadata?.name === nodeName),
  );
  const own = await readClientTls(identity);
  const flags = await resticFlags(identity, `${runDir}/copies.pem`);
  const failures: unknown[] = [];
  for (const node of boards) {
    const address = internalAddressOf(node) ?? '';
    const tls = { ...own, checkServerIdentity: mustBe(node.metadata?.name ?? '') };
    try {
      const grants = await callBoardAt<readonly Grant[]>({ address, tls }, { name: 'grant', body }, signal);
      return grants.map(({ place, password, path, direct }) =>
        direct === undefined
          ? { place, password, url: `rest:${boardUrl(address)}${path}`, environment: {}, flags, isThere: true }
          : { place, password, ...direct, flags: [], isThere: true },
      );
    } catch (error) {
      signal.throwIfAborted();
      failures.push(error);
    }
  }
  const refusal = failures.find((error) => error instanceof CallError);
  if (refusal !== undefined) throw new CopyError(refusal.message);
  throw new CopyError(`no control board opens the copies: ${errorText(failures[0] ?? 'none is up')}`);
}

/** Every board has a serving certificate of the cluster's authority, so the address alone proves little. */
function mustBe(board: string): (host: string, certificate: PeerCertificate) => Error | undefined {
  return (host, certificate) =>
    checkServerIdentity(host, certificate) ??
    (certificate.subject.CN === `system:node:${board}` ? undefined : new Error(`${host} is not board ${board}`));
}
