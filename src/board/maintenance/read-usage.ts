import { stat } from 'node:fs/promises';
import { cpus, release, totalmem, uptime } from 'node:os';
import { execAny } from '../../host/exec.ts';
import { readFileIfThere } from '../../host/file.ts';
import { ownVersion } from '../../host/own-version.ts';
import type { BoardUsage } from '../../shelf/bench/board-usage.ts';

const UNITS = ['bramble-store', 'bramble-server', 'bramble-agent', 'containerd'];
const TICKS_PER_SECOND = 100;
const SECTOR_BYTES = 512;

/** The counters that `bramble bench` reads. */
export async function readUsage(dataFolder: string): Promise<BoardUsage> {
  const parts: Record<string, BoardUsage['parts'][string]> = {};
  for (const unit of UNITS) {
    const pid = (await execAny(['systemctl', 'show', '--property=MainPID', '--value', unit])).stdout.trim();
    const usage = await processUsage(Number(pid));
    if (usage !== undefined) parts[unit.replace('bramble-', '')] = usage;
  }
  const model = (await readFileIfThere('/proc/device-tree/model'))?.replaceAll('\0', '');
  return {
    model: model ?? `${process.arch}, ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}`,
    memoryBytes: totalmem(),
    kernel: release(),
    release: ownVersion(),
    seconds: uptime(),
    parts,
    writtenBytes: await writtenBytes(dataFolder),
  };
}

/** Processor time includes the programs that it has run. Undefined when there is no such process. */
export async function processUsage(pid: number): Promise<BoardUsage['parts'][string] | undefined> {
  const [times, status] = [await readFileIfThere(`/proc/${pid}/stat`), await readFileIfThere(`/proc/${pid}/status`)];
  if (times === undefined || status === undefined) return undefined;
  const ticks = times.slice(times.lastIndexOf(') ')).split(' ').slice(12, 16);
  return {
    cpuSeconds: ticks.reduce((sum, one) => sum + Number(one), 0) / TICKS_PER_SECOND,
    residentBytes: 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0),
  };
}

async function writtenBytes(folder: string): Promise<number | undefined> {
  const { dev } = await stat(folder);
  // Linux's encoding of device numbers (makedev(3)).
  const device = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
  const counts = await readFileIfThere(`/sys/dev/block/${device}/stat`);
  return counts === undefined ? undefined : Number(counts.trim().split(/\s+/)[6]) * SECTOR_BYTES;
}
