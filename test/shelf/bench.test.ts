import t from 'tap';
import { processUsage } from '../../src/board/maintenance/read-usage.ts';
import { benchText } from '../../src/cli/bench-command.ts';
import { configMaps, namespaces, pods, serviceAccounts } from '../../src/client/resources.ts';
import { restFigures } from '../../src/shelf/bench/bench-rest.ts';
import { benchShelf } from '../../src/shelf/bench/bench-shelf.ts';
import type { BoardUsage } from '../../src/shelf/bench/board-usage.ts';
import type { Progress } from '../../src/shelf/progress.ts';
import { fakeBoards } from '../controller/fake-boards.ts';
import { FakeApiClient } from '../fake/api-client.ts';

/** A board whose store takes 2 % of a core, and which writes 1 kB a second. */
function usageAt(seconds: number): BoardUsage {
  const parts = { store: { cpuSeconds: 0.02 * seconds, residentBytes: 70e6 } };
  return {
    model: 'Pi 4',
    memoryBytes: 2e9,
    kernel: '6.12',
    release: '0.3.0',
    seconds,
    parts,
    writtenBytes: 1000 * seconds,
  };
}

/** @param onStage is told of each stage before it runs */
function shelfOf(client: FakeApiClient, onStage: (title: string) => Promise<void>) {
  let seconds = 0;
  const stage: Progress['stage'] = async (title, action) => onStage(title).then(async () => action(() => undefined));
  const board = { isControl: true, usage: async () => usageAt((seconds += 100)) };
  return { client, boards: [board], progress: { stage, say: () => undefined } };
}

const SIZES = { restSeconds: 0, requests: 20, pods: 4 };
const namespaceNames = async (client: FakeApiClient): Promise<string[]> =>
  (await client.list(namespaces)).items.flatMap(({ metadata }) =>
    metadata?.deletionTimestamp === undefined ? [metadata?.name ?? ''] : [],
  );

void t.test('benchShelf() measures in a namespace of its own, and names no board', async (t) => {
  const client = new FakeApiClient(() => new Date());
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  void fakeBoards(client, ['attic'])
    .run(stop.signal)
    .catch(() => undefined);
  const shelf = shelfOf(client, async (title) => {
    if (title !== 'pods') return;
    const [namespace = ''] = await namespaceNames(client);
    t.equal((await client.list(configMaps, { namespace })).items.length, 20);
    await client.create(serviceAccounts, {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { namespace, name: 'default' },
    });
  });
  const text = benchText(await benchShelf(shelf, SIZES, stop.signal));
  t.match(text, /^1 +2\.0 %, 70 +- +- +- +86$/m);
  t.match(text, /^get, one client +\S+ +\S+ +100$/m);
  t.match(text, /one pod \S+ s, 4 at once \S+ s/);
  t.notMatch(text, /attic/);
  t.equal((await client.list(pods)).items.length, 3 + 4);
  t.same(await namespaceNames(client), []);
});

void t.test('benchShelf() deletes its namespace when it is interrupted', async (t) => {
  const client = new FakeApiClient(() => new Date());
  const stop = new AbortController();
  const shelf = shelfOf(client, async (title) =>
    title === 'requests' ? stop.abort(new Error('interrupted')) : undefined,
  );
  await t.rejects(benchShelf(shelf, SIZES, stop.signal), /interrupted/);
  t.same(await namespaceNames(client), []);
});

void t.test('restFigures() leaves out a part that has restarted, and refuses a board that has', async (t) => {
  t.same(restFigures(true, usageAt(100), { ...usageAt(200), parts: usageAt(1).parts }).parts, {});
  t.throws(() => restFigures(true, usageAt(100), usageAt(20)), /restarted/);
});

void t.test('processUsage() agrees with what a process knows of itself', async (t) => {
  const { user, system } = process.cpuUsage();
  const { cpuSeconds = 0, residentBytes = 0 } = (await processUsage(process.pid)) ?? {};
  t.ok(cpuSeconds >= (user + system) / 1e6 - 0.03 && cpuSeconds < 60, `${cpuSeconds} s`);
  t.ok(Math.abs(residentBytes / process.memoryUsage.rss() - 1) < 0.5);
  t.equal(await processUsage(0), undefined);
});
