import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Range } from './block-set.ts';
import { type DaemonProcess, startProcess } from './daemon-process.ts';
import { EXPORT_NAME, NbdClient } from './nbd-client.ts';

const PROGRAM = 'qemu-storage-daemon';
/** In the words of sh, and of systemd-run. */
const NOT_INSTALLED = /qemu-storage-daemon: not found|find executable qemu/;
const SECTOR_BYTES = 512;
const START_MS = 30_000;
/** A write under way may have to wait until a lost peer is marked stale. */
const STOP_MS = 10_000;
/** Writes wait so long for this part's next process, and for its word with the API. */
const RESTART_SECONDS = 120;

/** Files of a daemon, in a folder of its own. */
export function daemonFiles(dir: string): { readonly nbd: string; readonly leg: string; readonly disk: string } {
  return { nbd: join(dir, 'nbd'), leg: join(dir, 'leg'), disk: join(dir, 'disk') };
}

export interface DaemonOptions {
  readonly dir: string;
  readonly image: string;
  /**
   * `copy`: the image by NBD, for a writer on another board. `writer`: the file `disk`, whose writes go to the image and to
   * the socket `leg` and need both, and whose flushes go to `leg` alone; and the image by NBD, read-only, for repairs.
   */
  readonly role: 'copy' | 'writer';
  /** The command that it is started through. */
  readonly launcher?: readonly string[];
  /** Told of a read that the image's disk has failed. The second leg is asked for those bytes then. */
  readonly onReadError?: (range: Range) => void;
}

/** A line of the monitor (QMP). */
interface Message {
  readonly return?: unknown;
  readonly error?: { readonly desc: string };
  readonly event?: string;
  readonly data?: Readonly<Record<string, unknown>>;
}

/** One process of QEMU's storage daemon, which does all reading and writing of one image. */
export class StorageDaemon {
  /** Settles with the first trouble: an error of the image's disk, or the end of the process. */
  readonly trouble: Promise<{ readonly why: string; readonly isDisk: boolean }>;
  readonly #process: DaemonProcess;
  readonly #socket: string;
  /** The monitor answers commands in their order. */
  readonly #asked: ((answer: Message) => void)[] = [];
  #onExportGone: (() => void) | undefined;
  #hasFailedRequest = false;

  /** @throws Error with the daemon's own words */
  static async start(options: DaemonOptions): Promise<StorageDaemon> {
    const argv = [...(options.launcher ?? []), PROGRAM, ...daemonArguments(options)];
    const daemon = new StorageDaemon(await startProcess(options.dir, argv), options);
    const timer = setTimeout(() => void daemon.kill(), START_MS);
    // The monitor answers once all options are carried out.
    const failure = await daemon.command('qmp_capabilities', {}).catch((error: Error) => error);
    clearTimeout(timer);
    if (failure === undefined) return daemon;
    await daemon.kill();
    throw failure;
  }

  /** @param process one that start() has started, also in an earlier life of this part */
  constructor(process: DaemonProcess, options: Pick<DaemonOptions, 'dir' | 'onReadError'>) {
    const trouble = Promise.withResolvers<{ why: string; isDisk: boolean }>();
    let said = '';
    this.#process = process;
    this.#socket = daemonFiles(options.dir).nbd;
    this.trouble = trouble.promise;
    const lastWords = (): string =>
      NOT_INSTALLED.test(said) ? 'it is not installed: the playbook installs qemu-utils' : said.trim() || 'killed';
    void process.exited.then(() => trouble.resolve({ why: `${PROGRAM} ended: ${lastWords()}`, isDisk: false }));
    createInterface({ input: process.output }).on('line', (line) => {
      if (!line.startsWith('{')) said = `${said}\n${line}`.slice(-400);
      const message = parseMessage(line);
      const { event = '', data = {} } = message;
      if ('return' in message || 'error' in message) this.#asked.shift()?.(message);
      if (event === 'BLOCK_EXPORT_DELETED') this.#onExportGone?.();
      if (!event.startsWith('QUORUM_')) return;
      const [isImage, isRead] = [data['node-name'] === 'image', data['type'] === 'read'];
      const [offset = 0, length = 0] = ['sector-num', 'sectors-count'].map((key) => Number(data[key]) * SECTOR_BYTES);
      if (isImage && isRead) return options.onReadError?.({ offset, length });
      this.#hasFailedRequest = true;
      const isDisk = isImage || isRead;
      trouble.resolve({ why: isDisk ? 'the disk of this board fails' : 'a write failed', isDisk });
    });
  }

  /** Carries out a command of the monitor. @throws Error with the daemon's own words */
  async command(execute: string, given: object): Promise<void> {
    const answer = new Promise<Message>((resolve) => this.#asked.push(resolve));
    this.#process.input.write(`${JSON.stringify({ execute, arguments: given })}\n`);
    const { error } = await Promise.race([answer, this.trouble.then(({ why }) => ({ error: { desc: why } }))]);
    if (error !== undefined) throw new Error(error.desc);
  }

  /** Ends an export, and waits until it is gone. One at a time. */
  async removeExport(id: string): Promise<void> {
    const gone = new Promise<void>((resolve) => (this.#onExportGone = resolve));
    await this.command('block-export-del', { id, mode: 'hard' });
    await Promise.race([gone, this.trouble]);
  }

  /** Where its NBD server listens. */
  get socket(): string {
    return this.#socket;
  }

  /** A new connection to the image; its owner closes it. */
  connect(bytes: number): NbdClient {
    return new NbdClient(connect(this.#socket), bytes);
  }

  /** Lets it finish the requests under way. @returns whether it did, and no request has ever failed */
  async stop(): Promise<boolean> {
    this.#process.signal('SIGTERM');
    const timer = setTimeout(() => void this.kill(), STOP_MS);
    const code = await this.#process.exited.finally(() => clearTimeout(timer));
    return code === 0 && !this.#hasFailedRequest;
  }

  /** Settles when the process is gone, and with it every write that it had begun. */
  async kill(): Promise<void> {
    this.#process.signal('SIGKILL');
    await this.#process.exited;
  }
}

function parseMessage(line: string): Message {
  try {
    return JSON.parse(line) as Message;
  } catch {
    return {}; // an error in words, or the last line of a daemon that was killed
  }
}

function daemonArguments({ dir, image, role }: DaemonOptions): string[] {
  const files = daemonFiles(dir);
  const option = (name: string, value: object): string[] => [`--${name}`, JSON.stringify(value)];
  // Direct: the page cache has the volume's files already, and a second copy would count against nobody's limit.
  const file = { driver: 'file', filename: image, cache: { direct: true, 'no-flush': role === 'writer' } };
  const exporting = (node: string, writable: boolean): string[] => [
    ...option('nbd-server', { addr: { type: 'unix', path: files.nbd } }),
    ...option('export', { type: 'nbd', id: 'nbd', 'node-name': node, name: EXPORT_NAME, writable }),
  ];
  const common = [
    '--chardev=stdio,id=monitor,signal=off',
    '--monitor=chardev=monitor',
    ...option('blockdev', { ...file, 'node-name': 'file' }),
  ];
  if (role === 'copy') return [...common, ...exporting('file', true)];
  const quorum = { children: ['image', 'leg'], 'vote-threshold': 2, 'read-pattern': 'fifo' };
  const leg = { server: { type: 'unix', path: files.leg }, 'reconnect-delay': RESTART_SECONDS };
  const fuse = { mountpoint: files.disk, writable: true, 'allow-other': 'off' };
  return [
    ...common,
    // A node of its own: NBD does not share one with FUSE, which claims the right to resize it.
    ...option('blockdev', { ...file, 'node-name': 'reader', 'read-only': true, locking: 'off' }),
    ...exporting('reader', false),
    // A snapshot puts its filter between these two (snapshot.ts).
    ...option('blockdev', { driver: 'raw', 'node-name': 'image', file: 'file' }),
    ...option('blockdev', { driver: 'nbd', 'node-name': 'leg', ...leg }),
    ...option('blockdev', { driver: 'quorum', 'node-name': 'both', ...quorum }),
    ...option('export', { type: 'fuse', id: 'fuse', 'node-name': 'both', ...fuse }),
  ];
}
