import { totalmem } from 'node:os';
import { rootCgroupLimits } from '../host/board-cgroup.ts';

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;
/** The units' heap limits are for a board of 1 GB; below this a board counts as one. */
const SMALL_BYTES = 1.25 * GIB;
/** Beyond it the pauses of the garbage collector cost more than the room is worth. */
const HEAP_MIB_MAX = 4096;
/** The store, the API server's cache and their garbage together take five to six times the bytes that are stored. */
const QUOTA_SHARE = 1 / 8;
/** etcd's default. */
const QUOTA_BYTES_MAX = 2 * GIB;
/** Set by a unit whose heap is to grow with the board, and gone once it has. */
const SCALE = 'BRAMBLE_SCALE_HEAP';

/** The board's memory: that of its machine, or of its cgroup where the board is a container. */
export async function boardMemoryBytes(): Promise<number> {
  const { memoryBytes = Infinity } = await rootCgroupLimits('/sys/fs/cgroup');
  return Math.min(totalmem(), memoryBytes);
}

/** Bytes that the store may hold before it refuses new objects. */
export function storeQuotaBytes(memoryBytes: number): number {
  return Math.min(QUOTA_BYTES_MAX, Math.floor(memoryBytes * QUOTA_SHARE));
}

/** NODE_OPTIONS with the heap limit, which is meant for 1 GB, multiplied by the board's gigabytes. */
export function scaledNodeOptions(options: string, memoryBytes: number): string {
  if (memoryBytes < SMALL_BYTES) return options;
  return options.replace(/(?<=--max-old-space-size=)\d+/, (mib) => {
    const scaled = Math.min(HEAP_MIB_MAX, Math.floor((Number(mib) * memoryBytes) / GIB));
    return String(Math.max(Number(mib), scaled));
  });
}

/** Starts this process anew under its number if the board allows a larger heap: V8 reads the limit only at the start. */
export async function scaleHeap(): Promise<void> {
  const { execArgv, execPath, argv } = process;
  const { [SCALE]: scale, NODE_OPTIONS: options = '', ...env } = process.env;
  if (scale !== '1') return;
  const NODE_OPTIONS = scaledNodeOptions(options, await boardMemoryBytes());
  // With a high limit V8 would let the heap grow to four times its live objects.
  const flags = ['--heap-growing-percent=50', ...execArgv];
  if (NODE_OPTIONS !== options)
    process.execve?.(execPath, [execPath, ...flags, ...argv.slice(1)], { ...env, NODE_OPTIONS });
}
