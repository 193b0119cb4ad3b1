/**
 * Three control boards in network namespaces go from a released commit to this code and back, one board at a time, and a client
 * writes all the while. Join, store and server are the real ones; there is no agent, systemd or playbook. Run
 * `npm run build` in both checkouts first.
 *
 *   sudo unshare --net --mount --pid --fork --mount-proc node test/bootstrap/there-and-back.ts OLD/dist/src/main.js
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeObject } from '../../src/api/objects.ts';
import { configFromFiles } from '../../src/client/credentials.ts';
import { createHttpApiClient, type HttpApiClient } from '../../src/client/http-api-client.ts';
import { deployments, replicaSets, secrets, services } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { until } from '../rack/harness.ts';

assert(process.pid === 1 && process.argv[2] !== undefined, 'run it as its first lines say');
const [OLD, NEW] = [resolve(process.argv[2]), join(import.meta.dirname, '../../dist/src/main.js')];
const BOARDS = ['c1', 'c2', 'c3'];
const WAIT = { timeoutMs: 180_000, everyMs: 1_000, signal: new AbortController().signal };
const folder = mkdtempSync(join(tmpdir(), 'bramble-releases-'));
const running = new Map<string, readonly ChildProcess[]>();
const sh = (script: string): unknown => execFileSync('sh', ['-ec', script], { cwd: folder });
const addressOf = (board: string): string => `10.79.0.1${board[1]}`;

function run(board: string, main: string, ...words: string[]): ChildProcess {
  const own = 'for at in etc var/lib run; do mount --bind "$0/$at" /$at; done; exec "$@"';
  const log = openSync(join(folder, board, 'log'), 'a');
  const argv = ['netns', 'exec', board, 'sh', '-ec', own, join(folder, board), process.execPath, main, ...words];
  return spawn('ip', argv, { stdio: ['ignore', log, log] });
}

async function finish(child: ChildProcess): Promise<void> {
  assert.deepEqual(await once(child, 'exit'), [0, null], `${child.spawnargs.at(-1)} failed: see ${folder}`);
}

function clientOf(...boards: string[]): HttpApiClient {
  const pki = (name: string): string => join(folder, 'c1/var/lib/bramble/pki', name);
  const servers = boards.map((board) => `https://${addressOf(board)}:6443`);
  const config = configFromFiles({
    servers,
    caFile: pki('ca.crt'),
    certFile: pki('admin.crt'),
    keyFile: pki('admin.key'),
  });
  return createHttpApiClient({ config, userAgent: 'there-and-back', log: silentLog });
}

/** Restarts the board's parts with that code, and waits until its own API server writes. */
async function start(board: string, main: string): Promise<void> {
  for (const part of (running.get(board) ?? []).toReversed()) if (part.kill()) await once(part, 'exit');
  await finish(run(board, main, 'join'));
  running.set(board, [run(board, main, 'store'), run(board, main, 'server')]);
  const own = clientOf(board);
  await until(`${board} serves (see ${folder})`, async () => writeSecret(own), WAIT);
  own.close();
  console.log(`${board} runs ${main === OLD ? 'the old' : 'this'} code`);
}

const acknowledged: string[] = [];
async function writeSecret(client: HttpApiClient): Promise<number> {
  const metadata = { namespace: 'default', generateName: 'write-' };
  const made = await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data: { a: btoa('1') } });
  return acknowledged.push(made.metadata?.name ?? '');
}

/** The objects that controllers must leave alone, as one board shows them. It must have every acknowledged write. */
async function stored(board: string): Promise<string> {
  const [own, names] = [clientOf(board), [...acknowledged]];
  const found = new Map(
    (await own.list(secrets, { namespace: 'default' })).items.map(({ metadata, data }) => [
      metadata?.name,
      data?.['a'],
    ]),
  );
  assert.deepEqual(
    names.filter((name) => found.get(name) !== btoa('1')),
    [],
  );
  const lists = [own.list(deployments), own.list(replicaSets), own.list(services, { namespace: 'default' })];
  const all: KubeObject[] = (await Promise.all(lists)).flatMap(({ items }): readonly KubeObject[] => items);
  own.close();
  return all.map(({ metadata }) => `${metadata?.name} ${metadata?.uid} ${metadata?.generation}`).join('\n');
}

sh(
  'mount -t tmpfs run /run; ip link add switch type bridge mcast_snooping 0; ip address add 10.79.0.1/24 dev switch; ip link set switch up',
);
for (const board of BOARDS) {
  sh(`mkdir -p ${board}/var/lib ${board}/run/bramble; cp -a /etc ${board}/; ip netns add ${board}
    ip link add ${board} master switch up type veth peer eth0 netns ${board}
    for words in 'link set lo up' 'link set eth0 up' 'address add ${addressOf(board)}/24 dev eth0' 'route add default via 10.79.0.1'; do ip -n ${board} $words; done`);
  const tokens = join(folder, 'c1/var/lib/bramble/tokens.json');
  if (board === 'c1') await finish(run(board, OLD, 'init'));
  const { control } = JSON.parse(readFileSync(tokens, 'utf8')) as { control: string };
  mkdirSync(join(folder, board, 'etc/bramble'), { recursive: true });
  writeFileSync(join(folder, board, 'etc/bramble/config.yaml'), `name: ${board}\nrole: control\ntoken: "${control}"\n`);
  await start(board, OLD);
}
const client = clientOf(...BOARDS);
const [metadata, labels] = [{ namespace: 'default', name: 'web' }, { app: 'web' }];
const template = { metadata: { labels }, spec: { hostNetwork: false, containers: [{ name: 'a', image: 'a' }] } };
await client.create(deployments, {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata,
  spec: { selector: { matchLabels: labels }, template },
});
await client.create(services, {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: { selector: labels, ports: [{ port: 80 }] },
});
await until('the controllers work', async () => (await client.list(replicaSets)).items.length > 0, WAIT);
const before = await stored('c1');
void (async () => {
  for (;;)
    await writeSecret(client)
      .catch(() => undefined)
      .then(async () => sleep(1_000));
})();

for (const main of [NEW, OLD]) {
  // Release 0.1.0 cannot read encrypted Secrets.
  if (main === OLD) await finish(run('c1', NEW, 'encryption', 'off'));
  for (const board of BOARDS) await start(board, main);
  await client.patch(
    deployments,
    metadata,
    { type: 'merge', body: { status: { observedGeneration: 0 } } },
    { subresource: 'status' },
  );
  const isSeen = async (): Promise<boolean> =>
    (await client.get(deployments, 'default', 'web')).status?.observedGeneration === 1;
  await until('the controllers of this code have seen the Deployment', isSeen, WAIT);
  for (const board of BOARDS) assert.equal(await stored(board), before);
  console.log(`all boards have the same objects, and each of ${acknowledged.length} acknowledged writes`);
}
for (const part of [...running.values()].flat()) if (part.kill('SIGKILL')) await once(part, 'exit');
rmSync(folder, { recursive: true });
process.exit();
