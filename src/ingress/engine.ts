import { createHash } from 'node:crypto';
import { mkdir, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec, execAny } from '../host/exec.ts';

/** What takes in requests from outside, as far as we use it. */
export interface IngressEngine {
  /** Where the files of a configuration will be. */
  readonly folder: string;
  /**
   * Serves by these files from now on. Connections that are open are served to their end.
   *
   * @throws Error that says what is wrong with them; then it goes on as before
   */
  apply(files: ReadonlyMap<string, string>, signal: AbortSignal): Promise<void>;
}

const UNIT = 'bramble-ingress.service';
const UNIT_FILE = `/opt/bramble/systemd/${UNIT}`;
const PROGRAM = '/usr/sbin/haproxy';
const CHECK_MS = 30_000;

/**
 * HAProxy in a unit of its own, so that it serves on while Bramble's parts start again.
 *
 * @param root in memory: keys of certificates must not be written to a card
 */
export function createHaproxy(root = '/run/bramble/ingress'): IngressEngine {
  const folder = join(root, 'current');
  const next = join(root, 'next');

  const point = async (link: string, target: string): Promise<void> => {
    await symlink(target, `${link}.new`).catch(async () => {
      await rm(`${link}.new`, { force: true });
      await symlink(target, `${link}.new`);
    });
    await rename(`${link}.new`, link);
  };

  return {
    folder,
    async apply(files, signal) {
      const version = createHash('sha256')
        .update(JSON.stringify([...files]))
        .digest('hex')
        .slice(0, 16);
      const dir = join(root, version);
      await mkdir(dir, { recursive: true, mode: 0o700 });
      for (const [name, text] of files) await writeFile(join(dir, name), text, { mode: 0o600 });
      // Checked where nothing reads it yet: its files name each other by the folder that they will be in.
      await point(next, version);
      const checked = files.get('haproxy.cfg')?.replaceAll(folder, next) ?? '';
      await writeFile(join(dir, 'check.cfg'), checked, { mode: 0o600 });
      const list = files.get('certificates.list')?.replaceAll(folder, next) ?? '';
      await writeFile(join(dir, 'check.list'), list, { mode: 0o600 });
      await writeFile(join(dir, 'check.cfg'), checked.replaceAll('certificates.list', 'check.list'), { mode: 0o600 });
      const { code, stdout, stderr } = await execAny([PROGRAM, '-c', '-q', '-f', join(dir, 'check.cfg')], {
        signal,
        timeoutMs: CHECK_MS,
      });
      signal.throwIfAborted();
      if (code === 127) throw new Error(`there is no ${PROGRAM} on this board: the playbook installs it`);
      if (code !== 0) throw new Error(`haproxy refuses its configuration: ${(stderr + stdout).trim().slice(0, 500)}`);
      await point(folder, version);
      await exec(['systemctl', 'link', '--runtime', '--quiet', UNIT_FILE], { signal });
      await exec(['systemctl', 'reload-or-restart', UNIT], { signal });
      for (const old of await readdir(root))
        if (!['current', 'next', version].includes(old)) await rm(join(root, old), { recursive: true, force: true });
    },
  };
}
