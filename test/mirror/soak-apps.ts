import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bindMount, unmountBelow } from '../../src/host/mount.ts';
import { Ledger } from '../rack/mirrored-apps.ts';

/** Runs Perl for each number after $i, five times a second. A shell's loop would spend a core's share on starting programs. */
function counting(code: string): string {
  return `perl -MIO::Handle -e '$| = 1; for ($i = shift() + 1; ; $i++) { ${code}; select(undef, undef, undef, 0.2) }' $i`;
}

/** Each script runs in the volume and talks to a Ledger. A damaged database says that it has no rows. */
const SCRIPTS = {
  numbers: `touch log; i=$(wc -l <log); echo has $i $(awk '{ sum += $1 } END { printf "%.0f", sum }' log)
    sync . && ${counting('open(my $log, ">>", "log") or die; syswrite($log, "$i\\n") && $log->sync or die; print "ack $i\\n"')}`,
  SQLite: `sqlite3 db.sqlite 'pragma journal_mode = wal; create table if not exists numbers (n integer primary key, filling)' >&2
    [ "$(sqlite3 db.sqlite 'pragma integrity_check')" = ok ] || echo has -1 0
    found=$(sqlite3 -separator ' ' db.sqlite 'select count(*), coalesce(sum(n), 0) from numbers') || exit
    echo has $found; i=\${found% *}
    ${counting('print "insert into numbers values ($i, randomblob(900)); select \\47ack $i\\47;\\n"')} |
      stdbuf -oL sqlite3 -bail -cmd 'pragma synchronous = full' db.sqlite`,
  PostgreSQL: `export PGHOST=$(dirname "$PWD") PGUSER=nobody PGDATABASE=postgres
    as='setpriv --reuid=nobody --regid=nogroup --clear-groups'
    [ -d pg ] || { $as initdb --data-checksums --no-locale --no-sync --wal-segsize=1 pg >&2 && sync -f .; } || exit
    rm -f pg/postmaster.pid
    $as postgres -D pg -k $PGHOST -c listen_addresses= -c jit=off -c shared_buffers=8MB -c max_wal_size=8MB -c min_wal_size=2MB \\
      -c shared_memory_type=mmap -c dynamic_shared_memory_type=mmap -c recovery_init_sync_method=syncfs >&2 &
    until psql -qc 'create table if not exists numbers (n bigint primary key, filling text)' >&2; do kill -0 $! || exit; sleep 0.5; done
    pg_amcheck --install-missing --heapallindexed --table numbers >&2 || echo has -1 0
    found=$(psql -AtF ' ' -c 'select count(*), coalesce(sum(n), 0) from numbers') || exit
    echo has $found; i=\${found% *}
    ${counting('print "insert into numbers values ($i, repeat(md5($i\\::text), 40)) returning \\47ack \\47 || n;\\n"')} |
      psql -qAt -v ON_ERROR_STOP=1`,
};
/** Writes that are never flushed, so that the copies differ at a plug. */
const NOISE = `i=0; while ${counting('print pack("N", rand(2 ** 32)) x 16384')} |
  dd of=noise bs=64k count=16 seek=$(shuf -i 0-106 -n 1) iflag=fullblock oflag=direct conv=notrunc status=none; do :; done`;

/** PostgreSQL's processes leave their process group, but end with their namespace. */
const ALONE = ['--pid', '--ipc', '--kill-child'];

/** A numbered writer, and this machine's SQLite and PostgreSQL, on one volume. Their acknowledgements are noted in this process. */
export class SoakApps {
  readonly ledgers = new Map(Object.keys(SCRIPTS).map((name) => [name, new Ledger()]));
  readonly #ports = new Map<string, number>();
  #running: { readonly child: ChildProcess; readonly ended: Promise<unknown> }[] = [];
  /** PostgreSQL's user may not enter the board's folders. */
  #dir = '';

  /** Starts them, and waits until each has checked its data and writes. */
  async start(folder: string): Promise<void> {
    this.#dir = await mkdtemp(join(tmpdir(), 'bramble-soak-'));
    const cwd = join(this.#dir, 'data');
    await chmod(this.#dir, 0o777);
    await mkdir(cwd);
    await bindMount(folder, cwd);
    const env = { ...process.env, PATH: `${globSync('/usr/lib/postgresql/*/bin').at(-1)}:${process.env['PATH']}` };
    const run = (script: string): ChildProcess => {
      const child = spawn('unshare', [...ALONE, 'sh', '-c', script], {
        cwd,
        env,
        detached: true,
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      this.#running.push({ child, ended: once(child, 'close') });
      return child;
    };
    run(NOISE).stdout?.resume();
    const start = async ([name, ledger]: [string, Ledger]): Promise<void> => {
      if (!this.#ports.has(name)) this.#ports.set(name, await ledger.listen('127.0.0.1'));
      const { starts } = ledger;
      run(SCRIPTS[name as keyof typeof SCRIPTS]).stdout?.pipe(connect(this.#ports.get(name) ?? 0, '127.0.0.1'));
      await ledger.goesOn(starts);
    };
    await Promise.all([...this.ledgers].map(start));
  }

  async goOn(): Promise<void> {
    await Promise.all(this.ledgers.values().map(async (ledger) => ledger.goesOn()));
  }

  /** Settles when the numbered writer has met an error. */
  async untilFailed(): Promise<void> {
    await this.#running[1]?.ended;
  }

  async kill(): Promise<void> {
    const running = this.#running.splice(0);
    for (const { child } of running)
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // It has ended by itself.
      }
    await Promise.all(running.map(async ({ ended }) => ended));
    if (this.#dir === '') return;
    await unmountBelow(this.#dir);
    await rm(this.#dir, { recursive: true });
    this.#dir = '';
  }

  async close(): Promise<void> {
    await this.kill();
    for (const ledger of this.ledgers.values()) ledger.close();
  }
}
