import type { IPty } from 'node-pty';

/** A program in a pseudo-terminal. The one file that knows node-pty. */
export type Pty = Pick<IPty, 'write' | 'resize' | 'pause' | 'resume' | 'kill' | 'onExit'> & {
  onData(listener: (bytes: Buffer) => void): void;
};

/** Starts a program with only this environment. The native library is loaded by the first call. */
export async function spawnInPty(
  [file = '', ...args]: readonly string[],
  { cwd, env }: { readonly cwd: string; readonly env: Readonly<Record<string, string>> },
): Promise<Pty> {
  const { spawn } = (await import('node-pty')).default;
  // Without an encoding the library gives Buffers, which its types do not say.
  return spawn(file, args, { name: 'xterm-256color', cwd, env, encoding: null }) as unknown as Pty;
}
