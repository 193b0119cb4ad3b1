import { readFile, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';

const LIMIT_BYTES = 8 * 2 ** 20;

/**
 * Under cgroup v1, holds a loop device to a few MiB of dirty pages. That version does not throttle writers: a group fills up with
 * pages under writeback, and whoever needs memory in it then waits for them, also the process that is to write them.
 *
 * @throws Error when /sys is read-only, or the kernel is older than 6.2
 */
export async function limitDirtyPages(loopDevice: string): Promise<void> {
  if (!/^\d+:memory:/m.test(await readFile('/proc/self/cgroup', 'utf8'))) return;
  const folder = await settingsOf(loopDevice);
  // A lower bound that an earlier user has left could be above the new limit, which the kernel would refuse.
  await writeFile(`${folder}/min_ratio`, '0');
  await writeFile(`${folder}/max_bytes`, String(LIMIT_BYTES));
  await writeFile(`${folder}/strict_limit`, '1');
  // Without a lower bound, a device that has written little of late gets a fraction of its limit, and large writes lose a third.
  await writeFile(`${folder}/min_ratio_fine`, await readFile(`${folder}/max_ratio_fine`));
}

/** Takes the limit back, before the device is freed: its next user would inherit it. Never rejects. */
export async function unlimitDirtyPages(loopDevice: string): Promise<void> {
  try {
    const folder = await settingsOf(loopDevice);
    await writeFile(`${folder}/strict_limit`, '0');
    await writeFile(`${folder}/min_ratio`, '0');
    await writeFile(`${folder}/max_ratio`, '100');
  } catch {
    // Then none was set.
  }
}

async function settingsOf(loopDevice: string): Promise<string> {
  return `/sys/class/bdi/${(await readFile(`/sys/class/block/${basename(loopDevice)}/dev`, 'utf8')).trim()}`;
}
