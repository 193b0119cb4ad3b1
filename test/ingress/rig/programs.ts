import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { debianBin, fetchDebianPrograms, type Suite } from '../../debian-programs.ts';

/** Why tests with HAProxy and nginx cannot run here; false when they can. */
export const skip = await fetchDebianPrograms().then(
  () => false as const,
  (error: unknown) => `needs Debian's HAProxy and nginx: ${String(error)}`,
);

/** The command line of HAProxy as Debian 12 and 13 have it. */
export const HAPROXY = { '2.6': command('bookworm-web', 'haproxy'), '3.0': command('trixie-web', 'haproxy') } as const;
export type Version = keyof typeof HAPROXY;
export const VERSIONS = ['2.6', '3.0'] as const;
export const NGINX = command('bookworm-web', 'nginx');

const START_MS = 60_000;

/** Starts a server, and settles when its port takes connections. Gives how to end it. */
export async function startServer(argv: readonly string[], host: string, port: number): Promise<() => Promise<void>> {
  const [program = '', ...rest] = argv;
  const child = spawn(program, rest, { stdio: ['ignore', 'ignore', 'pipe'] });
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
  const end = (): void => void child.kill('SIGKILL');
  process.once('exit', end);
  for (const untilMs = Date.now() + START_MS; !(await isOpen(host, port)); await sleep(10))
    if (hasEnded(child) || Date.now() > untilMs) throw new Error(`${rest.join(' ')} does not start: ${said}`);
  return async () => {
    process.off('exit', end);
    end();
    if (!hasEnded(child)) await once(child, 'exit');
  };
}

/** HAProxy's first process, which starts those that serve. */
export interface Master {
  readonly pid: number;
  reload(): void;
  stop(): Promise<void>;
}

/** Starts HAProxy as its unit does. It ends with this process, since it leads a process group that is killed then. */
export async function startHaproxy(version: Version, mainFile: string, socket: string): Promise<Master> {
  // A reload runs argv[0] again, which must bring the release's loader back.
  const [starter, words] = [`${socket}.sh`, HAPROXY[version]];
  const line = words[0] === 'env' ? words : words.toSpliced(1, 0, '--argv0', starter);
  await writeFile(starter, `#!/bin/sh\nexec ${line.map((word) => `'${word}'`).join(' ')} "$@"\n`, { mode: 0o700 });
  const child = spawn(starter, ['-W', '-db', '-f', mainFile, '-S', socket], {
    stdio: ['ignore', 'ignore', 'pipe'],
    detached: true,
  });
  child.stderr.on('data', (chunk: Buffer) => chunk.includes('[ALERT]') && process.stderr.write(chunk));
  await once(child, 'spawn');
  const { pid = Number.NaN } = child;
  const end = (): void => void (hasEnded(child) || process.kill(-pid, 'SIGKILL'));
  process.once('exit', end);
  const stop = async (): Promise<void> => {
    process.off('exit', end);
    if (hasEnded(child)) return;
    end();
    await once(child, 'close');
  };
  return { pid, reload: () => void child.kill('SIGUSR2'), stop };
}

function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

async function isOpen(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port });
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Runs with the release's own libraries, and with its own loader where it has brought one. */
function command(suite: Suite, name: string): readonly string[] {
  const usr = dirname(debianBin(suite));
  const [libraries = ''] = globSync(join(usr, 'lib/*-linux-gnu'));
  const [loader] = globSync(join(libraries, 'ld-linux-*.so.*'));
  const start = loader === undefined ? ['env', `LD_LIBRARY_PATH=${libraries}`] : [loader, '--library-path', libraries];
  return [...start, join(usr, 'sbin', name)];
}
