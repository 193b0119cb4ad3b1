/** Loaded before each test file: tap comes as the one file that `compile-ahead.ts` makes, since its 250 modules take 0.15 s to load. */
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** tap leaves files below `node_modules/@tapjs` out of the stack of a failure. */
export const BUNDLED_TAP = join(import.meta.dirname, '../../node_modules/.cache/node_modules/@tapjs/bundle.mjs');

const bundle = { url: pathToFileURL(BUNDLED_TAP).href, format: 'module', shortCircuit: true };

registerHooks({
  resolve: (specifier, context, next) => (specifier === 'tap' ? bundle : next(specifier, context)),
});
