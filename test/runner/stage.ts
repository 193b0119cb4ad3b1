import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { debianBin } from '../debian-programs.ts';
import { readTap } from './read-tap.ts';

/** The sums of a whole run. */
export interface Tally {
  passed: number;
  failed: number;
  readonly skipped: string[];
  /** Files and commands that failed. */
  readonly broken: string[];
  /** Files that failed at a low priority, and get a second run alone. */
  readonly starved: string[];
  /** Seconds by test file. */
  readonly seconds: Map<string, number>;
}

/** One step of the run. It adds to the tally, and never rejects. */
export type Stage = (tally: Tally) => Promise<void>;

const ENV = {
  /** One test's own limit; tap's is 30 s, too short on a loaded board. */
  TAP_TIMEOUT: '300',
  TAP_REPORTER: 'tap',
  // Every host tests with the same kubectl and etcd: Debian 13's, where its mirror could be reached.
  PATH: `${debianBin('trixie')}:${process.env['PATH']}`,
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../../node_modules/.cache/compiled'),
};
const PRELOADS = ['untracked-promises.ts', 'bundled-tap.ts'].map(
  (name) => `--import=${join(import.meta.dirname, name)}`,
);
/** A file that hangs must not hold up the run for ever. */
const FILE_MAX_MS = 900_000;

/** A command that only succeeds or fails. */
export function command(name: string, ...argv: readonly string[]): Stage {
  return titled(name, async (tally) => {
    const { code, stdout, stderr } = await run(argv);
    say([stdout, stderr].map((text) => text.trimEnd()).filter((text) => text !== ''));
    if (code === 0) return;
    tally.failed += 1;
    tally.broken.push(name);
  });
}

/** Test files, `lanes` at a time and begun in the order given. Shows their comments and failures, not the thousands that pass. */
export function files(
  name: string,
  paths: readonly string[],
  { lanes, niceness }: { readonly lanes: number; readonly niceness: number },
): Stage {
  return titled(name, async (tally) => {
    const waiting = paths.values();
    const lane = async (): Promise<void> => {
      for (const path of waiting) await runFile(path, niceness, tally);
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  });
}

/** Runs alone, at the usual priority, the files that failed while the rack had the processor. This run decides. */
export const starvedFiles: Stage = async (tally) => {
  if (tally.starved.length > 0) await files('second runs, alone', tally.starved, { lanes: 1, niceness: 0 })(tally);
};

export function inTurn(...stages: readonly Stage[]): Stage {
  return async (tally) => {
    for (const stage of stages) await stage(tally);
  };
}

export function sideBySide(...stages: readonly Stage[]): Stage {
  return async (tally) => void (await Promise.all(stages.map(async (stage) => stage(tally))));
}

function titled(name: string, stage: Stage): Stage {
  return async (tally) => {
    const startMs = performance.now();
    say([`== ${name}`]);
    await stage(tally);
    say([`== ${name}: ended after ${Math.round((performance.now() - startMs) / 1000)} s`]);
  };
}

async function runFile(path: string, niceness: number, tally: Tally): Promise<void> {
  const startMs = performance.now();
  const { code, stdout, stderr } = await run(['nice', '-n', String(niceness), process.execPath, ...PRELOADS, path]);
  const { passed, failed, skipped, shown } = readTap(stdout, code);
  tally.seconds.set(path, (performance.now() - startMs) / 1000);
  const failure = [`FAILED ${path}`, ...shown, ...stderr.split('\n').slice(-40)];
  if (failed > 0 && niceness > 0) {
    tally.starved.push(path);
    return say(failure);
  }
  tally.passed += passed;
  tally.failed += failed;
  tally.skipped.push(...skipped.map((line) => `${path}: ${line}`));
  if (failed > 0) {
    tally.broken.push(path);
    say(failure);
  } else if (shown.length > 0) say([path, ...shown.map((line) => `  ${line}`)]);
}

async function run([program = '', ...rest]: readonly string[]): Promise<{
  code: number;
  stdout: string;
  stderr: string;
}> {
  const env = { ...process.env, ...ENV };
  const child = spawn(program, rest, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env,
    timeout: FILE_MAX_MS,
    killSignal: 'SIGKILL',
  });
  const said = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => (said[name] += text));
  child.once('error', (error) => (said.stderr += error.message));
  // A process that the file left behind may hold the pipes open.
  child.once('exit', () =>
    setTimeout(() => [child.stdout, child.stderr].forEach((pipe) => pipe.destroy()), 5_000).unref(),
  );
  const code = await new Promise<number>((resolve) => child.once('close', (status) => resolve(status ?? 1)));
  return { code, ...said };
}

function say(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}
