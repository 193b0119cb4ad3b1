import { globSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;

/** The CPU time that a process has used so far, with that of programs it ran to their end. */
export function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return ticks / TICKS_PER_SECOND;
}

/** The API server that listens on this port. @throws Error when there is none */
export function processOn(port: number): number {
  return processWith(`--secure-port=${port}`);
}

/** The process that was started with this argument. @throws Error when there is none */
export function processWith(argument: string): number {
  for (const file of globSync('/proc/[0-9]*/cmdline'))
    if (readOr(file).split('\0').includes(argument)) return Number(file.split('/')[2]);
  throw new Error(`no process runs with ${argument}`);
}

/** Resident memory of a process. */
export function residentMib(pid: number): number {
  const [, kib = '0'] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Math.round(Number(kib) / 1024);
}

function readOr(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return ''; // it has ended meanwhile
  }
}

/** The children of a process, theirs, and so on. */
export function descendantsOf(pid: number): number[] {
  const children = globSync(`/proc/${pid}/task/*/children`).flatMap((file) => readOr(file).split(' '));
  return children.filter(Boolean).flatMap((child) => [Number(child), ...descendantsOf(Number(child))]);
}
