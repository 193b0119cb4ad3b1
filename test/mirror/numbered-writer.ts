import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../rack/harness.ts';
import { WAIT } from './loopback-shelf.ts';

/** A process that appends numbers to `log` in a folder, each with its fsync, until one fails. */
export class NumberedWriter {
  /** The last number whose fsync has returned. */
  acknowledged = 0;
  readonly ended: Promise<unknown>;
  readonly #child: ChildProcess;

  constructor(folder: string) {
    const script = `i=$(tail -n 1 "$0" 2>/dev/null); while i=$((i + 1));
      echo $i | dd of="$0" oflag=append conv=notrunc,fsync status=none 2>/dev/null; do echo $i; sleep 0.05; done`;
    const child = spawn('sh', ['-c', script, join(folder, 'log')], { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface({ input: child.stdout }).on('line', (line) => (this.acknowledged = Number(line)));
    this.ended = once(child, 'close');
    this.#child = child;
  }

  /** Waits for some more acknowledgements. */
  async goesOn(): Promise<void> {
    for (let count = 0; count < 3; count += 1) {
      const { acknowledged } = this;
      await until('writes are acknowledged', async () => this.acknowledged > acknowledged, WAIT);
    }
  }

  async stop(): Promise<void> {
    this.#child.kill();
    await this.ended;
  }
}
