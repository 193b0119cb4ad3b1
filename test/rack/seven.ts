/**
 * A store of seven members: `sudo npm run up -- --control 7 --workers 0`, then `sudo node test/rack/seven.ts`, about two minutes.
 */
import t from 'tap';
import { openRack, until } from './harness.ts';

const { signal } = new AbortController();
t.setTimeout(600_000);
const rack = await openRack('cluster', signal);
const members = rack.layout.boards.filter(({ role }) => role === 'control').map(({ name }) => name);
if (members.length !== 7)
  throw new Error(`this rack has ${members.length} control boards: up -- --control 7 --workers 0`);
t.teardown(async () => rack.restore());

const note = async (name: string): Promise<boolean> => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { test: 'seven' } } };
  const { code } = await rack.tryKubectl(['apply', '--request-timeout=5s', '-f', '-'], JSON.stringify(object));
  return code === 0;
};
const noted = async (name: string): Promise<boolean> =>
  until(`${name} is written`, async () => note(name), { timeoutMs: 90_000, signal });

void t.test('seven members go on without any three', { timeout: 600_000 }, async (t) => {
  await noted('all');
  const out: string[] = [];
  for (const count of [1, 2, 3]) {
    const leader = await rack.leader();
    await rack.pull(leader);
    out.push(leader);
    t.ok(await noted(`without-${count}`), `it writes without ${count} of its leaders`);
  }
  const rest = members.filter((name) => !out.includes(name));
  await rack.pull(...rest.slice(0, 1));
  t.notOk(await note('minority'), 'three of seven acknowledge nothing');

  // One member of the next majority has seen the last write; the three that return have not.
  await rack.pull(...rest.slice(1, 3));
  await rack.plug(...out);
  t.ok(await noted('again'), 'the three that were away and one other go on');
  const names = await rack.kubectl([
    'get',
    'configmaps',
    '-l',
    'test=seven',
    '-o',
    'jsonpath={.items[*].metadata.name}',
  ]);
  t.match(names, /^again all (minority )?without-1 without-2 without-3$/);
  await rack.kubectl(['delete', 'configmaps', '-l', 'test=seven']);
});
