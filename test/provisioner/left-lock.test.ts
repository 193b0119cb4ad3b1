import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { listCopies, makeCopy, readCopy, type Repository } from '../../src/provisioner/restic.ts';

const { signal } = new AbortController();

/** Kills a check while it has the repository to itself. */
async function leaveLock({ url, password }: Repository): Promise<void> {
  const isLocked = async () => (await readdir(join(url, 'locks'))).some((name) => /^[\da-f]{64}$/.test(name));
  const env = { ...process.env, RESTIC_REPOSITORY: url, RESTIC_PASSWORD: password };
  while (!(await isLocked())) {
    const check = spawn('restic', ['--no-cache', 'check'], { env, stdio: 'ignore' });
    const ended = once(check, 'exit');
    while (check.exitCode === null && !(await isLocked())) await sleep(10);
    check.kill('SIGKILL');
    await ended;
  }
}

void t.test('copies are read and made after a plug was pulled while they were checked', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-lock-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const repository = { url: join(folder, 'copies'), password: 'secret', environment: {}, flags: [] };
  const first = await makeCopy(repository, import.meta.filename, signal);
  await leaveLock(repository);

  t.equal((await listCopies(repository, signal)).length, 1);
  const back = await readCopy(repository, first, join(folder, 'back'), signal);
  t.equal(await readFile(back, 'utf8'), await readFile(import.meta.filename, 'utf8'));
  t.not(await makeCopy(repository, import.meta.filename, signal), first);
});
