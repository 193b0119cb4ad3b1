import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { ON_SYSTEM_DISK } from '../../src/provisioner/choose-disk.ts';
import { boardPaths } from '../../src/rack/rack-paths.ts';
import { ForgetfulDisk } from '../fake/forgetful-disk.ts';
import type { Rack } from '../rack/harness.ts';

const DISK_MIB = 2048;
/** The folder of volumes moves into the board's state, so that one disk has both. */
const VOLUMES = '/var/lib/bramble/srv';
const MOVE_VOLUMES = `cp -aT ${ON_SYSTEM_DISK} ${VOLUMES} && echo '${VOLUMES} ${ON_SYSTEM_DISK} none bind' >>/etc/fstab`;

/**
 * The rack, with the volumes and the state of these boards on devices that lose their power with the board: a plug then forgets, reorders
 * and tears what was not flushed. The caller needs mounts of its own (`enterOwnMounts`). `close` gives the boards their old folders back.
 */
export async function withForgetfulDisks(
  rack: Rack,
  boards: readonly string[],
): Promise<Rack & { close(): Promise<void> }> {
  const disks = new Map<string, ForgetfulDisk>();
  for (const board of boards) await rack.exec(board, ['sh', '-c', MOVE_VOLUMES]);
  await rack.pull(...boards);
  for (const [index, board] of boards.entries()) {
    const path = folderOf(rack, board);
    const disk = new ForgetfulDisk(path, (Date.now() % 1000) * boards.length + index);
    await exec(['cp', '-aT', path, `${path}.copy`]);
    await disk.create(DISK_MIB);
    await exec(['cp', '-aT', `${path}.copy`, path]);
    await exec(['sync', '--file-system', path]);
    disks.set(board, disk);
  }
  await rack.plug(...boards);

  const plug = async (...names: string[]): Promise<void> => {
    for (const name of names) await disks.get(name)?.restart();
    await rack.plug(...names);
  };
  return {
    ...rack,
    plug,
    async pull(...names) {
      // The cable first: a board without power cannot tell anybody that its disk has failed.
      await Promise.all(names.map(async (name) => rack.setCable(name, 'down')));
      await Promise.all(names.map(async (name) => disks.get(name)?.fail()));
      await rack.pull(...names);
    },
    async restore() {
      const isOn = await Promise.all(boards.map(async (board) => rack.isPlugged(board)));
      await plug(...boards.filter((_board, index) => isOn[index] === false));
      await rack.restore();
    },
    async close() {
      for (const board of boards) await rack.exec(board, ['sed', '-i', `\\|^${VOLUMES} |d`, '/etc/fstab']);
      await rack.pull(...boards);
      for (const [board, disk] of disks) {
        await disk.remove();
        for (const end of ['copy', 'img', 'device']) await rm(`${folderOf(rack, board)}.${end}`, { recursive: true });
        await rm(join(folderOf(rack, board), basename(VOLUMES)), { recursive: true });
      }
      await rack.restore();
    },
  };
}

function folderOf(rack: Rack, board: string): string {
  return join(boardPaths(rack.paths, board).persistent, 'bramble');
}
