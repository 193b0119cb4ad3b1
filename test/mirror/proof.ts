/**
 * Mirrored volumes under faults, on the rack: Debian's PostgreSQL and SQLite and a numbered writer, with acknowledgements noted
 * outside. The workers' disks forget what was not flushed. As root, after `npm run up`.
 *
 *   node test/mirror/proof.ts                           one round of each fault
 *   node test/mirror/proof.ts --rounds 250              four plugs, then another fault, and so on: 200 plugs
 *   node test/mirror/proof.ts --faults writer,peer      these alone
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { recordOf } from '../../src/api/mirror-record.ts';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { boardPaths, rackPaths } from '../../src/rack/rack-paths.ts';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { readState } from '../../src/rack/rack-state.ts';
import { openRack, stopwatch, until } from '../rack/harness.ts';
import { Ledger, mirroredApp, NUMBERED_WRITER, PATIENT, untilMirrored } from '../rack/mirrored-apps.ts';
import { boardsTree } from './boards-tree.ts';
import { DATABASES_IMAGE, databasesArchive, POSTGRES_WRITER, SQLITE_WRITER } from './database-apps.ts';
import { withForgetfulDisks } from './forgetful-rack.ts';
import { enterOwnMounts } from './loopback-shelf.ts';
import { whilePaused } from './paused-board.ts';

const { values } = parseArgs({ options: { rounds: { type: 'string' }, faults: { type: 'string' } } });
// A rack that is made among this process's own mounts would lose its network with them.
if ((await readState(rackPaths(join(import.meta.dirname, '../..')))) === undefined)
  throw new Error('there is no rack: run `npm run up` first');
enterOwnMounts();
const plain = await openRack('cluster', PATIENT.signal);
const boards = plain.layout.boards.filter(({ role }) => role === 'worker').map(({ name }) => name);
await importDatabases();
const rack = await withForgetfulDisks(plain, boards);
const run = Date.now().toString(36);
const apps = [
  { name: `postgres-${run}`, image: DATABASES_IMAGE, size: '256Mi', script: POSTGRES_WRITER, ledger: new Ledger() },
  { name: `sqlite-${run}`, image: DATABASES_IMAGE, size: '64Mi', script: SQLITE_WRITER, ledger: new Ledger() },
  { name: `numbers-${run}`, image: BUSYBOX_IMAGE, size: '32Mi', script: NUMBERED_WRITER, ledger: new Ledger() },
] as const;
const [database] = apps;
const problems: string[] = [];
const takeoversMs: number[] = [];

/** Strikes the boards of PostgreSQL's volume, and returns when all apps should be able to write again. */
type Fault = (writer: string, peer: string) => Promise<unknown>;

const PLUGS: Readonly<Record<string, Fault>> = {
  writer: async (writer) => rack.pull(writer),
  peer: async (_writer, peer) => rack.pull(peer),
  both: async (writer, peer) => rack.pull(writer, peer).then(async () => rack.plug(writer, peer)),
  // The writer has the only fresh copy, or has just repaired the other.
  'in-repair': async (writer, peer) => {
    await rack.pull(peer);
    await allGoOn();
    await rack.plug(peer);
    const isBegun = async (): Promise<boolean> =>
      (await rack.exec(peer, ['sh', '-c', 'ls /run/bramble-mirror/daemons || true'])) !== '';
    await until('the repair begins', isBegun, { ...PATIENT, everyMs: 50 });
    await rack.pull(writer);
    await rack.plug(writer);
  },
};

const OTHER_FAULTS: Readonly<Record<string, Fault>> = {
  'writer-cable': async (writer) => rack.setCable(writer, 'down'),
  'peer-cable': async (_writer, peer) => rack.setCable(peer, 'down'),
  // The writer sleeps through the takeover, and wakes with its cable in. A board that answers on the network keeps its pods for minutes.
  paused: async (writer) =>
    whilePaused(writer, async () => {
      await rack.setCable(writer, 'down');
      await allGoOn();
      await rack.setCable(writer, 'up');
    }),
  agents: async (...both) => keepingPods('a restart of the agents', both, 'restart bramble-agent'),
  part: async (writer) => keepingPods('a restart of the part', [writer], 'restart bramble-mirror'),
  'part-crash': async (writer) => keepingPods('a crash of the part', [writer], 'kill --signal=KILL bramble-mirror'),
};

const FAULTS = { ...PLUGS, ...OTHER_FAULTS };

function plannedRounds(): string[] {
  const given = values.faults?.split(',');
  if (values.rounds === undefined) return given ?? Object.keys(FAULTS);
  const cycle = given ?? Object.keys(OTHER_FAULTS).flatMap((other) => [...Object.keys(PLUGS), other]);
  return Array.from({ length: Number(values.rounds) }, (_, index) => cycle[index % cycle.length] ?? '');
}

async function keepingPods(what: string, on: readonly string[], command: string): Promise<void> {
  const starts = (): string => apps.map(({ ledger }) => ledger.starts).join();
  const before = starts();
  await Promise.all(on.map(async (board) => rack.exec(board, ['systemctl', ...command.split(' ')])));
  await allGoOn();
  if (starts() !== before) problems.push(`${what} ended a pod`);
}

async function allGoOn(): Promise<void> {
  await Promise.all(apps.map(async ({ ledger }) => ledger.goesOn()));
}

async function importDatabases(): Promise<void> {
  const archive = await databasesArchive(boardsTree() ?? '', PATIENT.signal);
  const script =
    'ctr -n k8s.io images import /var/lib/bramble/databases.tar && rm /var/lib/bramble/databases.tar && sync';
  await Promise.all(
    boards.map(async (board) => {
      await writeFile(join(boardPaths(plain.paths, board).persistent, 'bramble/databases.tar'), archive);
      await plain.exec(board, ['sh', '-c', script]);
    }),
  );
}

async function round(fault: string): Promise<void> {
  const strike = FAULTS[fault];
  if (strike === undefined) throw new Error(`--faults takes ${Object.keys(FAULTS).join(',')}: got ${fault}`);
  const { writer, peer } = await untilMirrored(rack, database.name);
  const elapsed = stopwatch();
  await strike(writer, peer);
  const awayMs = await database.ledger.goesOn().then(elapsed);
  if (fault === 'writer') takeoversMs.push(awayMs);
  await allGoOn();
  await rack.restore();
  for (const { name } of apps) await untilMirrored(rack, name);
  await allGoOn();
  const counts = apps.map(({ ledger }) => `${ledger.acknowledged} acknowledged in ${ledger.starts} starts`);
  for (const { name, ledger } of apps) problems.push(...ledger.losses.splice(0).map((loss) => `${name}: ${loss}`));
  if (problems.length > 0) throw new Error(`after ${fault}: ${problems.join('; ')}`);
  console.log(`${fault}: PostgreSQL commits after ${awayMs} ms, whole after ${elapsed()} ms; ${counts.join(', ')}`);
}

/** Stops the app, and looks at both images. */
async function checkImages(app: string): Promise<void> {
  const { name, record } = await untilMirrored(rack, app);
  await rack.kubectl(['scale', 'statefulset', app, '--replicas=0']);
  const isClosed = async (): Promise<boolean> =>
    recordOf(JSON.parse(await rack.kubectl(['get', 'pv', name, '-o', 'json'])) as PersistentVolume)?.content ===
    'clean';
  await until('the volume is closed', isClosed, PATIENT);
  const sums = new Set<string>();
  for (const { board, path } of record.copies) {
    const image = `${path}/.mirrors/${name}/image`;
    const { code, stdout } = await rack.tryExec(board, ['e2fsck', '-fn', image]);
    if (code !== 0) problems.push(`e2fsck of ${app} on ${board}: ${stdout}`);
    sums.add(await rack.exec(board, ['md5sum', image]));
  }
  if (sums.size > 1) problems.push(`the copies of ${app} differ`);
}

try {
  // Copies go to other boards than the workers while those are not back.
  const taints = ['get', 'nodes', ...boards, '--output=jsonpath={..taints}'];
  await until('the workers are ready', async () => (await rack.kubectl(taints)) === '', PATIENT);
  for (const app of apps) {
    const ledger = `${rack.layout.hostAddress} ${await app.ledger.listen(rack.layout.hostAddress)}`;
    await rack.kubectl(['apply', '-f', '-'], mirroredApp({ ...app, ledger, boards }));
  }
  await allGoOn();
  for (const fault of plannedRounds()) await round(fault);
  takeoversMs.sort((a, b) => a - b);
  if (takeoversMs.length > 0)
    console.log(
      `plug to PostgreSQL's commits, ${takeoversMs.length} times: median ${takeoversMs[takeoversMs.length >> 1]} ms, worst ${takeoversMs.at(-1)} ms`,
    );
  // One more start, so that the last round's writes are counted too.
  const starts = apps.map(({ ledger }) => ledger.starts);
  // kubectl's own wait can mistake a pod's successor of the same name for the pod.
  await rack.kubectl(['delete', 'pod', '--wait=false', ...apps.map(({ name }) => `${name}-0`)]);
  await Promise.all(apps.map(async ({ ledger }, index) => ledger.goesOn(starts[index])));
  await Promise.all(apps.map(async ({ name }) => checkImages(name)));
  problems.push(...apps.flatMap(({ name, ledger }) => ledger.losses.map((loss) => `${name}: ${loss}`)));
  console.log(
    problems.join('\n') ||
      'no acknowledged write is lost; the copies are identical; e2fsck, pg_amcheck and integrity_check are clean',
  );
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  for (const { ledger } of apps) ledger.close();
  await rack.restore();
  await rack.tryKubectl(['delete', 'statefulset', '--ignore-not-found', ...apps.map(({ name }) => name)]);
  await rack.close();
}
