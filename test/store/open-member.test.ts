import t from 'tap';
import type { Entry } from '../../src/raft/entry.ts';
import { encodeCheckpoint } from '../../src/store/checkpoint.ts';
import { writeCheckpoint } from '../../src/store/log/checkpoint-file.ts';
import { foundMember, openMember, readIdentity, writeIdentity } from '../../src/store/open-member.ts';
import { StateMachine } from '../../src/store/state-machine.ts';
import { FakeDisk } from '../fake/disk.ts';

const IDENTITY = { clusterId: 9, memberId: 1 };
const CONF_STATE = { voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

function entries(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, i) => ({
    term,
    index: from + i,
    type: 'EntryNormal',
    data: Buffer.from('x'),
  }));
}

/** A disk whose plug was pulled when a leader's snapshot at 200 of term 3 had been written, and the log not yet. */
async function cutWithinSnapshot(logged: readonly Entry[]): Promise<FakeDisk> {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [{ id: 1, name: 'a', peerUrls: ['http://a'], clientUrls: [] }]);
  const { log } = await openMember(disk, IDENTITY);
  await log.append({ hardState: { term: 1, vote: 2, commit: 90 }, entries: logged, resetIndex: 0 });
  await log.close();
  await writeCheckpoint(disk, { index: 200, term: 3, confState: CONF_STATE }, encodeCheckpoint(new StateMachine()));
  return disk;
}

// The next entries stood behind a log that they do not follow: it counted as damaged, or was left out with them.
for (const [what, logged] of [
  ['ends before it', entries(2, 100, 1)],
  ['is another beyond it', entries(2, 250, 1)],
] as const)
  void t.test(`openMember() keeps what follows a snapshot that replaced a log that ${what}`, async (t) => {
    const disk = await cutWithinSnapshot(logged);
    const first = await openMember(disk, IDENTITY);
    t.same(first.hardState, { term: 3, vote: 0, commit: 200 });
    t.same(first.entries, []);
    await first.log.append({
      hardState: { term: 3, vote: 0, commit: 200 },
      entries: entries(201, 205, 3),
      resetIndex: 0,
    });
    await first.log.close();
    const again = await openMember(disk, IDENTITY);
    t.same(
      again.entries.map(({ index, term }) => [index, term]),
      [201, 202, 203, 204, 205].map((index) => [index, 3]),
    );
    t.same(again.hardState, { term: 3, vote: 0, commit: 200 });
  });

void t.test('openMember() goes on with a log that a snapshot of the same history did not replace', async (t) => {
  const disk = await cutWithinSnapshot([...entries(2, 100, 1), ...entries(101, 250, 3)]);
  const { entries: found, hardState } = await openMember(disk, IDENTITY);
  t.equal(found.at(0)?.index, 201);
  t.equal(found.at(-1)?.index, 250);
  t.equal(hardState.commit, 200);
});

void t.test('a member writes the format that its identity names, and format 1 where that names none', async (t) => {
  for (const [identity, format] of [
    [IDENTITY, 1],
    [{ ...IDENTITY, format: 2 }, 2],
  ] as const) {
    const disk = new FakeDisk();
    await writeIdentity(disk, identity);
    await openMember(disk, (await readIdentity(disk)) ?? IDENTITY);
    t.equal(disk.files.get('segment-1')?.readUInt32BE(8), format);
  }
});

void t.test('openMember() reads a compressed checkpoint of several chunks', async (t) => {
  const state = new StateMachine();
  for (let id = 1; id <= 3; id += 1)
    state.members.set(id, { id, name: 'x'.repeat(20_000), peerUrls: [], clientUrls: [] });
  for (let i = 0; i < 30; i += 1) {
    const write = { key: `key-${i}`, value: Buffer.alloc(50_000, i), lease: 0n, version: 1, sub: 0 };
    state.store.restoreVersion({ ...write, main: i + 2, create: i + 2 });
  }
  const chunks = [...encodeCheckpoint(state)];
  const disk = new FakeDisk();
  const length = await writeCheckpoint(disk, { index: 200, term: 3, confState: CONF_STATE }, chunks, 2);
  t.ok(chunks.length > 2);
  t.ok((disk.files.get('checkpoint-200')?.length ?? length) < length / 20);
  t.ok(Buffer.concat([...encodeCheckpoint((await openMember(disk, IDENTITY)).state)]).equals(Buffer.concat(chunks)));
});
