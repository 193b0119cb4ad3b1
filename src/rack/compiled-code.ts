import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { followProgram } from './follow-program.ts';
import type { RackPaths } from './rack-paths.ts';

/** Whether this is an installed package, which has compiled code and no source. */
export function isInstalled(checkout: string): boolean {
  return !existsSync(join(checkout, 'src/main.ts'));
}

/**
 * Compiles the checkout into its `dist/`, which boards run as they run a release: TypeScript, and a file per module, would
 * cost each process memory and time. Takes as long as it takes. @throws RackError with what the bundler says
 */
export async function compileCode({ checkout }: RackPaths, signal: AbortSignal): Promise<void> {
  if (isInstalled(checkout)) return;
  await followProgram(['sh', join(checkout, 'scripts/build.sh')], () => undefined, signal);
}
