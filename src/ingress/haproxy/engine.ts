import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { exec, execAny } from '../../host/exec.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { MAIN_FILE } from './words.ts';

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
  readonly program?: readonly string[];
  /** Starts HAProxy on the main file, or has it read that again; by its systemd unit unless set. */
  readonly reload?: (mainFile: string, signal: AbortSignal) => Promise<void>;
}

const UNIT = 'bramble-ingress.service';
const UNIT_FILE = `/opt/bramble/systemd/${UNIT}`;
const CHECK_MS = 60_000;
const REASON_LENGTH_MAX = 400;

/** HAProxy in a unit of its own, so that it serves on while Bramble's parts restart. */
export class Haproxy implements IngressEngine {
  readonly #options: Required<HaproxyOptions>;

  constructor(options: HaproxyOptions) {
    this.#options = { root: '/run/bramble/ingress', program: ['/usr/sbin/haproxy'], reload: reloadUnit, ...options };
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

  async #start(files: Files, signal: AbortSignal): Promise<void> {
    const { root, reload } = this.#options;
    const version = createHash('sha256')
      .update(JSON.stringify([...files]))
      .digest('hex')
      .slice(0, 16);
    const before = existsSync(root) ? await readdir(root) : [];
    await writeAll(join(root, version), files);
    await rm(join(root, 'next'), { force: true });
    await symlink(version, join(root, 'next'));
    await rename(join(root, 'next'), join(root, 'current'));
    await reload(join(root, 'current', MAIN_FILE), signal);
    for (const old of before)
      if (old !== 'current' && old !== version) await rm(join(root, old), { recursive: true, force: true });
  }
}

async function reloadUnit(_mainFile: string, signal: AbortSignal): Promise<void> {
  await exec(['systemctl', 'link', '--runtime', '--quiet', UNIT_FILE], { signal });
  await exec(['systemctl', 'reload-or-restart', UNIT], { signal });
}

async function writeAll(folder: string, files: Files): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const [name, text] of files) await writeFile(join(folder, basename(name)), text, { mode: 0o600 });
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
