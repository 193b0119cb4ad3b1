/** What our units set of glibc's allocator, and why, stands in ../../systemd/bramble-store.service. */
const ALLOCATOR = { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: '16384', MALLOC_TRIM_THRESHOLD_: '131072' };
const NODE_FLAGS = '--max-semi-space-size=4';

/**
 * Starts this process anew, in its place and under its number, with settings that only count from the start: a part that
 * somebody runs in its twin's place then holds as little memory as one that our unit runs. What is set already stays.
 */
export function restartWithSettings(): void {
  const { env, execArgv, execPath, argv } = process;
  if (Object.keys(ALLOCATOR).some((name) => env[name] !== undefined)) return;
  // A flag may stand there twice: the last counts.
  const NODE_OPTIONS = `${NODE_FLAGS} ${env['NODE_OPTIONS'] ?? ''}`;
  process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)], { ...env, ...ALLOCATOR, NODE_OPTIONS });
}
