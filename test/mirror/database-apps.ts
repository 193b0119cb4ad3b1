import { globSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { ociArchive } from '../../src/images/oci-archive.ts';
import type { TarEntry } from '../../src/images/tar.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { busyboxFiles } from '../../src/rack/rack-images.ts';
import { unpackedPackages } from '../debian-programs.ts';
import { SYSTEM } from './boards-tree.ts';

export const DATABASES_IMAGE = 'bramble.test/databases:13';

/** Commits numbered rows, and tells a Ledger. At each start pg_amcheck must be content, or the ledger hears of no rows. */
export const POSTGRES_WRITER = `export PATH=$PATH:/usr/lib/postgresql/17/bin PGHOST=/tmp PGUSER=nobody PGDATABASE=postgres PGTZ=GMT
  as() { su -s /bin/sh nobody -c "PATH=$PATH; $1" >&2; }
  [ -d /data/db ] || as 'rm -rf /data/new; initdb --data-checksums --no-locale /data/new && mv /data/new /data/db && sync /data' || exit
  rm -f /data/db/postmaster.pid
  as 'pg_ctl -D /data/db -w -t 200 -o "-k /tmp -c listen_addresses= -c jit=off -c shared_buffers=16MB -c max_wal_size=48MB -c min_wal_size=32MB" start' || exit
  psql -qc 'create table if not exists numbers (n bigint primary key, filling text)' >&2 || exit
  pg_amcheck --install-missing --heapallindexed --table numbers >&2 || echo has -1 0
  found=$(psql -AtF ' ' -c 'select count(*), coalesce(sum(n), 0) from numbers') || exit
  echo has $found; i=\${found% *}
  while i=$((i + 1)) && psql -qc "insert into numbers values ($i, repeat(md5('$i'), 40))"; do echo ack $i; sleep 0.2; done`;

/** As POSTGRES_WRITER, with `integrity_check`. */
export const SQLITE_WRITER = `sql() { sqlite3 -bail -separator ' ' /data/db.sqlite "pragma synchronous = full; $1"; }
  sql 'pragma journal_mode = wal; create table if not exists numbers (n integer primary key, filling)' >&2
  [ "$(sql 'pragma integrity_check')" = ok ] || echo has -1 0
  found=$(sql 'select count(*), coalesce(sum(n), 0) from numbers') || exit
  echo has $found; i=\${found% *}
  while i=$((i + 1)) && sql "insert into numbers values ($i, randomblob(900))"; do echo ack $i; sleep 0.2; done`;

const PACKAGES = ['postgresql-17', 'postgresql-client-17', 'libpq5', 'libicu76', 'libxml2', 'sqlite3'];
const PROGRAMS = 'usr/{bin/sqlite3,lib/postgresql/17/bin/{postgres,initdb,pg_ctl,psql,pg_amcheck}}';
const OTHERS = ['usr/lib/postgresql/17/lib/{amcheck,plpgsql,dict_snowball}.so', 'usr/share/postgresql/17/**'];

/** An image of Debian 13's PostgreSQL, SQLite and busybox, for `ctr images import`. @param base the rack's tree, for its libraries */
export async function databasesArchive(base: string, signal: AbortSignal): Promise<Buffer> {
  const tree = await unpackedPackages(PACKAGES);
  const sources = new Map(globSync([PROGRAMS, ...OTHERS], { cwd: tree }).map((name) => [name, join(tree, name)]));
  const loader = join(base, SYSTEM.loader);
  const libraries = [tree, base].map((root) => join(root, SYSTEM.libraries)).join(':');
  for (const program of globSync(join(tree, PROGRAMS))) {
    const { stdout } = await exec([loader, '--inhibit-cache', '--library-path', libraries, '--list', program]);
    for (const [, path = ''] of stdout.matchAll(/=> (\S+)/g)) sources.set(`usr/lib/${basename(path)}`, path);
  }
  sources.set(SYSTEM.loader, loader);
  const above: TarEntry[] = [];
  for (const [name, path] of sources)
    if ((await stat(path).catch(() => undefined))?.isFile() === true)
      above.push({ name, kind: 'file', mode: 0o755, content: await readFile(path) });
  const layer = await busyboxFiles(join(base, 'usr/bin/busybox'), signal);
  return ociArchive([{ name: DATABASES_IMAGE, architecture: debianArchitecture(process.arch), layer, above }]);
}
