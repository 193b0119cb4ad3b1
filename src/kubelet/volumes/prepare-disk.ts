import { StatusError } from '../../api/status.ts';
import { exec, execAny } from '../../host/exec.ts';

/** blkid's code when there is nothing it knows on a disk. */
const BLANK = 2;
/** fsck has found errors that it does not mend by itself; lower codes are harmless. */
const DAMAGED = 4;
const FORMAT_MS = 10 * 60_000;

/** Formats a disk on which nothing is, and mends one that was in use when a plug was pulled. */
export async function prepareDisk(disk: string, type: string, isReadOnly: boolean): Promise<void> {
  const { code, stderr } = await execAny(['blkid', '-p', '-s', 'TYPE', '-s', 'PTTYPE', '-o', 'export', disk]);
  if (code !== 0 && code !== BLANK) throw new Error(`cannot tell what is on ${disk}: ${stderr.trim()}`);
  if (isReadOnly) return;
  const options = { timeoutMs: FORMAT_MS };
  if (code === BLANK) await exec([`mkfs.${type}`, ...(type.startsWith('ext') ? ['-F', '-m0'] : []), disk], options);
  const checked = await execAny(['fsck', '-a', disk], options);
  if (checked.code !== DAMAGED) return;
  const words = checked.stdout.trim().split('\n').at(-1) ?? '';
  throw new StatusError('InternalError', `fsck found errors on ${disk} that a person must mend: ${words}`);
}

/** Has a mounted file system take up all of its disk. */
export async function growFileSystem(disk: string, mountPath: string, type: string): Promise<void> {
  await exec(type === 'xfs' ? ['xfs_growfs', '-d', mountPath] : ['resize2fs', disk], { timeoutMs: FORMAT_MS });
}
