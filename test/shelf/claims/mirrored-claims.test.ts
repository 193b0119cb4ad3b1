import t from 'tap';
import { boardsWith, type MirrorRecord, recordOf } from '../../../src/api/mirror-record.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../../src/client/resources.ts';
import { acceptClaimLoss } from '../../../src/shelf/claims/accept-loss.ts';
import { readClaimObjects, summarizeClaims } from '../../../src/shelf/claims/claim-list.ts';
import { drainBoard } from '../../../src/shelf/lifecycle/drain-board.ts';
import { mirrorProblems } from '../../../src/shelf/status/mirror-problems.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { boardWithDisk, mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';
import { claimOf } from '../../fake/storage-objects.ts';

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
