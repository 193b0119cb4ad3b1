import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Maker, openTwinCluster, type TwinCluster } from '../test/cli/twin/twin-cluster.ts';

const CHECKOUT = join(import.meta.dirname, '..');
let released: string | undefined;

/** Bramble, and upstream where BRAMBLE_TWIN_DIR names the folder of its programs. */
export const MAKERS: readonly Maker[] =
  process.env['BRAMBLE_TWIN_DIR'] === undefined ? ['bramble'] : ['bramble', 'upstream'];

/** Makes the JavaScript that a release has. Gives the entry. */
export function build(folder: string): string {
  execFileSync('sh', [join(CHECKOUT, 'scripts/build.sh'), join(folder, 'dist')], { stdio: ['ignore', 2, 2] });
  symlinkSync(join(CHECKOUT, 'package.json'), join(folder, 'package.json'));
  return join(folder, 'dist/src/main.js');
}

/** A cluster whose parts run as users get them: from the sources, each would hold a compiler for TypeScript as well. */
export async function openReleasedCluster(): Promise<TwinCluster> {
  if (released === undefined) {
    const folder = mkdtempSync(join(tmpdir(), 'bramble-bench-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    released = build(folder);
  }
  return openTwinCluster(released);
}
