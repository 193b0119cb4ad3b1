import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { coreEvents, persistentVolumeClaims } from '../../src/client/resources.ts';
import { askBoard, boardUrl, callBoardAt, readClientTls } from '../../src/provisioner/board-request.ts';
import type { Grant } from '../../src/provisioner/copy-access.ts';
import { passwordFor } from '../../src/provisioner/copy-rights.ts';
import { listCopies, makeCopy } from '../../src/provisioner/restic.ts';
import { copyAndWait, copyClaim, listClaimCopies } from '../../src/shelf/claims/claim-copies.ts';
import { startS3Bucket } from '../fake/s3-server.ts';
import { claimOn, OWNERS_PASSWORD, startLoopbackShelf, until } from './loopback-shelf.ts';

const { signal } = new AbortController();
const LIMIT = { timeout: 300_000 };
t.setTimeout(LIMIT.timeout);

// The real restic, against a stand-in for a bucket on loopback.
void t.test('a board reaches the copies of its own claims in a bucket, and no others', LIMIT, async (t) => {
  const bucket = await startS3Bucket('KEY');
  const environment = { AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'of the key' };
  const shelf = await startLoopbackShelf({ settings: { repository: bucket.url, ...environment } });
  t.teardown(async () => {
    await shelf.close();
    bucket.close();
  });
  const { client, boards } = shelf;
  // A copy as earlier releases made it: straight into the bucket, with the owner's password.
  const old = join(shelf.folder, 'home_diary');
  await mkdir(old);
  await writeFile(join(old, 'letter'), 'dear');
  const owners = { url: `${bucket.url}/home_diary`, password: OWNERS_PASSWORD, environment, flags: [] };
  await makeCopy(owners, old, signal);

  const key = { namespace: 'home', name: 'diary' };
  await client.create(persistentVolumeClaims, claimOn('w1', { ...key, annotations: { 'bramble/copy-from': 'dairy' } }));
  const failed = await until(async () =>
    (await client.list(coreEvents)).items.find(({ reason }) => reason === 'RestoreFailed'),
  );
  t.equal(failed.message, 'there is no copy of dairy');
  const body = { metadata: { annotations: { 'bramble/copy-from': 'diary' } } };
  await client.patch(persistentVolumeClaims, key, { type: 'merge', body });
  const volume = await shelf.volumeOf('home', 'diary');
  t.equal(await readFile(join(volume.spec?.local?.path ?? '', 'letter'), 'utf8'), 'dear', 'the corrected name counts');

  const name = await copyAndWait(client, 'home', 'diary');
  t.equal(`diary@${(await listCopies(owners, signal)).at(-1)?.id.slice(0, 8)}`, name, "the owner's restic reads it");
  t.same(await listClaimCopies(client, 'home', 'never'), []);
  await client.create(persistentVolumeClaims, { ...claimOn('', {}), metadata: { namespace: 'home', name: 'unused' } });
  await t.rejects(copyClaim(client, 'unused', key), /has no volume yet/);

  const { c1, w1, w2 } = boards;
  if (!c1 || !w1 || !w2) throw new Error('a board is missing');
  const [own, other] = [await readClientTls(w1.identity), await readClientTls(w2.identity)];
  const ask = { name: 'grant', body: { volume: volume.metadata?.name, use: 'read' } };
  await t.rejects(callBoardAt({ ...c1, tls: other }, ask, signal), /w2 has no volume/);
  await t.rejects(callBoardAt({ ...c1, tls: own }, { name: 'copies', body: {} }, signal), /may not make the call/);
  const [grant] = await callBoardAt<Grant[]>({ ...c1, tls: own }, ask, signal);
  t.same(Object.keys(grant ?? {}), ['place', 'password', 'path'], 'no keys of the bucket');
  t.equal(grant?.password, passwordFor('home_diary', OWNERS_PASSWORD));
  t.not(grant?.password, passwordFor('store-c1', OWNERS_PASSWORD));
  const status = async (tls: typeof own, method: string, url: string): Promise<number> =>
    (await askBoard(url, { tls, method }, signal)).status;
  const relayed = boardUrl(c1.address) + grant?.path;
  t.equal(await status(own, 'HEAD', `${relayed}/config`), 200);
  t.equal(await status(other, 'HEAD', `${relayed}/config`), 403, "another board's ticket");
  t.equal(await status(own, 'DELETE', `${relayed}/snapshots/${'0'.repeat(64)}`), 403, 'a ticket to read');
  t.equal(await status(own, 'GET', `${relayed}/../store-c1/config`), 403);
  for (const method of ['GET', 'DELETE'])
    t.equal(await status(own, method, `${boardUrl(w2.address)}/store-c1/config`), 403, "another board's disk");
});
