/**
 * Shortens the start of the test files that are named on the command line: bundles tap, and fills Node's compile cache with the files
 * and all that they import. It runs none of them. A process that meets a TypeScript file without a cache entry must load the type
 * stripper, which takes longer than most test files do.
 */
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { BUNDLED_TAP } from './bundled-tap.ts';

const REQUIRE = "import { createRequire as requireAt } from 'node:module'; const require = requireAt(import.meta.url);";
/** Node compiles a whole graph before it links it, and links it before it runs any of it. */
const UNLINKABLE = "import { nothing } from 'node:os';";

await build({
  stdin: { contents: "export * from 'tap'; export { default } from 'tap';", resolveDir: import.meta.dirname },
  outfile: BUNDLED_TAP,
  bundle: true,
  format: 'esm',
  platform: 'node',
  banner: { js: REQUIRE },
});
const imports = process.argv.slice(2).map((path) => `import ${JSON.stringify(pathToFileURL(path))};`);
try {
  await import(`data:text/javascript,${encodeURIComponent([...imports, UNLINKABLE].join('\n'))}`);
} catch (error) {
  if (!String(error).includes("export named 'nothing'")) throw error;
}
