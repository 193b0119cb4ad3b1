import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const CHECKOUT = join(import.meta.dirname, '..');
const SOURCE = 'src/dashboard/browser';

/**
 * Bundles the browser's code into compressed files, as `src/dashboard/server/assets.ts` serves them.
 * @returns the paths of the files that went into it
 */
export async function buildPage(folder: string): Promise<string[]> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: CHECKOUT,
    entryPoints: [`${SOURCE}/main.tsx`, `${SOURCE}/styles/page.css`, `${SOURCE}/icon.svg`],
    entryNames: '[name]-[hash]',
    outdir: folder,
    loader: { '.svg': 'copy' },
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: ['es2023', 'safari17', 'firefox128', 'chrome120'],
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  });
  let html = readFileSync(join(CHECKOUT, SOURCE, 'index.html'), 'utf8');
  for (const [path, { entryPoint }] of Object.entries(metafile.outputs))
    if (entryPoint !== undefined) html = html.replace(`"${entryPoint.slice(SOURCE.length)}"`, `"/${basename(path)}"`);
  mkdirSync(folder, { recursive: true });
  for (const { path, contents } of [...outputFiles, { path: 'index.html', contents: html }])
    writeFileSync(join(folder, `${basename(path)}.gz`), gzipSync(contents, { level: 9 }));
  return Object.keys(metafile.inputs);
}
