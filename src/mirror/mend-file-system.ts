import { execAny } from '../host/exec.ts';

/** e2fsck reads every inode and folder, perhaps from a card. */
const CHECK = { timeoutMs: 60 * 60_000 };
/**
 * ext4 writes its superblock in place, as two sectors with the checksum in the second. A power cut between them leaves two valid
 * halves, which neither the kernel nor `e2fsck -p` accepts. Marking the file system as unclean writes a new checksum.
 */
const MEND_TORN = 'debugfs -w -n -R dirty "$0" >&2; e2fsck -fp "$0"';
/** e2fsck's codes up to this one say that no error is left. */
const MENDED_MAX = 2;
const WORDS_MAX = 400;

/** What a check has found, in words for the claim's owner. */
export interface Mending {
  readonly isMended: boolean;
  readonly message: string;
}

/**
 * Checks an unmounted ext4 whose superblock is torn or has noted errors, and repairs what needs no question, as upstream's kubelet
 * does. An unclean stop alone needs no check: the kernel replays the journal.
 * @returns undefined when no check was needed
 */
export async function mendFileSystem(disk: string): Promise<Mending | undefined> {
  const facts = await execAny(['dumpe2fs', '-h', disk], { ...CHECK, env: { LC_ALL: 'C' } });
  const isTorn = facts.stderr.includes('Superblock checksum does not match');
  if (!isTorn && /^Filesystem state:\s+clean$/m.test(facts.stdout)) return undefined;
  const { code, stdout, stderr } = await execAny(
    isTorn ? ['sh', '-c', MEND_TORN, disk] : ['e2fsck', '-p', disk],
    CHECK,
  );
  const cause = isTorn ? 'its superblock was half written' : 'it was not marked as clean';
  if (code !== null && code <= MENDED_MAX)
    return { isMended: true, message: `the file system was checked, and is sound now: ${cause}` };
  const words = `${stdout} ${stderr}`.replaceAll(`${disk}: `, '').replaceAll(/\s+/g, ' ').trim().slice(-WORDS_MAX);
  return {
    isMended: false,
    message: `e2fsck could not repair the file system; if this repeats, restore the claim from a backup: ${words}`,
  };
}
