import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { readState } from '../../src/rack/rack-state.ts';
import type { Rack } from '../rack/harness.ts';
import type { App } from './apps.ts';
import { PLAYER, playerImage, programImage } from './images.ts';
import { packagedImage } from './packaged.ts';

/**
 * Brings the images that the apps name to every board that lacks them.
 *
 * @param folder where build.sh has put programs; images are kept there too
 */
export async function installImages(rack: Rack, folder: string, apps: readonly App[]): Promise<void> {
  await mkdir(folder, { recursive: true });
  const tree = await treeOf(rack);
  if (apps.some(({ packaged }) => packaged === undefined)) await install(rack, PLAYER, () => playerImage(tree, folder));
  for (const { programs = [], packaged } of apps)
    for (const name of programs) await installProgram(rack, folder, name, packaged !== undefined);
  for (const name of new Set(apps.flatMap(({ packaged = [] }) => packaged)))
    await install(
      rack,
      `docker.io/library/${name}:1`,
      () => packagedImage(name, tree, folder),
      name !== 'node-exporter',
    );
}

/** Brings one program's image to every board that lacks it, if the program is there. */
export async function installProgram(rack: Rack, folder: string, name: string, isForWorkers = false): Promise<void> {
  const program = join(folder, 'bin', name);
  if (!existsSync(program)) return;
  const tree = await treeOf(rack);
  await install(rack, `docker.io/library/${name}:1`, () => programImage(name, program, tree, folder), isForWorkers);
}

async function treeOf({ paths }: Rack): Promise<string> {
  return join(paths.bases, (await readState(paths))?.base ?? '');
}

async function install(rack: Rack, name: string, make: () => Promise<Buffer>, isForWorkers = false): Promise<void> {
  const workers = rack.layout.boards.filter(({ role }) => role === 'worker');
  const boards = await Promise.all(
    (isForWorkers && workers.length > 0 ? workers : rack.layout.boards).map(async (board) => {
      const images = await rack.exec(board.name, ['ctr', '-n', 'k8s.io', 'images', 'ls', '-q']);
      return images.split('\n').includes(name) ? [] : [board.name];
    }),
  );
  const lacking = boards.flat();
  if (lacking.length === 0) return;
  const file = join(rack.paths.root, 'image.tar');
  await writeFile(file, await make());
  for (const board of lacking) {
    // By a shell, since an archive of a hundred megabytes is no text to pass on.
    const rackCommand = ['node', join(rack.paths.checkout, 'src/main.ts'), 'rack', 'exec', board, '--'];
    const command = [...rackCommand, 'ctr', '-n', 'k8s.io', 'images', 'import', '-'];
    await exec(['sh', '-c', `exec "$@" <"$0" >/dev/null`, file, ...command], { timeoutMs: 600_000 });
  }
}
