/**
 * Mirrored volumes under faults, on the rack: a numbered writer and Debian's PostgreSQL, with acknowledgements noted outside.
 *
 *   node test/mirror/proof.ts --rounds 200
 *   node test/mirror/proof.ts --faults writer,peer      one round of each
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { recordOf } from '../../src/api/mirror-record.ts';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { boardPaths } from '../../src/rack/rack-paths.ts';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { openRack, stopwatch, until } from '../rack/harness.ts';
import { Ledger, mirroredApp, NUMBERED_WRITER, PATIENT, untilMirrored } from '../rack/mirrored-apps.ts';
import { boardsTree } from './boards-tree.ts';
import { POSTGRES_IMAGE, POSTGRES_WRITER, postgresArchive } from './postgres-app.ts';

const { values } = parseArgs({ options: { rounds: { type: 'string' }, faults: { type: 'string' } } });
const rack = await openRack('cluster', PATIENT.signal);
const boards = rack.layout.boards.filter(({ role }) => role === 'worker').map(({ name }) => name);
const run = Date.now().toString(36);
const apps = [
  { name: `postgres-${run}`, image: POSTGRES_IMAGE, size: '256Mi', script: POSTGRES_WRITER, ledger: new Ledger() },
  { name: `numbers-${run}`, image: BUSYBOX_IMAGE, size: '32Mi', script: NUMBERED_WRITER, ledger: new Ledger() },
] as const;
const [database] = apps;
const problems: string[] = [];
const takeoversMs: number[] = [];

/** Each strikes the boards of PostgreSQL's volume, and returns when all apps should be able to write again. */
const FAULTS: Readonly<Record<string, (writer: string, peer: string) => Promise<unknown>>> = {
  writer: async (writer) => rack.pull(writer),
  peer: async (_writer, peer) => rack.pull(peer),
  both: async (writer, peer) => rack.pull(writer, peer).then(async () => rack.plug(writer, peer)),
  'writer-cable': async (writer) => rack.setCable(writer, 'down'),
  'peer-cable': async (_writer, peer) => rack.setCable(peer, 'down'),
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
  agents: async (...both) => keepingPods('a restart of the agents', both, 'restart bramble-agent'),
  part: async (writer) => keepingPods('a restart of the part', [writer], 'restart bramble-mirror'),
  'part-crash': async (writer) => keepingPods('a crash of the part', [writer], 'kill --signal=KILL bramble-mirror'),
};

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

async function importPostgres(): Promise<void> {
  const archive = await postgresArchive(boardsTree() ?? '', PATIENT.signal);
  const script =
    'ctr -n k8s.io images import /var/lib/bramble/postgres.tar && rm /var/lib/bramble/postgres.tar && sync';
  await Promise.all(
    boards.map(async (board) => {
      await writeFile(join(boardPaths(rack.paths, board).persistent, 'bramble/postgres.tar'), archive);
      await rack.exec(board, ['sh', '-c', script]);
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
  await importPostgres();
  for (const app of apps) {
    const ledger = `${rack.layout.hostAddress} ${await app.ledger.listen(rack.layout.hostAddress)}`;
    await rack.kubectl(['apply', '-f', '-'], mirroredApp({ ...app, ledger, boards }));
  }
  await allGoOn();
  const faults = values.faults?.split(',') ?? Object.keys(FAULTS);
  for (let index = 0; index < Number(values.rounds ?? faults.length); index += 1)
    await round(faults[index % faults.length] ?? '');
  takeoversMs.sort((a, b) => a - b);
  if (takeoversMs.length > 0)
    console.log(
      `plug to PostgreSQL's commits, ${takeoversMs.length} times: median ${takeoversMs[takeoversMs.length >> 1]} ms, worst ${takeoversMs.at(-1)} ms`,
    );
  // One more start, so that the last round's writes are counted too.
  const starts = apps.map(({ ledger }) => ledger.starts);
  await rack.kubectl(['delete', 'pod', ...apps.map(({ name }) => `${name}-0`)]);
  await Promise.all(apps.map(async ({ ledger }, index) => ledger.goesOn(starts[index])));
  await Promise.all(apps.map(async ({ name }) => checkImages(name)));
  problems.push(...apps.flatMap(({ name, ledger }) => ledger.losses.map((loss) => `${name}: ${loss}`)));
  console.log(
    problems.join('\n') || 'no acknowledged write is lost; the copies are identical, e2fsck and pg_amcheck clean',
  );
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  for (const { ledger } of apps) ledger.close();
  await rack.restore();
  await rack.tryKubectl([
    'delete',
    'statefulset',
    '--ignore-not-found',
    '--wait=false',
    ...apps.map(({ name }) => name),
  ]);
}
