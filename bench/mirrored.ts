/**
 * A mirrored volume beside a plain folder of the same disk, as the class `local` has it. Both boards are on this machine, and
 * its loopback is held to a gigabit. As root, after a first `npm run up`, with the package postgresql.
 *
 *   node bench/mirrored.ts                   all of the following but the last two
 *   node bench/mirrored.ts --only machine    time, processor time and bytes on this machine's disk; or on the models `ssd`, `card`
 *   node bench/mirrored.ts --only rest       memory and work at rest, with eight volumes
 *   node bench/mirrored.ts --dirty-limit     keeps the limit on dirty pages that volumes have under cgroup v1, as on some racks
 *   node bench/mirrored.ts --memory 160      writes three times as many MiB, with writer and daemons held to them
 */
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { mkdir, rmdir, writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { unlimitDirtyPages } from '../src/host/dirty-limit.ts';
import { exec, execAny } from '../src/host/exec.ts';
import { ForgetfulDisk, type Pace } from '../test/fake/forgetful-disk.ts';
import { enterOwnMounts, type LoopbackShelf, startShelf, whyNoShelf } from '../test/mirror/loopback-shelf.ts';
import { cpuSeconds, descendantsOf } from './cpu-seconds.ts';
import { LARGE_WRITES, type Workload, WORKLOADS } from './mirrored-workloads.ts';

/**
 * Models, not devices. The card has the 1,200 writes a second of Raspberry Pi's own in a Pi 4, the 30 MB/s of its speed class, and
 * a published 1.3 ms for a write with its flush. The SSD has the 18,700 writes of a SATA one on a Pi 4's USB; the rest is assumed.
 */
const PACES: Readonly<Record<string, Pace | undefined>> = {
  machine: undefined,
  ssd: { writeMs: 0.05, flushMs: 1, bytesPerSecond: 300e6 },
  card: { writeMs: 0.83, flushMs: 0.5, bytesPerSecond: 30e6 },
};
const LINK_MS_PER_MIB = (2 ** 20 / 125e6) * 1000;
/** The sides take turns, and the quickest turn of each counts: other work on the machine only ever adds time. */
const TURNS = 3;
/** The part gives memory back when it has been quiet for a while. */
const TRIMMED_MS = 40_000;
const BOARDS = ['a', 'b'];
const MEMORY_AIM_MB = 40;

const { values } = parseArgs({
  options: { memory: { type: 'string' }, only: { type: 'string' }, 'dirty-limit': { type: 'boolean' } },
});
const why = whyNoShelf();
if (why !== false) {
  console.log(`skipped: ${why}`);
  process.exit();
}
enterOwnMounts('--net');
await exec(['sh', '-ec', 'ip link set lo up; tc qdisc add dev lo root tbf rate 1gbit burst 96kb latency 50ms']);
let shelf: LoopbackShelf;

/** A board's part and its storage daemons. */
function processesOf(board: string): readonly number[] {
  return [shelf.group(board), ...descendantsOf(shelf.group(board))];
}

function sumOf(pids: readonly number[], file: string, field: string): number {
  const pattern = new RegExp(`^${field}:\\s+(\\d+)`, 'm');
  return pids.reduce((sum, pid) => sum + Number(pattern.exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1]), 0);
}

/** The process's share of the read-only pages of `node`, which a board holds for its agent anyway. */
function nodeCodeKiB(pid: number): number {
  return readFileSync(`/proc/${pid}/smaps`, 'utf8')
    .split(/\n(?=[\da-f]+-)/)
    .filter((mapping) => /^\S+ r-/.test(mapping) && mapping.includes(` ${process.execPath}\n`))
    .reduce((sum, mapping) => sum + Number(/^Pss:\s+(\d+)/m.exec(mapping)?.[1]), 0);
}

/** Bytes that the device below a board's disk has been sent, by the kernel's count. */
function deviceBytes(board: string): number {
  const { dev } = statSync(join(shelf.dir(board), 'disk'));
  const name = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
  return Number(readFileSync(`/sys/dev/block/${name}/stat`, 'utf8').trim().split(/\s+/)[6]) * 512;
}

/** Cost of one operation: time, processor time of both boards' parts and daemons, and bytes to the busier disk. */
interface Cost {
  readonly ms: number;
  readonly cpuMs: number;
  readonly bytes: number;
}

/** @param work returns its time for one operation */
async function measure(count: number, work: () => Promise<number>, bytesOf = deviceBytes): Promise<Cost> {
  const pids = BOARDS.flatMap(processesOf);
  const read = (): number[] => [pids.reduce((sum, pid) => sum + cpuSeconds(pid) * 1000, 0), ...BOARDS.map(bytesOf)];
  const before = read();
  const ms = await work();
  const [cpuMs = 0, ...bytes] = read().map((value, index) => (value - (before[index] ?? 0)) / count);
  return { ms, cpuMs, bytes: Math.max(...bytes) };
}

async function inTurns(workload: Workload, folders: readonly string[], hasBytes: boolean): Promise<Cost[]> {
  await using ending = new AsyncDisposableStack();
  const sides: { readonly run: () => Promise<number>; readonly turns: Cost[] }[] = [];
  for (const folder of folders) sides.push({ run: await workload.prepare(folder, ending), turns: [] });
  for (let turn = 0; turn < TURNS; turn += 1)
    for (const { run, turns } of sides) {
      // The volume first: its last writes must not count for the other side.
      for (const folder of folders.toReversed()) await exec(['sync', '--file-system', folder], { timeoutMs: 240_000 });
      turns.push(await measure(workload.count, run, hasBytes ? deviceBytes : () => 0));
    }
  return sides.map(({ turns }) => ({
    ms: Math.min(...turns.map(({ ms }) => ms)),
    cpuMs: turns.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / TURNS,
    bytes: turns.reduce((sum, { bytes }) => sum + bytes, 0) / TURNS,
  }));
}

/** @param hasBytes false for the machine's disk, to which others write too */
async function compare(disk: string, hasBytes: boolean): Promise<void> {
  const folders = [join(shelf.dir('a'), 'disk/plain'), await shelf.mount('a', await shelf.create('512Mi'))];
  await mkdir(folders[0] ?? '');
  // Boards have cgroup v2, where a volume has no limit on dirty pages. Nor has the plain folder.
  const { stdout: device } = await exec(['findmnt', '--noheadings', '--output=SOURCE', '--target', folders[1] ?? '']);
  if (values['dirty-limit'] !== true) await unlimitDirtyPages(device.trim());
  for (const workload of WORKLOADS) {
    const [plain, mirrored] = await inTurns(workload, folders, hasBytes);
    if (plain === undefined || mirrored === undefined) continue;
    const isLinkSlower = workload === LARGE_WRITES && LINK_MS_PER_MIB > plain.ms;
    const rate = (isLinkSlower ? LINK_MS_PER_MIB : plain.ms) / mirrored.ms;
    const facts = [
      `${mirrored.ms.toFixed(2)} against ${plain.ms.toFixed(2)} ms`,
      `${rate.toFixed(2)} of ${isLinkSlower ? "the link's" : 'the plain'} rate`,
      `${mirrored.cpuMs.toFixed(2)} ms of processor`,
    ];
    const [ours, theirs] = [mirrored.bytes, plain.bytes].map(Math.round);
    if (hasBytes) facts.push(`${ours} against ${theirs} bytes, ${(mirrored.bytes / plain.bytes).toFixed(2)} ×`);
    console.log(`${disk}, ${workload.name}: ${facts.join('; ')}`);
  }
}

async function atRest(): Promise<void> {
  for (let count = 0; count < 8; count += 1) {
    const folder = await shelf.mount('a', await shelf.create('32Mi'));
    await exec(['sh', '-ec', 'dd if=/dev/zero of="$0/file" bs=1M count=16; sync --file-system "$0"', folder]);
  }
  await sleep(TRIMMED_MS);
  const written = (board: string): number => sumOf(processesOf(board), 'io', 'write_bytes');
  const { cpuMs, bytes } = await measure(1, async () => sleep(20_000, 0), written);
  console.log(`eight volumes at rest, for 20 s: ${Math.round(cpuMs)} ms of processor on both boards, ${bytes} bytes`);
  for (const [board, role] of Object.entries({ a: 'writes', b: 'keeps copies of' })) {
    const [part = 0, ...daemons] = processesOf(board);
    const [own, theirs, all] = [[part], daemons, [part, ...daemons]].map((pids) =>
      ['Pss', 'Pss_Anon'].map((field) => Math.round(sumOf(pids, 'smaps_rollup', field) / 1024)).join('/'),
    );
    const mb = ((sumOf([part, ...daemons], 'smaps_rollup', 'Pss') - nodeCodeKiB(part)) * 1024) / 1e6;
    console.log(
      `the board that ${role} eight: ${all} MiB; daemons ${theirs}, the part ${own} (PSS/of which anonymous); ` +
        `${mb.toFixed(1)} MB without Node's code, ${(mb / MEMORY_AIM_MB).toFixed(2)} × the aim`,
    );
  }
}

/** Says where the daemons' threads wait, and aborts the volume's FUSE connection: no signal ends such a wait. */
async function endDeadlock(folder: string): Promise<void> {
  for (const file of processesOf('a').flatMap((pid) => globSync(`/proc/${pid}/task/*/stack`))) {
    const stack = readFileSync(file, 'utf8');
    if (stack.includes('writeback')) console.log(`${file}\n${stack}`);
  }
  await execAny(['umount', '--force', '--no-canonicalize', join(folder, '../../disk')]);
}

async function underPressure(mib: number): Promise<void> {
  const volume = await shelf.create(`${mib * 4 + 256}Mi`);
  const isV1 = existsSync('/sys/fs/cgroup/memory/memory.limit_in_bytes');
  const own = (isV1 ? /^\d+:memory:(.*)$/m : /^0::(.*)$/m).exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '';
  const home = join('/sys/fs/cgroup', isV1 ? 'memory' : '', own);
  // In v2 a group with processes has no children that count memory.
  const group = join(isV1 ? home : '/sys/fs/cgroup', `bramble-bench-${process.pid}`);
  await mkdir(group);
  try {
    await writeFile(join(group, isV1 ? 'memory.limit_in_bytes' : 'memory.max'), String(mib * 2 ** 20));
    const folder = await shelf.mount('a', volume);
    // One group for all, as a board of the rack is.
    for (const pid of processesOf('a')) await writeFile(join(group, 'cgroup.procs'), String(pid));
    const script = `echo 0 >${group}/cgroup.procs; dd if=/dev/zero of="$0/fill" bs=1M count=${mib * 3} conv=fsync && rm "$0/fill"`;
    const { code, stderr } = await execAny(['sh', '-c', script, folder], { timeoutMs: 120_000 });
    if (code !== 0) await endDeadlock(folder);
    const hits = readFileSync(join(group, isV1 ? 'memory.failcnt' : 'memory.events'), 'utf8').trim();
    console.log(
      `${mib * 3} MiB written within ${mib} MiB: exit ${code}, ${stderr.trim().split('\n').at(-1)}; limit hit: ${hits}`,
    );
    console.log((await shelf.record(volume)).copies.map(({ board, state }) => `${board} ${state}`).join(', '));
  } finally {
    await shelf.pull('a');
    await rmdir(group);
  }
}

async function onShelf(pace: Pace | undefined, work: () => Promise<void>): Promise<void> {
  class Kind extends ForgetfulDisk {
    constructor(path: string) {
      super(path, 1, pace);
    }
  }
  shelf = await startShelf(BOARDS, pace === undefined ? {} : { disks: { Kind, mib: 1024 } });
  try {
    await work();
  } finally {
    await shelf.close();
  }
}

if (values.memory === undefined) {
  for (const name of values.only?.split(',') ?? [...Object.keys(PACES), 'rest']) {
    if (name !== 'rest' && !(name in PACES)) throw new Error(`--only takes machine, ssd, card or rest: got ${name}`);
    await onShelf(PACES[name], async () => (name === 'rest' ? atRest() : compare(name, PACES[name] !== undefined)));
  }
  console.log(`load average: ${loadavg()[0]?.toFixed(1)}`);
} else await onShelf(undefined, async () => underPressure(Number(values.memory)));
