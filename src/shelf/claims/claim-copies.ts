import { copiesOf, COPY_ASKED } from '../../api/volume-copies.ts';
import { boardFiles } from '../../bootstrap/board-files.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { persistentVolumeClaims } from '../../client/resources.ts';
import { findRepository } from '../../provisioner/copy-target.ts';
import { listCopies } from '../../provisioner/restic.ts';
import { asControlBoard } from './as-control-board.ts';

interface Flags {
  readonly namespace: string;
}

/** Has the claim's board make a copy now. */
export async function copyClaim(client: ApiClient, name: string, { namespace }: Flags): Promise<string> {
  const body = { metadata: { annotations: { [COPY_ASKED]: new Date().toISOString() } } };
  await client.patch(persistentVolumeClaims, { namespace, name }, { type: 'merge', body });
  return `claim ${name} is copied within a minute: kubectl describe pvc ${name} --namespace ${namespace}`;
}

/** The claim's copies, wherever they are, as rows of name and time. Works on control boards. */
export async function listClaimCopies(client: ApiClient, name: string, { namespace }: Flags): Promise<string[][]> {
  const { signal } = new AbortController();
  // This board's own disk may have copies, too.
  const repository = await findRepository(asControlBoard(client, boardFiles(), ''), copiesOf(namespace, name), signal);
  const copies = await listCopies(repository, signal);
  return copies.map(({ id, time }) => [`${name}@${id.slice(0, 8)}`, time]);
}
