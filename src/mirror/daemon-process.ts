import { spawn } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { exec } from '../host/exec.ts';

const { O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;

/**
 * A process that talks through two named pipes in its folder. It holds both ends of each, so it outlives this process, and
 * what it says meanwhile waits for the next one.
 */
export interface DaemonProcess {
  readonly input: Socket;
  /** Its standard output and its errors. */
  readonly output: Socket;
  /** Settles when all its threads have ended. Gives null for a signal, and for a process that is not our child. */
  readonly exited: Promise<number | null>;
  signal(signal: NodeJS.Signals): void;
}

/** Starts a command. @param dir exists, and is its own */
export async function startProcess(dir: string, argv: readonly string[]): Promise<DaemonProcess> {
  const paths = [join(dir, 'input'), join(dir, 'output')] as const;
  await exec(['mkfifo', '--mode=0600', ...paths]);
  const ends = paths.map((path) => openSync(path, 'r+'));
  try {
    const pipes = openPipes(dir);
    const script = 'echo $$ >"$0"; exec "$@"';
    const child = spawn('sh', ['-c', script, join(dir, 'pid'), ...argv], { stdio: [ends[0], ends[1], ends[1]] });
    const code = new Promise<number | null>((resolve) => child.on('error', () => undefined).on('close', resolve));
    return { ...pipes, exited: pipes.exited.then(async () => code), signal: (signal) => void child.kill(signal) };
  } finally {
    for (const end of ends) closeSync(end);
  }
}

/** The process that an earlier one has started in this folder; undefined when it has ended. */
export function findProcess(dir: string): DaemonProcess | undefined {
  try {
    const pid = Number(readFileSync(join(dir, 'pid'), 'utf8'));
    if (!(pid > 1)) return undefined;
    const pipes = openPipes(dir);
    const signal = (name: NodeJS.Signals): void => {
      try {
        if (!pipes.output.destroyed) process.kill(pid, name);
      } catch {
        // It has just ended.
      }
    };
    return { ...pipes, signal };
  } catch (error) {
    if (['ENOENT', 'ENXIO'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

/** The caller must read `output`. @throws Error ENXIO when nobody holds the pipes */
function openPipes(dir: string): Omit<DaemonProcess, 'signal'> {
  // In this order: a reader hears of the end only if it was there before.
  const output = new Socket({ fd: openSync(join(dir, 'output'), O_RDONLY | O_NONBLOCK), writable: false });
  try {
    const input = new Socket({ fd: openSync(join(dir, 'input'), O_WRONLY | O_NONBLOCK), readable: false });
    for (const pipe of [input, output]) pipe.on('error', () => undefined);
    const exited = new Promise<null>((resolve) => output.on('close', () => resolve(null)));
    void exited.then(() => input.destroy());
    return { input, output, exited };
  } catch (error) {
    output.destroy();
    throw error;
  }
}
