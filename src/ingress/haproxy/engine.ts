import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { exec, execAny } from '../../host/exec.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import type { Log } from '../../process/log.ts';
import { ControlSocket } from './control-socket.ts';
import { canServe, changeLive } from './live-changes.ts';
import { routeMetrics } from './route-metrics.ts';
import { ACCESS_LOG_BYTES, MAIN_FILE, ROUTE_TABLE } from './words.ts';

/** A configuration: the text of each file by its name. */
export type Files = ReadonlyMap<string, string>;

/** The program that takes in requests from outside. */
export interface IngressEngine {
  /** Whether a configuration is kept for the next boot. */
  readonly hasSaved: boolean;
  /** Gives the engine's reason for refusing the files; undefined when it takes them. @throws Error when it gives no verdict */
  check(files: Files, signal: AbortSignal): Promise<string | undefined>;
  /** Serves by these checked files from now on, and with `isKept` after a boot too. Open connections are served to their end. */
  apply(files: Files, isKept: boolean, signal: AbortSignal): Promise<void>;
}

export interface HaproxyOptions {
  /** The file on the card that keeps the last good configuration, keys included, for the next boot. */
  readonly savedFile: string;
  /** The folder, in memory, from which HAProxy reads. */
  readonly root?: string;
  readonly log: Log;
  /** The path of HAProxy's master socket. */
  readonly socket?: string;
  /** The board's memory, of which processes of earlier configurations may take a share. */
  readonly memoryBytes: () => Promise<number>;
  readonly program?: readonly string[];
  /** Starts HAProxy on the main file, or has it read that again; by its systemd unit unless set. */
  readonly reload?: (mainFile: string, signal: AbortSignal) => Promise<void>;
}

const UNIT = 'bramble-ingress.service';
const UNIT_FILE = `/opt/bramble/systemd/${UNIT}`;
const SOCKET = '/run/bramble-ingress/master.sock';
/** Half of the unit's `MemoryHigh`: the rest is for the current process and the one before it. */
const OLD_MEMORY_SHARE = 0.09;
/** The end of the access log of earlier processes, beside the configurations. */
const EARLIER_LOG = 'earlier.log';
const START_MS = 60_000;
const CHECK_MS = 60_000;
const REASON_LENGTH_MAX = 400;

/** HAProxy in a unit of its own, so that it serves on while Bramble's parts restart. */
export class Haproxy implements IngressEngine {
  readonly #options: Required<HaproxyOptions>;
  readonly #control: ControlSocket;

  constructor(options: HaproxyOptions) {
    this.#options = {
      root: '/run/bramble/ingress',
      program: ['/usr/sbin/haproxy'],
      reload: reloadUnit,
      socket: SOCKET,
      ...options,
    };
    this.#control = new ControlSocket(this.#options.socket);
  }

  async check(files: Files, signal: AbortSignal): Promise<string | undefined> {
    const { root, program } = this.#options;
    const folder = join(root, 'check');
    await rm(folder, { recursive: true, force: true });
    await writeAll(folder, files);
    const { code, stdout, stderr } = await execAny([...program, '-c', '-f', join(folder, MAIN_FILE)], {
      signal,
      timeoutMs: CHECK_MS,
    });
    await rm(folder, { recursive: true, force: true });
    signal.throwIfAborted();
    if (code === 0) return undefined;
    if (code === 1) return reasonIn(stderr + stdout, folder);
    throw new Error(
      code === 127 ? 'HAProxy is not on this board: the playbook installs it' : `HAProxy's check ended with ${code}`,
    );
  }

  async apply(files: Files, isKept: boolean, signal: AbortSignal): Promise<void> {
    const { savedFile } = this.#options;
    await this.#start(files, signal);
    if (!isKept) return rm(savedFile, { force: true });
    const text = JSON.stringify(Object.fromEntries(files));
    if ((await readFileIfThere(savedFile)) !== text) await writeFileAtomic(savedFile, text, 0o600);
  }

  /**
   * After a boot, serves by the last good configuration until the API gives a newer one. Does nothing when there is none, or
   * when HAProxy has been started since the boot.
   *
   * @throws Error when the saved configuration cannot be used, as after a change of the board's address
   */
  async resume(address: string, signal: AbortSignal): Promise<void> {
    const { root, savedFile } = this.#options;
    const text = existsSync(join(root, 'current')) ? undefined : await readFileIfThere(savedFile);
    if (text === undefined) return;
    const files = new Map(Object.entries(JSON.parse(text) as Record<string, string>));
    const isHere = files.get(MAIN_FILE)?.includes(`bind ${address}:`) === true;
    const reason = isHere ? await this.check(files, signal) : `it does not listen on ${address}`;
    if (reason !== undefined) throw new Error(`${savedFile} cannot be used: ${reason}`);
    await this.#start(files, signal);
  }

  get hasSaved(): boolean {
    return existsSync(this.#options.savedFile);
  }

  /** The latest requests, one a line, oldest first. */
  async accessLog(signal: AbortSignal): Promise<string> {
    const timeOf = (seconds: string): string => new Date(Math.round(Number(seconds) * 1000)).toISOString();
    return (await this.#rawLog(signal)).replaceAll(/^\d{1,12}\.\d+/gm, timeOf);
  }

  async #rawLog(signal: AbortSignal): Promise<string> {
    const earlier = (await readFileIfThere(join(this.#options.root, EARLIER_LOG))) ?? '';
    const all = earlier + (await this.#show('events access', signal)).replace(/^\n|(?<=\n)\n+$/g, '');
    return all.length > ACCESS_LOG_BYTES ? all.slice(all.indexOf('\n', all.length - ACCESS_LOG_BYTES) + 1) : all;
  }

  /** The counters of each route since the last reload, in Prometheus' text format. */
  async metrics(signal: AbortSignal): Promise<string> {
    return routeMetrics(await this.#show(`table ${ROUTE_TABLE}`, signal));
  }

  /** Empty while HAProxy does not run. */
  async #show(what: string, signal: AbortSignal): Promise<string> {
    return this.#control.exists ? this.#control.ask(`show ${what}`, signal).catch(() => '') : '';
  }

  async #start(files: Files, signal: AbortSignal): Promise<void> {
    const { root } = this.#options;
    const version = createHash('sha256')
      .update(JSON.stringify([...files]))
      .digest('hex')
      .slice(0, 32);
    const before = existsSync(root) ? await readdir(root) : [];
    // A process names by its description the folder that it has started with.
    await writeAll(
      join(root, version),
      new Map(files).set(MAIN_FILE, `${files.get(MAIN_FILE)}global\n  description ${version}\n`),
    );
    await rm(join(root, 'next'), { force: true });
    await symlink(version, join(root, 'next'));
    await rename(join(root, 'next'), join(root, 'current'));
    const { description } = (await this.#control.running(signal)) ?? {};
    const loaded = before.find((name) => name === description);
    const isChanged = loaded !== undefined && (await this.#changeLive(loaded, files, signal));
    if (!isChanged) await this.#reload(version, signal);
    const kept = ['current', version, EARLIER_LOG, isChanged ? loaded : ''];
    for (const old of before) if (!kept.includes(old)) await rm(join(root, old), { recursive: true, force: true });
  }

  /** Gives false when it takes a reload. */
  async #changeLive(loaded: string, files: Files, signal: AbortSignal): Promise<boolean> {
    try {
      if (!canServe(await readAll(join(this.#options.root, loaded)), files)) return false;
      await changeLive(this.#control, files, signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      this.#options.log.warn('routes and certificates are loaded by a reload instead', { error });
      return false;
    }
  }

  async #reload(description: string, signal: AbortSignal): Promise<void> {
    const { root, reload, memoryBytes, log } = this.#options;
    const logSoFar = await this.#rawLog(signal);
    const old = await this.#control.running(signal);
    await reload(join(root, 'current', MAIN_FILE), signal);
    const untilMs = performance.now() + START_MS;
    for (;;) {
      const now = await this.#control.running(signal);
      if (now?.description === description && now.pid !== old?.pid) break;
      if (performance.now() > untilMs)
        throw new Error(`HAProxy has not taken its configuration: "journalctl -u ${UNIT}" says why`);
      await sleep(20, undefined, { signal });
    }
    await writeFile(join(root, EARLIER_LOG), logSoFar, { mode: 0o600 });
    const connections = await this.#control.limitOldProcesses((await memoryBytes()) * OLD_MEMORY_SHARE, signal);
    if (connections > 0) log.warn('ended connections of earlier configurations to free memory', { connections });
  }
}

/** A unit without the socket does not run, or was started by a release whose unit had none. */
async function reloadUnit(_mainFile: string, signal: AbortSignal): Promise<void> {
  const start = [['link', '--runtime', '--quiet', '--no-reload', UNIT_FILE], ['daemon-reload'], ['restart', UNIT]];
  for (const words of existsSync(SOCKET) ? [['reload-or-restart', UNIT]] : start)
    await exec(['systemctl', ...words], { signal });
}

async function writeAll(folder: string, files: Files): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await Promise.all(
    Array.from(files, async ([name, text]) => writeFile(join(folder, basename(name)), text, { mode: 0o600 })),
  );
}

async function readAll(folder: string): Promise<Files> {
  const read = async (name: string): Promise<[string, string]> => [name, await readFile(join(folder, name), 'utf8')];
  return new Map(await Promise.all((await readdir(folder)).map(read)));
}

/** HAProxy's first alert, without the process id and the place in our files, which differ from one check to the next. */
function reasonIn(output: string, folder: string): string {
  const [alert = output] = /\[ALERT\].*/.exec(output) ?? [];
  const reason = alert
    .replaceAll(`${folder}/`, '')
    .replaceAll(/\[ALERT\][^:]*: (config : )?|parsing \[[^\]]*\] ?: ?|'bind [^']*'[^:]*: /g, '')
    .trim();
  // The cause stands last, behind the quoted rule.
  return reason.length > REASON_LENGTH_MAX ? `…${reason.slice(-REASON_LENGTH_MAX)}` : reason;
}
