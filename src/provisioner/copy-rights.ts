import { createHmac } from 'node:crypto';
import { isMirrored } from '../api/mirror-record.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { copiesOf, parseCopyName, sourceOf } from '../api/volume-copies.ts';

/** A board writes the copies of a volume's claim, or reads the copy that the volume begins with. */
export type CopyUse = 'write' | 'read';

/** The repository that the volume's board may use in this way; undefined when there is none. */
export function repositoryFor(volume: PersistentVolume, use: CopyUse): string | undefined {
  const { claimRef, local } = volume.spec ?? {};
  // A released volume's claim is gone, and its name may be that of another claim by now.
  if (claimRef === undefined || (local === undefined && !isMirrored(volume)) || volume.status?.phase === 'Released')
    return undefined;
  const claim = use === 'write' ? claimRef.name : parseCopyName(sourceOf(volume) ?? '')?.claim;
  return claim === undefined ? undefined : copiesOf(claimRef.namespace ?? '', claim);
}

/** The password that opens one repository alone. It tells nothing of the owner's, which opens all. */
export function passwordFor(copies: string, ownersPassword: string): string {
  return createHmac('sha256', ownersPassword).update(`bramble copies ${copies}`).digest('base64url');
}

/** Whether a board with this use may send the request. Keys and config are the control boards' to change. */
export function mayRequest(use: CopyUse, method: string, type: string): boolean {
  if (method === 'GET' || method === 'HEAD') return type !== '';
  return use === 'write' && ['data', 'index', 'locks', 'snapshots'].includes(type);
}
