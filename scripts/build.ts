import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { buildPage } from './build-page.ts';
import { notices, packagesOf } from './notices.ts';

/**
 * Makes what boards run: `src/main.ts` and all that it imports, packages too, as a few files without types and comments. A
 * process loads those that it needs, and holds some MB less than with a file per module. Names and lines stay as they are,
 * so that the traces of failures can be read. Types are not checked: `npm run check` does that.
 *
 *   node scripts/build.ts [folder]     (default: dist)
 */
const CHECKOUT = join(import.meta.dirname, '..');
/** Data, and where src/api/schema/load.ts looks for it when its code is in a file of `src/`. */
const DATA = {
  'src/api/schema/definitions.json': 'src/definitions.json',
  'src/api/protobuf/field-numbers.json': 'protobuf/field-numbers.json',
  // The native part of node-pty, which looks for it beside its code.
  'node_modules/node-pty/prebuilds/linux-arm64': 'src/prebuilds/linux-arm64',
  'node_modules/node-pty/prebuilds/linux-x64': 'src/prebuilds/linux-x64',
} as const;
/** What the definitions are made from. */
const DATA_PACKAGES = ['@kubernetes-models/apimachinery', '@kubernetes/client-node', 'kubernetes-models'];
/** For packages of the older kind, which ask for Node's modules so. */
const REQUIRE = `import { createRequire as nodeRequire } from 'node:module';
const require = nodeRequire(import.meta.url);`;

const folder = resolve(process.argv[2] ?? join(CHECKOUT, 'dist'));
const out = join(folder, 'src');
rmSync(out, { recursive: true, force: true });
const { metafile } = await build({
  absWorkingDir: CHECKOUT,
  entryPoints: ['src/main.ts'],
  outdir: out,
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node24',
  charset: 'ascii',
  legalComments: 'none',
  banner: { js: REQUIRE },
  define: { __dirname: 'import.meta.dirname' },
  metafile: true,
  logLevel: 'warning',
});
for (const file of globSync(join(out, '*.js'))) writeFileSync(file, asciiOf(readFileSync(file, 'utf8')));
for (const [from, to] of Object.entries(DATA)) cpSync(join(CHECKOUT, from), join(folder, to), { recursive: true });
const inputs = [...Object.keys(metafile.inputs), ...(await buildPage(join(out, 'page')))];
const packages = [...packagesOf(inputs), ...DATA_PACKAGES.map((name) => `node_modules/${name}`)];
writeFileSync(join(folder, 'NOTICES'), notices(packages.map((path) => join(CHECKOUT, path))));

/**
 * The same code in ASCII: one character beyond makes V8 keep two bytes for each of a file's. esbuild leaves them in
 * regular expressions, where an escape means the same.
 */
function asciiOf(code: string): string {
  return code.replaceAll(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
