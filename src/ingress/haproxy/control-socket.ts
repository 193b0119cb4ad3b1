import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { readFileIfThere } from '../../host/file.ts';
import { ROUTE_MAP } from './words.ts';

const ANSWER_MS = 10_000;
/** A command with its lines must fit the master's buffer of 16 KB. */
const BATCH_BYTES = 12 << 10;

/** HAProxy's master socket, by which its processes are asked and changed while they serve. */
export class ControlSocket {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  get exists(): boolean {
    return existsSync(this.#path);
  }

  /** Asks the process that serves new connections. @throws Error when HAProxy does not run, or does not answer */
  async ask(command: string, signal: AbortSignal): Promise<string> {
    return this.#send(`@1 ${command}`, signal);
  }

  /** The process that serves new connections, with its configuration's `description`; undefined when none answers. */
  async running(signal: AbortSignal): Promise<{ pid: string; description: string | undefined } | undefined> {
    const info = await this.ask('show info', signal).catch(() => '');
    signal.throwIfAborted();
    const pid = /^Pid: (\d+)/m.exec(info)?.[1];
    return pid === undefined ? undefined : { pid, description: /^description: (\S+)/im.exec(info)?.[1] };
  }

  /** Replaces the map of routes: a request meets the old entries or the new, never a mixture. @throws Error when HAProxy refuses */
  async replaceRoutes(map: string, signal: AbortSignal): Promise<void> {
    const prepared = await this.ask(`prepare map ${ROUTE_MAP}`, signal);
    const version = /^New version created: (\d+)/.exec(prepared)?.[1];
    if (version === undefined) throw new Error(`HAProxy prepares no map: ${prepared.trim()}`);
    const batches = [''];
    for (const [line] of map.matchAll(/.+\n/g)) {
      if (line.length > BATCH_BYTES) throw new Error('a path is too long for the socket');
      const last = batches.pop() ?? '';
      batches.push(...(last.length + line.length > BATCH_BYTES ? [last, line] : [last + line]));
    }
    const additions = batches
      .filter((lines) => lines !== '')
      .map((lines) => `add map @${version} ${ROUTE_MAP} <<\n${lines}`);
    for (const command of [...additions, `commit map @${version} ${ROUTE_MAP}`]) {
      const answer = await this.ask(command, signal);
      // Success is an empty line. No line at all is a process that has died.
      if (answer === '' || answer.trim() !== '') throw new Error(`HAProxy refuses the map: ${answer.trim()}`);
    }
  }

  /**
   * Keeps the processes of earlier configurations within this memory. Each lives until its last connection ends, so beyond the
   * limit those with the fewest connections lose them. The latest is spared, since its requests are still under way.
   *
   * @returns the number of connections that were ended
   */
  async limitOldProcesses(bytesMax: number, signal: AbortSignal): Promise<number> {
    const [, listed = ''] = /^# old workers\n([^#]*)/m.exec(await this.#send('show proc', signal)) ?? [];
    const old = await Promise.all(
      Array.from(listed.matchAll(/^(\d+) +worker +(\d+)/gm), async ([, pid = '', reloads]) => {
        const status = await readFileIfThere(`/proc/${pid}/status`).catch(() => '');
        return {
          pid,
          reloads: Number(reloads),
          bytes: Number(/^RssAnon:\s*(\d+)/m.exec(status ?? '')?.[1] ?? 0) * 1024,
        };
      }),
    );
    const earlier = old.toSorted((a, b) => b.reloads - a.reloads).slice(0, -1);
    let excess = earlier.reduce((sum, { bytes }) => sum + bytes, 0) - bytesMax;
    if (excess <= 0) return 0;
    const counted = [];
    for (const one of earlier) {
      const sessions = await this.#send(`@!${one.pid} show sess`, signal);
      counted.push({
        ...one,
        ids: Array.from(sessions.matchAll(/^0x[\da-f]+(?=: (?!.* fe=GLOBAL ))/gm), ([id]) => id),
      });
    }
    let ended = 0;
    for (const { pid, bytes, ids } of counted.toSorted((a, b) => a.ids.length - b.ids.length)) {
      if (excess <= 0) break;
      for (const id of ids) await this.#send(`@!${pid} shutdown session ${id}`, signal);
      excess -= bytes;
      ended += ids.length;
    }
    return ended;
  }

  async #send(command: string, signal: AbortSignal): Promise<string> {
    const socket = addAbortSignal(AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]), connect(this.#path));
    return text(socket.end(`${command}\n`));
  }
}
