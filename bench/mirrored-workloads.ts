/** The work that mirrored.ts gives to a mirrored volume and to a plain folder alike. */
import { globSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exec } from '../src/host/exec.ts';
import { bindMount, unmountBelow } from '../src/host/mount.ts';

export interface Workload {
  readonly name: string;
  /** Operations in one run. */
  readonly count: number;
  /** @returns a run, which gives the milliseconds for one operation by its program's own clock */
  prepare(folder: string, ending: AsyncDisposableStack): Promise<() => Promise<number>>;
}

const LONG = { timeoutMs: 240_000 };
const POSTGRES = globSync('/usr/lib/postgresql/*/bin').at(-1);

/** @param isOverwrite writes to the same file each time; otherwise to a new one, and so to blocks that were never written */
function dd(name: string, count: number, options: string, isOverwrite = false): Workload {
  return {
    name,
    count,
    async prepare(folder) {
      let runs = 0;
      const run = async (): Promise<number> => {
        const file = join(folder, `${name} ${isOverwrite ? 0 : (runs += 1)}`);
        const argv = ['env', 'LC_ALL=C', 'dd', 'if=/dev/zero', `of=${file}`, `count=${count}`, ...options.split(' ')];
        return (Number(/copied, (\S+) s/.exec((await exec(argv, LONG)).stderr)?.[1]) * 1000) / count;
      };
      if (isOverwrite) await run();
      return run;
    },
  };
}

/** This machine's PostgreSQL at scale 2, with four clients. */
const PGBENCH: Workload = {
  name: 'a transaction of pgbench',
  count: 800,
  async prepare(folder, ending) {
    // Its user may not enter the boards' folders.
    const dir = await mkdtemp(join(tmpdir(), 'bramble-pgbench-'));
    await mkdir(join(folder, 'pg'));
    await chmod(join(folder, 'pg'), 0o777);
    await bindMount(join(folder, 'pg'), dir);
    const env = {
      PATH: `${POSTGRES}:${process.env['PATH']}`,
      PGHOST: dir,
      PGDATA: `${dir}/db`,
      PGDATABASE: 'postgres',
    };
    const asNobody = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', 'sh', '-ec'];
    const run = async (script: string): Promise<string> =>
      (await exec([...asNobody, `cd /; ${script}`], { ...LONG, env })).stdout;
    ending.defer(async () => {
      await run('pg_ctl stop -m immediate || true');
      await unmountBelow(dir);
      await rm(dir, { recursive: true });
    });
    await run(`initdb --no-sync; pg_ctl start -l ${dir}/log -o '-k ${dir} -c listen_addresses='`);
    await run('pgbench -i -s 2; psql -c checkpoint');
    return async () => 1000 / Number(/tps = ([\d.]+)/.exec(await run('pgbench -n -c 4 -t 200'))?.[1]);
  },
};

export const LARGE_WRITES = dd('a MiB of a large file', 48, 'bs=1M conv=fsync');

/** The figures lack pgbench where PostgreSQL is not installed. */
export const WORKLOADS: readonly Workload[] = [
  dd('4 KiB appended with fsync', 150, 'bs=4k oflag=dsync'),
  dd('4 KiB overwritten with fsync', 300, 'bs=4k oflag=dsync conv=notrunc', true),
  LARGE_WRITES,
  ...(POSTGRES === undefined ? [] : [PGBENCH]),
];
