import { setFlagsFromString } from 'node:v8';
import { restartWithSettings } from './cli/own-settings.ts';
import { PARTS } from './cli/parts.ts';

/** A part by its name alone is run at once: what reads a whole command line would stay in its memory. */
async function main(): Promise<void> {
  const [name, ...rest] = process.argv.slice(2);
  const part = rest.length === 0 ? PARTS.find((one) => one.name === name) : undefined;
  if (part !== undefined) return part.run();
  if (name === 'proxy') leaveOutCompilers();
  if (['store', 'apiserver', 'scheduler', 'controller-manager'].includes(name ?? '')) restartWithSettings();
  const { runCommandLine } = await import('./cli/command-line.ts');
  return runCommandLine();
}

/**
 * V8's compilers bring 7 MB of Node's code into memory, unless told before more code is loaded. Rules for 5,000 Services take a
 * tenth more of processor time without.
 */
function leaveOutCompilers(): void {
  for (const compiler of ['opt', 'maglev', 'sparkplug']) setFlagsFromString(`--no-${compiler}`);
}

main().catch((error: unknown) => {
  process.stderr.write(`bramble: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
