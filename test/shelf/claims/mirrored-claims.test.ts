import t from 'tap';
import { boardsWith, copyBoards, type MirrorRecord, recordOf } from '../../../src/api/mirror-record.ts';
import { isDeleting } from '../../../src/api/object-facts.ts';
import { statusText } from '../../../src/cli/status-text.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../../src/client/resources.ts';
import { acceptClaimLoss } from '../../../src/shelf/claims/accept-loss.ts';
import { readClaimObjects, summarizeClaims } from '../../../src/shelf/claims/claim-list.ts';
import { convertClaim } from '../../../src/shelf/claims/convert-claim.ts';
import { freeClaim } from '../../../src/shelf/claims/free-claim.ts';
import { changeRecord, untilRecord } from '../../../src/shelf/claims/mirror-changes.ts';
import { moveClaim } from '../../../src/shelf/claims/move-claim.ts';
import { replaceCopiesOn } from '../../../src/shelf/claims/move-mirrored.ts';
import { drainBoard } from '../../../src/shelf/lifecycle/drain-board.ts';
import { mirrorProblems } from '../../../src/shelf/status/mirror-problems.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { boardWithDisk, mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';
import { claimOf, classOf } from '../../fake/storage-objects.ts';

function shelfOf(record: MirrorRecord, lost = ''): FakeApiClient {
  const client = new FakeApiClient(() => new Date(0));
  for (const name of ['w1', 'w2', 'w3'])
    client.seed(nodes, boardWithDisk(name, 10, name === lost ? '2026-01-02T00:00:00Z' : undefined));
  client.seed(persistentVolumes, mirroredVolumeOf(record));
  client.seed(persistentVolumeClaims, claimOf({ namespace: 'home', name: 'data' }, { volumeName: 'v' }, 'Bound'));
  return client;
}

void t.test('acceptClaimLoss() makes a stale copy count, only when no fresh one runs', async (t) => {
  const record = mirrorRecord({ w1: 'fresh', w2: 'stale', w3: 'partial' }, 'w1');
  const accept = async (client: FakeApiClient, board: string): Promise<string> =>
    acceptClaimLoss(client, 'data', { namespace: 'home', board });
  await t.rejects(accept(shelfOf(record), 'w2'), /nothing has to be lost: w1 is running/);
  const client = shelfOf(record, 'w1');
  await t.rejects(accept(client, 'w3'), /partial/);
  await t.rejects(accept(client, 'w4'), /w4 has no copy/);
  t.match(await accept(client, 'w2'), /on w2, as it was at 2026-01-01T00:00:00Z/);
  const now = recordOf(await client.get(persistentVolumes, '', 'v')) ?? record;
  t.same([now.writer, boardsWith(now, 'fresh'), boardsWith(now, 'stale')], [undefined, ['w2'], ['w1']]);
});

void t.test('the list and the status say whether a mirrored claim would outlive a plug', async (t) => {
  const both = mirrorRecord({ w1: 'fresh', w2: 'fresh' });
  const safe = await readClaimObjects(shelfOf(both));
  t.same(summarizeClaims(safe)[0]?.mirror, { copies: ['w1 fresh', 'w2 fresh'], outlivesPlug: true });
  t.same(mirrorProblems(safe), []);
  t.match(
    statusText({ boards: [], addresses: [], problems: [] }, summarizeClaims(safe)),
    /data +w1 fresh; w2 fresh .* never +yes/,
  );
  const mended = await readClaimObjects(shelfOf({ ...both, compared: { time: 'noon', mended: 2 } }));
  t.match(mirrorProblems(mended)[0]?.text, /^2 MiB of its copies were mended at noon/);
  const exposed = await readClaimObjects(shelfOf(both, 'w2'));
  t.equal(summarizeClaims(exposed)[0]?.mirror?.outlivesPlug, false);
  t.same(
    mirrorProblems(exposed).map(({ about, text }) => `${about}: ${text}`),
    ['claim home/data: it would not outlive the plug of w1: w1 fresh; w2 fresh, board away'],
  );
});

void t.test('drainBoard() waits while the board has the only fresh copy', async (t) => {
  const clock = createFakeClock();
  const client = shelfOf(mirrorRecord({ w1: 'fresh', w2: 'stale' }));
  await drainBoard(client, 'w2', { timeoutMs: 10_000, clock });
  const refused = t.rejects(
    drainBoard(client, 'w1', { timeoutMs: 10_000, clock }),
    /w1 has the only fresh copy of home\/data/,
  );
  await clock.advance(12_000);
  await refused;
});

const HOME = {
  namespace: 'home',
  progress: {
    stage: async <T>(_: string, act: (note: () => void) => Promise<T>) => act(() => undefined),
    say: () => undefined,
  },
};

void t.test('moveClaim() places a copy, and waits until it is fresh', async (t) => {
  const client = shelfOf(mirrorRecord({ w1: 'fresh', w2: 'fresh' }));
  client.seed(nodes, boardWithDisk('small', 0.5));
  await t.rejects(moveClaim(client, 'data', { ...HOME, to: 'w9' }), /there is no board w9/);
  await t.rejects(moveClaim(client, 'data', { ...HOME, to: 'small' }), /small has no room of 1Gi/);
  await t.rejects(moveClaim(client, 'data', { ...HOME, from: 'w3' }), /w3 has no copy/);
  const moved = moveClaim(client, 'data', { ...HOME, from: 'w2' });
  const placed = await untilRecord(client, 'v', { isSo: ({ copies }) => copies.length === 3, needs: [] });
  t.same(
    placed.copies.map(({ board, state, isLeaving = false }) => [board, state, isLeaving]),
    [
      ['w1', 'fresh', false],
      ['w2', 'fresh', true],
      ['w3', 'partial', false],
    ],
  );
  t.equal(placed.copies[2]?.isChosen, true, 'the controller is to leave it there');
  await changeRecord(client, 'v', () => ({
    ...placed,
    copies: placed.copies.map((copy) => ({ ...copy, state: 'fresh' })),
  }));
  t.equal(await moved, 'claim data is on w1 and w3');
});

void t.test('replaceCopiesOn() waits for a successor, and stops when its board falls silent', async (t) => {
  const client = shelfOf(mirrorRecord({ w1: 'fresh', w2: 'fresh' }));
  const refused = t.rejects(replaceCopiesOn(client, 'w1', HOME.progress), /w3 is silent/);
  await untilRecord(client, 'v', { isSo: ({ copies }) => copies[0]?.isLeaving === true, needs: [] });
  const body = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
  await client.patch(nodes, { namespace: '', name: 'w3' }, { type: 'merge', body }, { subresource: 'status' });
  await refused;
});

void t.test('a conversion that fails leaves the claim as it was, and no volume that a claim could get', async (t) => {
  const client = shelfOf(mirrorRecord({ w1: 'fresh', w2: 'fresh' }));
  client.seed(storageClasses, classOf({ name: 'local' }, 'local.bramble', 'WaitForFirstConsumer'));
  await t.rejects(convertClaim(client, 'data', { ...HOME, to: 'nas' }), /--to must be local: got "nas"/);
  client.onRequest = async (_method, _path, body) =>
    'since' in (body as object) ? { failure: 'the disk is full' } : { value: 1 };
  await t.rejects(convertClaim(client, 'data', { ...HOME, to: 'local' }), /the disk is full/);
  t.equal((await client.get(persistentVolumeClaims, 'home', 'data')).spec?.volumeName, 'v');
  const { items } = await client.list(persistentVolumes);
  t.same(
    items.filter((one) => !isDeleting(one)).map(({ metadata }) => metadata?.name),
    ['v'],
  );
  t.same(
    (await client.list(nodes)).items.filter(({ spec }) => spec?.unschedulable === true),
    [],
  );
});

void t.test(
  'freeClaim() gives a mirrored claim up only when no fresh copy runs, and then fills it from its backup',
  async (t) => {
    const record = { ...mirrorRecord({ w1: 'fresh', w2: 'stale' }), backup: { time: '2026-01-01T03:00:00.000Z' } };
    await t.rejects(freeClaim(shelfOf(record), 'data', HOME), /w1, which has a fresh copy of claim data, is up/);
    const client = shelfOf(record, 'w1');
    t.equal(summarizeClaims(await readClaimObjects(client))[0]?.lastCopy, record.backup.time);
    const control = boardWithDisk('c1', 0);
    client.seed(nodes, {
      ...control,
      metadata: { ...control.metadata, labels: { 'node-role.kubernetes.io/control-plane': '' } },
    });
    client.onRequest = async () => ({ value: [{ id: '3f2a91bc00', time: record.backup.time, place: 'board w3' }] });
    await freeClaim(client, 'data', { ...HOME, fromCopy: true });
    const volume = await client.get(
      persistentVolumes,
      '',
      (await client.get(persistentVolumeClaims, 'home', 'data')).spec?.volumeName ?? '',
    );
    t.same(
      [volume.metadata?.annotations?.['bramble/copy-from'], recordOf(volume)?.isFilling, copyBoards(volume).toSorted()],
      ['data@3f2a91bc', true, ['w2', 'w3']],
    );
  },
);
