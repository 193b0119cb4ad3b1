import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execAny } from '../../src/host/exec.ts';
import { AT_HOME } from './home-network.ts';

/** An emulator with a small share of a processor may take this long for one step. */
export const STEP_MS = 90 * 60_000;

/** The emulated board: its power, its console and its cluster. */
export class Board {
  readonly folder: string;
  readonly #signal: AbortSignal;
  #process: ChildProcess | undefined;
  /** The console since the power came, less what hears() has passed. The file `console` has all of it. */
  #said = '';

  constructor(folder: string, signal: AbortSignal) {
    this.folder = folder;
    this.#signal = signal;
  }

  switchOn(): void {
    this.#said = '';
    const [program, ...rest] = [...AT_HOME, 'sh', join(import.meta.dirname, 'power.sh'), this.folder];
    this.#process = spawn(program, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#process.stdout?.on('data', (chunk: Buffer) => {
      this.#said += chunk.toString();
      appendFileSync(join(this.folder, 'console'), chunk);
    });
  }

  async cut(): Promise<void> {
    const ended = this.#process?.exitCode === null ? once(this.#process, 'close') : undefined;
    this.#process?.kill('SIGTERM');
    await ended;
  }

  /** Waits for words on the console. @throws Error when they do not come, with what was said last */
  async hears(text: string): Promise<void> {
    for (const startMs = performance.now(); !this.#said.includes(text); await this.#sleep(50))
      if (performance.now() - startMs > STEP_MS || this.#process?.exitCode !== null)
        throw new Error(`the board never says "${text}", but:\n${this.#said.slice(-2000)}`);
    this.#said = this.#said.slice(this.#said.indexOf(text) + text.length);
  }

  /** Runs kubectl again until it succeeds and prints what is wanted; gives that. */
  async kubectl(line: string, wanted = /^/, input?: object): Promise<string> {
    const flags = ['--kubeconfig', join(this.folder, 'kubeconfig'), '--request-timeout=60s'];
    const options = { timeoutMs: 120_000, ...(input === undefined ? {} : { input: JSON.stringify(input) }) };
    for (const startMs = performance.now(); ; await this.#sleep(5000)) {
      const { code, stdout, stderr } = await execAny([...AT_HOME, 'kubectl', ...flags, ...line.split(' ')], options);
      if (code === 0 && wanted.test(stdout)) return stdout.trim();
      if (performance.now() - startMs > STEP_MS)
        throw new Error(`kubectl ${line} never says ${wanted}, but: ${stdout}${stderr}`);
    }
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.kubectl('apply --validate=false -f -', /^/, { apiVersion: 'v1', kind: 'List', items });
  }

  async #sleep(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#signal });
  }
}
