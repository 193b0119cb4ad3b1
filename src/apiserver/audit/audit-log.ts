import { appendFile, chmod, mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';

/** Where events go; the names are those of kube-apiserver's flags (--audit-log-…). */
export interface AuditLogOptions {
  readonly path: string;
  readonly maxSizeMegabytes: number;
  /** Older files that are kept beside the one being written; 0: all. */
  readonly maxBackups: number;
  /** Days after which an older file goes; 0: never. */
  readonly maxAgeDays: number;
}

const FLUSH_MS = 1000;
/** Most bytes that wait for the disk. Events beyond it are lost: requests do not wait for the log. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024;
const DAY_MS = 86_400_000;

/** A file that holds an event in each line and never grows beyond its limit. */
export class AuditLog {
  readonly #options: AuditLogOptions;
  #waiting: string[] = [];
  #waitingBytes = 0;
  #lost = 0;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  write(event: object): void {
    const line = `${JSON.stringify(event)}\n`;
    if (this.#waitingBytes + line.length > WAITING_BYTES_MAX) {
      this.#lost += 1;
      return;
    }
    this.#waiting.push(line);
    this.#waitingBytes += line.length;
  }

  /** Writes what has come, in one go each second, until `signal` is aborted; then the rest. */
  async run(clock: Clock, log: Log, signal: AbortSignal): Promise<void> {
    for (let isLast = false; !isLast;) {
      await pause(clock, FLUSH_MS, signal);
      isLast = signal.aborted;
      await this.flush(clock.nowMs()).catch((error: unknown) => log.warn('cannot write the audit log', { error }));
      if (this.#lost > 0) log.warn('the audit log is behind: events are lost', { lost: this.#lost });
      this.#lost = 0;
    }
  }

  async flush(nowMs: number): Promise<void> {
    if (this.#waiting.length === 0) return;
    // More may come while the disk is at work.
    const lines = this.#waiting;
    this.#waiting = [];
    try {
      const text = lines.join('');
      await this.#append(text, nowMs);
      this.#waitingBytes -= text.length;
    } catch (error) {
      this.#waiting = [...lines, ...this.#waiting];
      throw error;
    }
    await chmod(this.#options.path, 0o600);
  }

  async #append(text: string, nowMs: number): Promise<void> {
    const { path, maxSizeMegabytes } = this.#options;
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const size = await stat(path).then(
      (found) => found.size,
      () => 0,
    );
    if (size > 0 && size + text.length > maxSizeMegabytes * 1024 * 1024) await this.#rotate(nowMs);
    await appendFile(path, text, { mode: 0o600 });
  }

  async #rotate(nowMs: number): Promise<void> {
    const { path, maxBackups, maxAgeDays } = this.#options;
    const end = extname(path);
    const start = `${basename(path, end)}-`;
    const stamp = new Date(nowMs).toISOString().replaceAll(':', '-').replace('Z', '');
    await rename(path, join(dirname(path), `${start}${stamp}${end}`));
    const names = await readdir(dirname(path));
    const old = names
      .filter((name) => name.startsWith(start) && name.endsWith(end))
      .toSorted()
      .toReversed();
    for (const [i, name] of old.entries()) {
      const file = join(dirname(path), name);
      const isOld = maxAgeDays > 0 && nowMs - (await stat(file)).mtimeMs > maxAgeDays * DAY_MS;
      if (isOld || (maxBackups > 0 && i >= maxBackups)) await rm(file);
    }
  }
}
