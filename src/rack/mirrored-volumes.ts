import { readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import { unlimitDirtyPages } from '../host/dirty-limit.ts';
import { execAny } from '../host/exec.ts';
import { readFileIfThere } from '../host/file.ts';
import { findBoardProcesses, type ProcessRow, readProcessTable } from './board-process.ts';
import { killProcess } from './kill-process.ts';

/**
 * Ends a board's mirrored volumes just before the board itself, so that the machine gets their loop devices back.
 *
 * The last process of a board unmounts its file systems. Were that the storage daemon, it would wait for itself, unkillable.
 * With the daemon dead, dirty pages are lost as in a power cut, and the loop devices free themselves at the unmount,
 * provided that no file system is frozen.
 */
export async function endMirroredVolumes(boardDir: string): Promise<void> {
  const table = await readProcessTable();
  const { init } = findBoardProcesses(table, boardDir);
  if (init === null) return;
  const board = await pidNamespace(init);
  // The part first: it would answer the end of its daemons.
  for (const { pid } of [...table.filter(isMirrorPart), ...table.filter(isStorageDaemon)])
    if (board !== undefined && (await pidNamespace(pid)) === board) killProcess(pid);
  const mounts = (await readFileIfThere(`/proc/${init}/mounts`).catch(() => '')) ?? '';
  for (const [, device = '', path = ''] of mounts.matchAll(/^(\/dev\/loop\d+) (\/run\/bramble-mirror\/\S+)/gm)) {
    await execAny(['fsfreeze', '--unfreeze', `/proc/${init}/root${path}`]);
    await unlimitDirtyPages(device);
  }
}

function isMirrorPart({ argv }: ProcessRow): boolean {
  return argv.at(-1) === 'mirror';
}

function isStorageDaemon({ argv }: ProcessRow): boolean {
  return basename(argv[0] ?? '') === 'qemu-storage-daemon';
}

async function pidNamespace(pid: number): Promise<string | undefined> {
  return readlink(`/proc/${pid}/ns/pid`).catch(() => undefined);
}
