import { join } from 'node:path';
import t from 'tap';
import { boardFiles } from '../../src/bootstrap/board-files.ts';
import { type ClusterFlags, findCluster } from '../../src/cli/with-client.ts';

function kubeconfig(name: string): string {
  return JSON.stringify({
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: 'me' } }],
    clusters: [{ name, cluster: { server: `https://${name}.test` } }],
    users: [{ name: 'me', user: { tokenFile: 'token' } }],
  });
}

const dir = t.testdir({
  a: { config: kubeconfig('a'), token: 'of a' },
  b: { config: kubeconfig('b'), token: 'of b' },
  home: { '.kube': { config: kubeconfig('home') } },
  board: { var: { lib: { bramble: { pki: { 'admin.key': '' } } } } },
  broken: 'a: [\n',
  listless: 'contexts: 3',
});
const [a, b] = [join(dir, 'a/config'), join(dir, 'b/config')];

async function find(flags: ClusterFlags, variable?: string, home = 'home', root = 'board') {
  return findCluster(flags, { variable, home: join(dir, home), files: boardFiles(join(dir, root)) });
}

void t.test('the flag goes before the variable, the home folder and the keys of a control board', async (t) => {
  t.same((await find({ kubeconfig: a }, b)).servers, ['https://a.test']);
  t.same((await find({}, b)).servers, ['https://b.test']);
  t.same((await find({}, '')).servers, ['https://home.test']);
  t.same((await find({}, undefined, 'nobody')).servers, ['https://127.0.0.1:6443']);
});

void t.test('the files of KUBECONFIG are merged: the first to name a thing wins', async (t) => {
  const variable = `${join(dir, 'missing')}::${a}:${b}`;
  t.same((await find({}, variable)).servers, ['https://a.test']);
  const other = await find({ context: 'b' }, variable);
  t.same(other.servers, ['https://b.test']);
  t.same(await other.load(), { token: 'of a' });
});

void t.test('an error names the file', async (t) => {
  await t.rejects(find({}, `${a}:${join(dir, 'broken')}`), /\/broken: /);
  await t.rejects(find({ kubeconfig: join(dir, 'listless') }), /\/listless: contexts must be a list/);
  await t.rejects(find({ kubeconfig: dir }), { message: `${dir}: ` });
  await t.rejects(find({}, 'x:y'), /KUBECONFIG names no file that exists: x, y/);
  await t.rejects(find({ context: 'c' }), /\.kube\/config: there is no context "c"/);
  await t.rejects(find({}, undefined, 'nobody', 'laptop'), /no cluster found.*nobody\/\.kube\/config/);
});
