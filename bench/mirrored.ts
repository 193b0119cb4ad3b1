/**
 * A mirrored volume beside a plain folder of the same disk, both boards on loopback: processor time and bytes for an fsync,
 * for large writes and for pgbench (the package postgresql), then memory and work at rest with eight volumes. As root, after a first `npm run up`.
 *
 *   node bench/mirrored.ts --memory 160      in its place: writes three times as many MiB, with writer and daemons held to them
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { exec, execAny } from '../src/host/exec.ts';
import { bindMount, unmountBelow } from '../src/host/mount.ts';
import { enterOwnMounts, startShelf, whyNoShelf } from '../test/mirror/loopback-shelf.ts';
import { cpuSeconds } from './cpu-seconds.ts';

const { values } = parseArgs({ options: { memory: { type: 'string' } } });
const why = whyNoShelf();
if (why !== false) {
  console.log(`skipped: ${why}`);
  process.exit();
}
enterOwnMounts();
const shelf = await startShelf(['a', 'b']);
const LONG = { timeoutMs: 240_000 };

/** A board's part and its storage daemons. */
function processesOf(board: string): readonly number[] {
  const children = globSync(`/proc/${shelf.group(board)}/task/*/children`).flatMap((file) =>
    readFileSync(file, 'utf8').split(' '),
  );
  return [shelf.group(board), ...children.filter(Boolean).map(Number)];
}

function sumOf(pids: readonly number[], file: string, field: string): number {
  const pattern = new RegExp(`^${field}:\\s+(\\d+)`, 'm');
  return pids.reduce((sum, pid) => sum + Number(pattern.exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1]), 0);
}

/** Processor time of both boards' processes, bytes that each board's have written, and wall-clock time. */
async function measure(what: string, count: number, work: () => Promise<unknown>): Promise<void> {
  const boards = ['a', 'b'].map(processesOf);
  const read = (): number[] => [
    performance.now(),
    boards.flat().reduce((sum, pid) => sum + cpuSeconds(pid) * 1000, 0),
    ...boards.map((pids) => sumOf(pids, 'io', 'write_bytes')),
  ];
  const before = read();
  await work();
  const [wall, cpu, a, b] = read().map((value, index) => ((value - (before[index] ?? 0)) / count).toFixed(2));
  console.log(`${what}: ${wall} ms, ${cpu} ms of processor, ${a} and ${b} bytes to the two disks`);
}

/** This machine's PostgreSQL at scale 2, with four clients. */
async function pgbench(name: string, folder: string): Promise<void> {
  const bin = globSync('/usr/lib/postgresql/*/bin').at(-1);
  if (bin === undefined) return console.log(`${name}, pgbench: skipped, PostgreSQL is not installed`);
  // Its user may not enter the boards' folders.
  const dir = await mkdtemp(join(tmpdir(), 'bramble-pgbench-'));
  await mkdir(join(folder, 'pg'));
  await chmod(join(folder, 'pg'), 0o777);
  await bindMount(join(folder, 'pg'), dir);
  const env = { PATH: `${bin}:${process.env['PATH']}`, PGHOST: dir, PGDATA: `${dir}/db`, PGDATABASE: 'postgres' };
  const run = async (script: string): Promise<string> =>
    (
      await exec(['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', 'sh', '-ec', `cd /; ${script}`], {
        ...LONG,
        env,
      })
    ).stdout;
  try {
    await run(
      `initdb --no-sync; pg_ctl start -l ${dir}/log -o '-k ${dir} -c listen_addresses='; pgbench -i -s 2; psql -c checkpoint`,
    );
    let tps = '';
    await measure(`${name}, a transaction of pgbench`, 2000, async () => {
      [, tps = ''] = /tps = (\d+)/.exec(await run('pgbench -c 4 -t 500')) ?? [];
    });
    console.log(`${name}, pgbench: ${tps} transactions a second`);
  } finally {
    await run('pg_ctl stop -m immediate || true');
    await unmountBelow(dir);
    await rm(dir, { recursive: true });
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

const volume = await shelf.create(`${Number(values.memory ?? 0) * 4 + 256}Mi`);
try {
  const mirrored = await shelf.mount('a', volume);
  if (values.memory === undefined) {
    for (const [name, folder] of Object.entries({ plain: dirname(shelf.image('a', volume)), mirrored })) {
      const dd =
        (...options: string[]) =>
        async () =>
          exec(['dd', 'if=/dev/zero', `of=${folder}/file`, ...options], LONG);
      await measure(`${name}, 4 KiB appended with fsync`, 1000, dd('bs=4k', 'count=1000', 'oflag=dsync'));
      await measure(
        `${name}, 4 KiB overwritten with fsync`,
        1000,
        dd('bs=4k', 'count=1000', 'oflag=dsync', 'conv=notrunc'),
      );
      await measure(`${name}, each of 128 MiB`, 128, dd('bs=1M', 'count=128', 'conv=fsync'));
      await rm(join(folder, 'file'));
      await pgbench(name, folder);
    }
    for (let more = 0; more < 7; more += 1) await shelf.mount('a', await shelf.create('32Mi'));
    await exec(['sync', '--file-system', ...globSync(join(mirrored, '../../../*/mount'))], LONG);
    await sleep(10_000);
    await measure('eight volumes at rest, for 20 s', 1, async () => sleep(20_000));
    for (const [board, role] of Object.entries({ a: 'writes', b: 'keeps copies of' })) {
      const [part = 0, ...daemons] = processesOf(board);
      const [own, theirs] = [[part], daemons].map((pids) =>
        ['Pss', 'Pss_Anon'].map((field) => Math.round(sumOf(pids, 'smaps_rollup', field) / 1024)).join('/'),
      );
      console.log(
        `the board that ${role} eight: ${theirs} MiB in ${daemons.length} storage daemons, ${own} MiB in the part (PSS/of which anonymous)`,
      );
    }
  } else await underPressure(Number(values.memory));
} finally {
  await shelf.close();
}
