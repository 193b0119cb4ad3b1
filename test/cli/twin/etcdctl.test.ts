import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { execAny } from '../../../src/host/exec.ts';
import { EtcdClient } from '../../../src/store/client/etcd-client.ts';
import { until } from '../../controller/real-cluster.ts';
import { debianBin, fetchDebianPrograms } from '../../debian-programs.ts';
import { freePort } from '../../fake/free-port.ts';
import { openTwinCluster, startStore } from './twin-cluster.ts';

/** Debian 13's etcdctl (3.5) before `bramble store`: every subcommand does its work, or is refused in plain words. */

interface Row {
  readonly args: readonly string[];
  readonly input?: string;
  readonly says?: RegExp;
  readonly fails?: RegExp;
}

const ROWS: readonly Row[] = [
  { args: ['put', 'a', '1'], says: /^OK\n$/ },
  { args: ['put', 'a', '2', '--prev-kv'], says: /^OK\na\n1\n$/ },
  { args: ['put', 'b', '3'], says: /^OK\n$/ },
  { args: ['get', 'a'], says: /^a\n2\n$/ },
  { args: ['get', 'a', '--rev=2'], says: /^a\n1\n$/ },
  { args: ['get', 'a', '--consistency=s', '-w', 'json'], says: /"create_revision":2,"mod_revision":3,"version":2/ },
  { args: ['get', '--prefix', '', '--keys-only'], says: /^a\n\nb\n\n$/ },
  { args: ['get', '--from-key', 'a', '--order=DESCEND', '--sort-by=KEY', '--limit=1'], says: /^b\n3\n$/ },
  { args: ['get', '--prefix', '', '--count-only', '-w', 'fields'], says: /"Count" : 2/ },
  { args: ['txn'], input: 'mod("a") > "0"\n\nput c 1\nget a\n\nget b\n\n', says: /^SUCCESS\n\nOK\n\na\n2\n$/ },
  { args: ['txn'], input: 'ver("a") = "9"\n\nput c 1\n\nget b\n\n', says: /^FAILURE\n\nb\n3\n$/ },
  { args: ['del', 'b', '--prev-kv'], says: /^1\nb\n3\n$/ },
  { args: ['watch', 'a', '--rev=2'], says: /^PUT\na\n1\nPUT\na\n2\n$/ },
  { args: ['lease', 'grant', '60'], says: /^lease \w+ granted with TTL\(60s\)\n$/ },
  { args: ['lease', 'list'], says: /^found 1 leases\n\w+\n$/ },
  { args: ['lease', 'keep-alive', '--once', '$lease'], says: /keepalived with TTL\(60\)/ },
  { args: ['put', 'k', 'v', '--lease=$lease'], says: /^OK\n$/ },
  { args: ['lease', 'timetolive', '$lease', '--keys'], says: /remaining\(\d+s\), attached keys\(\[k\]\)/ },
  { args: ['lease', 'revoke', '$lease'], says: /revoked/ },
  { args: ['get', 'k'], says: /^$/ },
  { args: ['lock', 'l', 'echo', 'held'], says: /^held\n$/ },
  { args: ['endpoint', 'health'], says: /is healthy/ },
  { args: ['endpoint', 'status', '--cluster', '-w', 'fields'], says: /"Version" : "3\.\d+\.\d+"/ },
  { args: ['endpoint', 'hashkv'], says: /, \d+\n$/ },
  {
    args: ['member', 'list'],
    says: /^\w+, started, one, http:\/\/127\.0\.0\.1:\d+, http:\/\/127\.0\.0\.1:\d+, false\n$/,
  },
  { args: ['compaction', '3'], says: /^compacted revision 3\n$/ },
  { args: ['get', 'a', '--rev=2'], fails: /etcdserver: mvcc: required revision has been compacted/ },
  { args: ['compaction', '9999'], fails: /etcdserver: mvcc: required revision is a future revision/ },
  { args: ['defrag'], says: /^Finished defragmenting/ },
  { args: ['alarm', 'list'], says: /^$/ },
  { args: ['move-leader', 'ffff'], fails: /etcdserver: bad leader transferee/ },
  { args: ['elect', 'chief', 'me'], says: /^chief\/\w+\nme\n$/ },
  { args: ['auth', 'status'], says: /^Authentication Status: false\nAuthRevision: 1\n$/ },
  { args: ['auth', 'enable'], fails: /etcdserver: root user does not exist/ },
  { args: ['user', 'add', 'root:secret'], says: /^User root created\n$/ },
  { args: ['user', 'add', 'root:other'], fails: /etcdserver: user name already exists/ },
  { args: ['user', 'add', 'ann:first'], says: /^User ann created\n$/ },
  { args: ['role', 'add', 'reads-a'], says: /^Role reads-a created\n$/ },
  { args: ['role', 'grant-permission', 'reads-a', 'read', 'a', 'b'], says: /^Role reads-a updated\n$/ },
  { args: ['role', 'grant-permission', 'reads-a', 'readwrite', 'b'], says: /^Role reads-a updated\n$/ },
  { args: ['role', 'get', 'reads-a'], says: /^Role reads-a\nKV Read:\n\t\[a, b\).*\n\tb\nKV Write:\n\tb\n$/ },
  { args: ['user', 'grant-role', 'ann', 'reads-a'], says: /^Role reads-a is granted to user ann\n$/ },
  { args: ['user', 'grant-role', 'ann', 'none'], fails: /etcdserver: role name not found/ },
  { args: ['auth', 'enable'], says: /^Authentication Enabled\n$/ },
  { args: ['get', 'a'], fails: /etcdserver: user name is empty/ },
  { args: ['--user=ann:wrong', 'get', 'a'], fails: /authentication failed, invalid user ID or password/ },
  { args: ['--user=ann:first', 'get', 'a'], says: /^a\n2\n$/ },
  { args: ['--user=ann:first', 'get', 'a', 'b0'], fails: /etcdserver: permission denied/ },
  { args: ['--user=ann:first', 'put', 'b', 'ann'], says: /^OK\n$/ },
  { args: ['--user=ann:first', 'put', 'a', 'ann'], fails: /etcdserver: permission denied/ },
  { args: ['--user=ann:first', 'txn'], input: '\n\nput a ann\n\n\n', fails: /etcdserver: permission denied/ },
  { args: ['--user=ann:first', 'watch', 'c'], fails: /etcdserver: permission denied/ },
  { args: ['--user=ann:first', 'user', 'add', 'eve:x'], fails: /etcdserver: permission denied/ },
  { args: ['--user=ann:first', 'user', 'get', 'ann'], says: /^User: ann\nRoles: reads-a\n$/ },
  { args: ['--user=ann:first', 'snapshot', 'save', '/dev/null'], fails: /permission denied/ },
  { args: ['--user=root:secret', 'user', 'delete', 'root'], fails: /etcdserver: invalid auth management/ },
  { args: ['--user=root:secret', 'user', 'list'], says: /^ann\nroot\n$/ },
  { args: ['--user=root:secret', 'role', 'delete', 'reads-a'], says: /^Role reads-a deleted\n$/ },
  { args: ['--user=ann:first', 'get', 'a'], fails: /etcdserver: permission denied/ },
  { args: ['--user=root:secret', 'auth', 'disable'], says: /^Authentication Disabled\n$/ },
  { args: ['get', 'a'], says: /^a\n2\n$/ },
];

const etcdctl = join(debianBin('trixie'), 'etcdctl');
const why = await fetchDebianPrograms().then(() => 'not there', String);
const skip = existsSync(etcdctl) ? false : `${etcdctl}: ${why}`;
t.setTimeout(120_000);

void t.test('etcdctl does with the store what it does with etcd', { skip, timeout: 120_000 }, async (t) => {
  const cluster = await openTwinCluster();
  t.teardown(async () => cluster.close());
  const endpoint = await startStore(cluster, 'bramble');
  const run = async (args: readonly string[], input?: string) => {
    // `watch` and `elect` go on until they are ended: what it said by then counts.
    const limit = ['watch', 'elect'].includes(args[0] ?? '') ? ['timeout', '--preserve-status', '2'] : [];
    return execAny([...limit, etcdctl, `--endpoints=${endpoint}`, ...args], input === undefined ? {} : { input });
  };
  await until(async () => (await run(['endpoint', 'health'])).code === 0);
  let lease = '';
  for (const { args, input, says, fails } of ROWS) {
    const result = await run(
      args.map((arg) => arg.replace('$lease', lease)),
      input,
    );
    lease = /^lease (\w+) granted/.exec(result.stdout)?.[1] ?? lease;
    const isRight = fails === undefined ? says?.test(result.stdout) : result.code !== 0 && fails.test(result.stderr);
    if (isRight === true) t.pass(args.join(' '));
    else t.fail(args.join(' '), { result, expected: String(fails ?? says) });
  }
});

void t.test(
  'a snapshot of the store is etcd’s: its tools restore it, and etcd serves the same',
  { skip, timeout: 120_000 },
  async (t) => {
    const cluster = await openTwinCluster();
    t.teardown(async () => cluster.close());
    const ask = async (endpoint: string, ...args: string[]): Promise<string> => {
      const { code, stdout } = await execAny([etcdctl, `--endpoints=${endpoint}`, ...args]);
      return code === 0 ? stdout : '';
    };
    const ours = await startStore(cluster, 'bramble');
    await until(async () => (await ask(ours, 'endpoint', 'health')) !== '');
    const client = new EtcdClient({ endpoints: [ours] });
    t.teardown(() => client.close());
    const { id: lease } = await client.leaseGrant(3600);
    const put = async (key: string, value: Buffer) => client.put({ key: Buffer.from(key), value, lease });
    await put('early', Buffer.from('1'));
    await client.compact(2);
    // Three levels of pages, values of many pages, and history.
    for (let i = 0; i < 400; i += 1) await put(`key-${i % 300}-${'x'.repeat(200)}`, Buffer.alloc(i * 40, i));
    await client.deleteRange({ key: Buffer.from('early') });

    await ask(ours, 'user', 'add', 'root:secret');

    const file = cluster.file('snapshot.db');
    await execAny([etcdctl, `--endpoints=${ours}`, 'snapshot', 'save', file]);
    const etcdutl = join(debianBin('trixie'), 'etcdutl');
    const { stdout } = await execAny([etcdutl, 'snapshot', 'status', file]);
    t.match(
      stdout,
      /^\w+, 403, 409, /,
      'revision; 402 writes, a lease, a user, two marks each of compaction and rights, the storage version',
    );
    const [theirs, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    const restore = ['snapshot', 'restore', file, `--data-dir=${cluster.file('etcd')}`, '--name=one'];
    const place = [`--initial-cluster=one=${peer}`, `--initial-advertise-peer-urls=${peer}`];
    t.equal((await execAny([etcdutl, ...restore, ...place])).code, 0);
    const urls = [`--listen-client-urls=${theirs}`, `--advertise-client-urls=${theirs}`, `--listen-peer-urls=${peer}`];
    cluster.start('etcd', join(debianBin('trixie'), 'etcd'), [
      '--name=one',
      `--data-dir=${cluster.file('etcd')}`,
      ...urls,
    ]);
    await until(async () => (await ask(theirs ?? '', 'endpoint', 'health')) !== '');
    for (const args of [
      ['get', '', '--prefix'],
      ['get', '', '--prefix', '--rev=320'],
      ['lease', 'list'],
    ])
      t.equal(await ask(theirs ?? '', ...args), await ask(ours, ...args), args.join(' '));
    const hash = async (endpoint = ''): Promise<string> =>
      (await ask(endpoint, 'endpoint', 'hashkv')).split(', ')[1] ?? '';
    t.equal(await hash(theirs), await hash(ours), 'the hash of all, deletions too');
    t.equal(await ask(theirs ?? '', 'auth', 'enable'), 'Authentication Enabled\n');
    t.match(
      await ask(theirs ?? '', '--user=root:secret', 'get', 'key-1', '--prefix', '--count-only', '-w=fields'),
      /Count/,
    );
  },
);

void t.test(
  'bramble store restore makes of etcd’s snapshot a store that serves the same',
  { skip, timeout: 120_000 },
  async (t) => {
    const cluster = await openTwinCluster();
    t.teardown(async () => cluster.close());
    const ask = async (endpoint: string, ...args: string[]): Promise<string> => {
      const { code, stdout } = await execAny([etcdctl, `--endpoints=${endpoint}`, ...args]);
      return code === 0 ? stdout : '';
    };
    const [theirs = '', peer = ''] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    cluster.start('etcd', join(debianBin('trixie'), 'etcd'), [
      '--name=one',
      `--data-dir=${cluster.file('etcd')}`,
      `--listen-client-urls=${theirs}`,
      `--advertise-client-urls=${theirs}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=one=${peer}`,
    ]);
    await until(async () => (await ask(theirs, 'endpoint', 'health')) !== '');
    const client = new EtcdClient({ endpoints: [theirs] });
    t.teardown(() => client.close());
    const { id: lease } = await client.leaseGrant(3600);
    for (let i = 0; i < 400; i += 1)
      await client.put({
        key: Buffer.from(`key-${i % 300}-${'x'.repeat(200)}`),
        value: Buffer.alloc(i * 40, i),
        lease,
      });
    await client.compact(100);
    await client.deleteRange({ key: Buffer.from('key-1'), rangeEnd: Buffer.from('key-2') });
    await client.put({ key: Buffer.from('last'), value: Buffer.from('1') });
    await ask(theirs, 'user', 'add', 'root:secret');
    await ask(theirs, 'role', 'add', 'reads');
    await ask(theirs, 'role', 'grant-permission', 'reads', 'read', 'last');

    const file = cluster.file('snapshot.db');
    await execAny([etcdctl, `--endpoints=${theirs}`, 'snapshot', 'save', file]);
    const main = join(import.meta.dirname, '../../../src/main.ts');
    const folder = cluster.file('restored');
    const restore = [process.execPath, main, 'store', 'restore', file, `--data-dir=${folder}`, '--name=one'];
    const place = ['--initial-cluster=one=http://127.0.0.1:1', '--initial-advertise-peer-urls=http://127.0.0.1:1'];
    const { stdout } = await execAny([...restore, ...place]);
    t.match(stdout, /^Restored into .*: 190 keys at revision 403, as member one \(\w+\)\.\n$/);
    t.match((await execAny([...restore, ...place])).stderr, /^bramble: data-dir ".*" not empty/);
    const ours = await startStore(cluster, 'bramble', 'restored');
    await until(async () => (await ask(ours, 'endpoint', 'health')) !== '');
    for (const args of [
      ['get', '', '--prefix'],
      ['get', '', '--prefix', '--rev=320'],
      ['lease', 'list'],
      ['user', 'list'],
      ['role', 'get', 'reads'],
    ])
      t.equal(await ask(ours, ...args), await ask(theirs, ...args), args.join(' '));
    t.equal(await ask(ours, 'get', 'last', '--rev=99'), '', 'compacted away');
    const hash = async (endpoint: string): Promise<string> =>
      (await ask(endpoint, 'endpoint', 'hashkv')).split(', ')[1] ?? '';
    t.equal(await hash(ours), await hash(theirs), 'the hash of all, deletions too');
    t.equal(await ask(ours, 'put', 'more', '1'), 'OK\n');
    t.equal(await ask(ours, 'auth', 'enable'), 'Authentication Enabled\n');
    t.equal(
      await ask(ours, '--user=root:secret', 'get', 'last'),
      'last\n1\n',
      'with the password that etcd had hashed',
    );
  },
);
