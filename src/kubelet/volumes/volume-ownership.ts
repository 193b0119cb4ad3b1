import { lstat } from 'node:fs/promises';
import type { Pod } from '../../api/objects.ts';
import { exec } from '../../host/exec.ts';

/** A large volume on a slow card. */
const TIMEOUT_MS = 10 * 60_000;
const GROUP_WRITES = 0o2070;

/**
 * Makes everything in a volume the pod's group's, so that a container with any user may write (SetVolumeOwnership). Nothing
 * without fsGroup; with `OnRootMismatch` only where the folder itself is not so yet.
 *
 * @param policy holds for a pod that names no fsGroupChangePolicy
 */
export async function giveVolumeToGroup(
  path: string,
  { spec }: Pod,
  policy: 'Always' | 'OnRootMismatch' = 'Always',
): Promise<void> {
  const { fsGroup, fsGroupChangePolicy = policy } = spec?.securityContext ?? {};
  if (fsGroup === undefined) return;
  if (fsGroupChangePolicy === 'OnRootMismatch') {
    const { gid, mode } = await lstat(path);
    if (gid === fsGroup && (mode & GROUP_WRITES) === GROUP_WRITES) return;
  }
  const options = { timeoutMs: TIMEOUT_MS };
  await exec(['chgrp', '--no-dereference', '--recursive', String(fsGroup), path], options);
  await exec(['find', path, '!', '-type', 'd', '!', '-type', 'l', '-exec', 'chmod', 'ug+rw', '{}', '+'], options);
  // The folder itself comes last: OnRootMismatch takes it as the sign that all is done.
  await exec(['find', path, '-depth', '-type', 'd', '-exec', 'chmod', 'ug+rwx,g+s', '{}', '+'], options);
}
