import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** What a cgroup has counted beyond what a container runtime tells. Undefined: this kernel does not count it. */
export interface CgroupCounters {
  readonly cacheBytes: number | undefined;
  readonly oomKills: number | undefined;
  readonly periods: number | undefined;
  readonly throttledPeriods: number | undefined;
  readonly throttledSeconds: number | undefined;
  readonly disks: readonly DiskCounters[];
}

/** What a cgroup has read from one disk and written to it. */
export interface DiskCounters {
  /** As `/dev/mmcblk0`. */
  readonly device: string;
  readonly reads: number | undefined;
  readonly writes: number | undefined;
  readonly readBytes: number | undefined;
  readonly writtenBytes: number | undefined;
}

/** Where the kernel's files are, and of which version the cgroups. */
export interface CgroupPlace {
  /** `/sys` */
  readonly sys: string;
  readonly version: 1 | 2;
}

/** Reads the counters of a group. One that is gone has none. */
export async function readCgroupCounters({ sys, version }: CgroupPlace, group: string): Promise<CgroupCounters> {
  const read = async (controller: string, file: string): Promise<string> =>
    readText(join(sys, 'fs/cgroup', version === 1 ? controller : '', group, file));
  const [memory, cpu] = [await read('memory', 'memory.stat'), await read('cpu', 'cpu.stat')];
  const throttled = numberAfter(cpu, version === 1 ? 'throttled_time ' : 'throttled_usec ');
  const calls = await read('blkio', version === 1 ? 'blkio.throttle.io_serviced_recursive' : 'io.stat');
  const bytes = version === 1 ? await read('blkio', 'blkio.throttle.io_service_bytes_recursive') : calls;
  const disks: DiskCounters[] = [];
  for (const id of new Set(calls.match(/^\d+:\d+/gm))) {
    const name = /^DEVNAME=(.*)/m.exec(await readText(join(sys, 'dev/block', id, 'uevent')))?.[1] ?? id;
    const count = (text: string, v1: string, v2: string): number | undefined =>
      numberAfter(text, version === 1 ? `${id} ${v1} ` : `${id} .*?${v2}=`);
    disks.push({
      device: `/dev/${name}`,
      reads: count(calls, 'Read', 'rios'),
      writes: count(calls, 'Write', 'wios'),
      readBytes: count(bytes, 'Read', 'rbytes'),
      writtenBytes: count(bytes, 'Write', 'wbytes'),
    });
  }
  return {
    cacheBytes: numberAfter(memory, version === 1 ? 'total_cache ' : 'file '),
    oomKills: numberAfter(await read('memory', version === 1 ? 'memory.oom_control' : 'memory.events'), 'oom_kill '),
    periods: numberAfter(cpu, 'nr_periods '),
    throttledPeriods: numberAfter(cpu, 'nr_throttled '),
    throttledSeconds: throttled === undefined ? undefined : throttled / (version === 1 ? 1e9 : 1e6),
    disks,
  };
}

async function readText(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '');
}

/** @param start a regular expression for the line up to its number */
function numberAfter(text: string, start: string): number | undefined {
  const found = new RegExp(String.raw`^${start}(\d+)`, 'm').exec(text)?.[1];
  return found === undefined ? undefined : Number(found);
}
