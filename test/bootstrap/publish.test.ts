import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { initCluster, isFounding, readControlKeys, readFirstTokens } from '../../src/bootstrap/authorities.ts';
import { checkBoardConfig } from '../../src/bootstrap/board-config.ts';
import { type BoardFiles, boardFiles } from '../../src/bootstrap/board-files.ts';
import { ensureTokens, publishCluster } from '../../src/bootstrap/publish.ts';
import { ingressClasses, secrets } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { FakeApiClient } from '../fake/api-client.ts';

const { signal } = new AbortController();
const CA_HASH = `sha256:${'a'.repeat(64)}`;

async function board(t: Test): Promise<BoardFiles> {
  const root = await mkdtemp(join(tmpdir(), 'bramble-publish-'));
  t.teardown(async () => rm(root, { recursive: true }));
  return boardFiles(root);
}

async function tokensIn(client: FakeApiClient): Promise<string[]> {
  const { items } = await client.list(secrets, { namespace: 'kube-system' });
  return items.map(({ metadata }) => metadata?.name ?? '').filter((name) => name.startsWith('bootstrap-token-'));
}

void t.test('publishCluster() puts the first tokens there once: the board founds no second cluster', async (t) => {
  const [files, client] = [await board(t), new FakeApiClient(() => new Date())];
  await initCluster(files, Date.now());
  const keys = await readControlKeys(files);
  const { config } = checkBoardConfig({ name: 'c1', role: 'control' }, 'c1');
  if (config === undefined || keys === undefined) throw new Error('the board of this test is wrong');
  t.ok(await isFounding(files));
  const about = { files, config, keys, log: silentLog };
  await publishCluster(client, about, signal);
  t.notOk(await isFounding(files));
  const isDefault = { 'ingressclass.kubernetes.io/is-default-class': 'true' };
  const ingressClass = await client.get(ingressClasses, '', 'bramble');
  t.same(ingressClass.metadata?.annotations, isDefault);
  const [first = '', ...rest] = await tokensIn(client);
  t.equal(rest.length, 1);
  await client.delete(secrets, { namespace: 'kube-system', name: first });
  await client.delete(ingressClasses, { namespace: '', name: 'bramble' });
  await client.create(ingressClasses, { ...ingressClass, metadata: { name: 'traefik', annotations: isDefault } });
  await publishCluster(client, about, signal);
  t.same(await tokensIn(client), rest, 'one that was deleted stays so');
  t.same((await client.get(ingressClasses, '', 'bramble')).metadata?.annotations, {}, 'there is a default already');
});

void t.test('ensureTokens() gives a board that has joined tokens, and makes anew what was deleted', async (t) => {
  const [files, client] = [await board(t), new FakeApiClient(() => new Date())];
  await ensureTokens(client, files, CA_HASH, signal);
  const first = await readFirstTokens(files);
  t.equal(first?.worker.caHash, CA_HASH);
  t.same(
    (await tokensIn(client)).toSorted(),
    [first?.control, first?.worker].map((token) => `bootstrap-token-${token?.id}`).toSorted(),
  );
  t.notOk(await isFounding(files));

  await ensureTokens(client, files, CA_HASH, signal);
  t.same(await readFirstTokens(files), first, 'as long as the cluster takes them');

  await client.delete(secrets, { namespace: 'kube-system', name: `bootstrap-token-${first?.worker.id}` });
  await ensureTokens(client, files, CA_HASH, signal);
  const next = await readFirstTokens(files);
  t.same(next?.control, first?.control);
  t.not(next?.worker.id, first?.worker.id);
  t.equal((await tokensIn(client)).length, 2);
});
