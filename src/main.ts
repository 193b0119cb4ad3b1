import { setFlagsFromString } from 'node:v8';
import { printableError } from './cli/print.ts';
import { restartWithSettings } from './cli/twin/own-settings.ts';
import { PARTS } from './board/parts.ts';

const TWINS = ['store', 'apiserver', 'scheduler', 'controller-manager'];
/**
 * V8's first compiler keeps machine code of all that ever ran a few times, some MB a part; what runs often goes to the next one
 * anyway. Our young generations are too small to share among threads.
 */
const PART_FLAGS = ['--no-sparkplug', '--no-parallel-scavenge'];

/** A part by its name alone is run at once: what reads a whole command line would stay in its memory. */
async function main(): Promise<void> {
  const [name, ...rest] = process.argv.slice(2);
  const part = rest.length === 0 ? PARTS.find((one) => one.name === name) : undefined;
  if (part !== undefined || TWINS.includes(name ?? '')) for (const flag of PART_FLAGS) setFlagsFromString(flag);
  if (part !== undefined) return part.run();
  // Without a limit from outside, V8 lets a heap grow to four times what lives in it.
  if (name === 'scheduler') setFlagsFromString('--heap-growing-percent=30');
  if (name === 'apiserver') setFlagsFromString('--heap-growing-percent=100');
  if (name === 'proxy') leaveOutCompilers();
  if (TWINS.includes(name ?? '')) restartWithSettings();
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
  process.stderr.write(`bramble: ${printableError(error)}\n`);
  process.exitCode = 1;
});
