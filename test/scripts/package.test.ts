import { execFile } from 'node:child_process';
import { cp, mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import t, { type Test } from 'tap';
import { IS_LONG, ONLY_LONG } from '../runner/long.ts';

const run = promisify(execFile);
const CHECKOUT = join(import.meta.dirname, '../..');
const MADE = new Set(['.git', '.rack', '.tap', 'dist', 'node_modules', 'src/api/schema/definitions.json']);
const LONG = { timeout: 420_000 };
t.setTimeout(2 * LONG.timeout);

/** What somebody's shell has: the system's Node and npm, not those of this checkout, and no settings of the npm that runs the tests. */
function plainEnv(): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(
    ([name]) => !/^(?:npm_(?!config_(?:registry|cafile))|NODE_OPTIONS)/i.test(name),
  );
  const path = (process.env['PATH'] ?? '').split(':').filter((folder) => !folder.includes('node_modules'));
  return { ...Object.fromEntries(own), PATH: path.join(':') };
}

/** Folders to install from and to, which go with the test. */
async function freshClone(t: Test) {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-package-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const [clone, prefix] = [join(folder, 'clone'), join(folder, 'prefix')];
  // What a clone has: .gitignore names the rest.
  await cp(CHECKOUT, clone, { recursive: true, filter: (path) => !MADE.has(relative(CHECKOUT, path)) });
  return { folder, clone, prefix, options: { env: plainEnv(), maxBuffer: 2 ** 26 } };
}

/** Gives a clone this checkout's packages, which spares installing them. */
async function lendPackages(clone: string): Promise<void> {
  await symlink(join(CHECKOUT, 'node_modules'), join(clone, 'node_modules'));
}

void t.test('npm installs a program from a Git repository', { ...LONG, ...ONLY_LONG }, async (t) => {
  const { folder, clone, prefix, options } = await freshClone(t);
  const own = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  for (const words of [
    ['init', '-q'],
    ['add', '-A'],
    [...own, 'commit', '-q', '-m', 'all'],
  ])
    await run('git', words, { ...options, cwd: clone });
  const argv = ['install', '--global', '--install-links', '--prefix', prefix, `git+file://${clone}`];
  await run('npm', argv, { ...options, cwd: folder });
  const { stdout } = await run(join(prefix, 'bin/bramble'), ['--help'], { ...options, cwd: '/' });
  t.match(stdout, /^Usage: bramble /);
});

void t.test('npm packs a clone, and installs a program that works from any folder', LONG, async (t) => {
  const { folder, clone, prefix, options } = await freshClone(t);
  if (!IS_LONG) await lendPackages(clone);
  await run('npm', ['pack', '--pack-destination', folder], { ...options, cwd: clone });
  const [archive = ''] = (await readdir(folder)).filter((name) => name.endsWith('.tgz'));
  await run('npm', ['install', '--global', '--prefix', prefix, join(folder, archive)], { ...options, cwd: folder });

  const { stdout } = await run(join(prefix, 'bin/bramble'), ['--help'], { ...options, cwd: '/' });
  t.match(stdout, /^Usage: bramble /);
  t.match(stdout, /^ {2}up \[options\] /m, 'the rack is in it');
  const packages = await readdir(join(prefix, 'lib/node_modules/bramble/node_modules'));
  t.match(packages.filter((name) => !name.startsWith('.')).join(), /^node-linux-[^,]+$/, 'Node is all that it needs');
});
