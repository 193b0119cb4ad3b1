import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import t from 'tap';
import { exec, execAny } from '../../src/host/exec.ts';
import { NAMESPACE, tearDown } from '../bad-days/household.ts';
import { openStage } from '../bad-days/play.ts';
import { APPS } from '../bad-days/visitors.ts';
import { openRack, until } from './harness.ts';

/**
 * `bramble upgrade` and `bramble apply` as an owner types them, with real releases, under the household of the bad days. It takes a quarter of an hour, and so is no
 * part of `npm test`.
 *
 *   npm run release -- x64 && node test/rack/upgrade.test.ts [RELEASE]
 */
const CHECKOUT = join(import.meta.dirname, '../..');
const RELEASE = resolve(process.argv[2] ?? join(CHECKOUT, `dist/bramble-${process.arch}.tar.gz`));
/** A number: tap sets `timeout` to 0 in the options of a test that has ended. */
const timeout = 3_000_000;
const { signal } = new AbortController();
t.setTimeout(timeout);
const rack = await openRack('cluster', signal);
const { boards, apiAddress, serviceAddresses } = rack.layout;
const names = boards.map(({ name }) => name);
const folder = mkdtempSync(join(tmpdir(), 'bramble-upgrade-'));
const { visitors, answering } = await openStage(rack, true, signal);
await answering();

t.teardown(async () => {
  visitors.stop();
  rmSync(folder, { recursive: true });
  await rack.restore();
  await tearDown(rack);
});

async function bramble(...words: string[]): Promise<{ code: number; text: string }> {
  const argv = [process.execPath, join(CHECKOUT, 'src/main.ts'), ...words, '--kubeconfig', rack.paths.kubeconfig];
  const { code, stdout, stderr } = await execAny(argv, { timeoutMs: timeout });
  console.error(`bramble ${words.join(' ')}\n${stdout}${stderr}`);
  return { code, text: stdout + stderr };
}

/** The release with one line of code before all else. Of two entries with one name, tar keeps the later. */
async function broken(line: string): Promise<string> {
  const script = `cd "$1" && gzip -dc "$2" >broken.tar && tar -xf broken.tar ./dist/src/main.js &&
    printf '%s\\n' "$3" >>dist/src/main.js && tar -rf broken.tar ./dist/src/main.js && gzip -1f broken.tar`;
  await exec(['sh', '-c', script, 'sh', folder, RELEASE, line], { timeoutMs: timeout });
  return join(folder, 'broken.tar.gz');
}

const links = async (): Promise<string[]> =>
  Promise.all(names.map(async (name) => (await rack.exec(name, ['readlink', '/opt/bramble'])).trim()));
const containers = async (): Promise<string> =>
  rack.kubectl(['get', 'pods', '-n', NAMESPACE, '-o', 'jsonpath={.items[*].status.containerStatuses[*].containerID}']);

/** bramble.yaml of the rack, with more settings at its top and for its last board. */
function shelfFile(top: object, last: object): string {
  const entries = boards.map(({ name, role }) => [name, { role, ...(name === names.at(-1) ? last : {}) }] as const);
  const evictionHard = 'memory.available<100Mi,pid.available<5%';
  const shelf = { api: apiAddress, loadBalancer: serviceAddresses, evictionHard, boards: Object.fromEntries(entries) };
  writeFileSync(join(folder, 'bramble.yaml'), JSON.stringify({ ...shelf, ...top }));
  return join(folder, 'bramble.yaml');
}

/** The seconds for which each app of the household did not answer, of those that were away at all. */
function away(): Record<string, number> {
  const found = Object.fromEntries(
    APPS.map((app) => [app, visitors.away(app)] as const).filter(([, seconds]) => seconds > 0),
  );
  visitors.reset();
  return found;
}

void t.test('a good release comes and goes, no pod restarts and no request fails', { timeout }, async (t) => {
  const [before, running] = [await links(), await containers()];
  visitors.reset();
  t.equal((await bramble('upgrade', RELEASE, '--hold', '2')).code, 0);
  for (const link of await links()) t.match(link, /^\/opt\/bramble-[\da-f]{12}$/);
  t.same(away(), {});
  t.match((await bramble('upgrade', RELEASE)).text, /already/);
  t.equal((await bramble('upgrade', '--back', '--hold', '2')).code, 0);
  t.same([await links(), await containers(), away()], [before, running, {}]);
});

for (const [title, line, why] of [
  ['does not start', "throw new Error('this release is broken');", /not confirmed healthy[^]*this release is broken/],
  ['hangs', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);', /not confirmed healthy/],
  ['fails after 30 s', 'setTimeout(() => process.exit(1), 30_000).unref();', /a part ended|not confirmed healthy/],
] as const)
  void t.test(`a release that ${title} is undone by its first board`, { timeout }, async (t) => {
    const [before, running, release] = [await links(), await containers(), await broken(line)];
    visitors.reset();
    const times = title.startsWith('fails') ? ['--hold', '40', '--timeout', '120'] : ['--hold', '2', '--timeout', '25'];
    const workers = boards.filter(({ role }) => role === 'worker').map(({ name }) => name);
    const { code, text } = await bramble(
      'upgrade',
      release,
      ...times,
      ...(workers.length > 0 ? ['--without', workers.join()] : []),
    );
    t.equal(code, 1);
    t.match(text, why);
    t.same([await links(), await containers(), away()], [before, running, {}]);
  });

void t.test(
  'settings change on trial, and one that cuts a board off is undone at its next start',
  { timeout },
  async (t) => {
    const last = names.at(-1) ?? '';
    const node = async (): Promise<string> =>
      rack.kubectl(['get', 'node', last, '-o', 'jsonpath={.metadata.labels.room} {.spec.taints[*].key}']);
    const records = async (): Promise<string> =>
      rack.kubectl(['-n', 'kube-system', 'get', 'configmap', 'bramble-network', '-o', 'jsonpath={.data.dnsRecords}']);
    const own = { labels: { room: 'attic' }, taints: [{ key: 'loud', effect: 'PreferNoSchedule' }] };
    const changed = shelfFile({ dnsRecords: { 'nas.home': '10.77.0.99' } }, own);
    t.match((await bramble('apply', changed)).text, /dnsRecords: \(not set\) -> nas.home 10.77.0.99[^]*say --yes/);
    t.equal((await bramble('apply', changed, '--yes', '--hold', '2')).code, 0);
    t.same([await node(), await records()], ['attic loud', 'nas.home 10.77.0.99\n']);
    t.equal((await bramble('apply', shelfFile({}, {}), '--yes', '--hold', '2')).code, 0);
    t.same([await node(), await records()], [' ', '']);

    const cut = bramble('apply', shelfFile({}, { interface: 'eth9' }), '--yes');
    const hasSwitched = async (): Promise<boolean> =>
      (await rack.tryExec(last, ['test', '-e', '/var/lib/bramble/upgrade/trial/switched'])).code === 0;
    await until('the board is on trial', hasSwitched, { timeoutMs: 120_000, everyMs: 1000, signal });
    await rack.pull(last);
    await rack.plug(last);
    t.match((await cut).text, /went back to what it ran before: the board lost power/);
    t.match((await bramble('apply', shelfFile({}, {}))).text, /Nothing differs/);
  },
);

void t.test('a board shows its journal and its checks, and restarts', { timeout }, async (t) => {
  const last = names.at(-1) ?? '';
  t.match((await bramble('logs', last, 'agent', '--lines', '8')).text, /info +\S+: /);
  t.match((await bramble('doctor', last)).text, /ok +the cluster knows this board/);
  t.equal((await bramble('report', join(folder, 'report.tar.gz'))).code, 0);
  t.equal((await bramble('board', 'restart', last)).code, 0);
  t.equal(await rack.kubectl(['get', 'node', last, '-o', 'jsonpath={.spec.unschedulable}']), '');
});
