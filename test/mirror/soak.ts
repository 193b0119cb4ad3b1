/**
 * Real storage daemons on devices that forget, reorder and tear unflushed writes, under PostgreSQL, SQLite, a numbered writer and a
 * writer that never flushes. Each round strikes once, and the next looks for every acknowledged number. As root, after a first
 * `npm run up`, with the packages postgresql and sqlite3.
 *
 *   node test/mirror/soak.ts --rounds 200 [--copies 3] [--first FAULT_NUMBER] [--seconds AT_MOST]
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { copyOn } from '../../src/api/mirror-record.ts';
import { exec } from '../../src/host/exec.ts';
import { ForgetfulDisk } from '../fake/forgetful-disk.ts';
import { until } from '../rack/harness.ts';
import { enterOwnMounts, startShelf, WAIT, whyNoShelf } from './loopback-shelf.ts';
import { SoakApps } from './soak-apps.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '10' },
    copies: { type: 'string', default: '2' },
    first: { type: 'string', default: '0' },
    seconds: { type: 'string', default: 'Infinity' },
  },
});
assert.equal(whyNoShelf(), false);
enterOwnMounts();
const BOARDS = ['a', 'b', 'c'].slice(0, Number(values.copies));
const shelf = await startShelf(BOARDS, { disks: { Kind: ForgetfulDisk, mib: 160 } });
const volume = await shelf.create('96Mi', BOARDS.length);
const apps = new SoakApps();

async function untilState(board: string, isSo: (state: string | undefined) => boolean): Promise<void> {
  const look = async (): Promise<boolean> => isSo(copyOn(await shelf.record(volume), board)?.state);
  await until(`the copy on ${board} changes`, look, { ...WAIT, everyMs: 80 });
}

async function untilLost(board: string): Promise<void> {
  await untilState(board, (state) => state !== 'fresh');
}

async function restart(...boards: string[]): Promise<void> {
  await Promise.all(boards.map(async (board) => shelf.pull(board)));
  for (const board of boards) shelf.plug(board);
}

/** The apps lose their power first: they would keep the board's file systems busy. */
async function restartWithApps(...boards: string[]): Promise<false> {
  for (const board of boards) shelf.signal(board, 'SIGKILL');
  await apps.kill();
  await restart(...boards);
  return false;
}

async function untilRepairing(peer: string): Promise<void> {
  await Promise.all([restart(peer), untilLost(peer)]);
  await untilState(peer, (state) => state !== 'stale');
}

async function startOn(board: string): Promise<void> {
  await apps.start(await until(`${board} mounts`, async () => shelf.mount(board, volume), WAIT));
  for (const [name, { losses }] of apps.ledgers) assert.deepEqual(losses, [], name);
}

/** Each returns whether the apps have outlived it. */
const FAULTS: Readonly<Record<string, (writer: string, peer: string) => Promise<boolean>>> = {
  "a peer's plug": async (_writer, peer) => Promise.all([restart(peer), untilLost(peer)]).then(() => true),
  "the writer's plug": async (writer) => restartWithApps(writer),
  'all plugs': async () => restartWithApps(...BOARDS),
  "a peer's plug, and again in its repair": async (_writer, peer) =>
    untilRepairing(peer).then(async () => restart(peer).then(() => true)),
  "a peer's plug, and the writer's in the repair": async (writer, peer) =>
    untilRepairing(peer).then(async () => restartWithApps(writer)),
  async 'all plugs, a start without the API, and all plugs again'(writer) {
    shelf.setApi(false);
    await restartWithApps(...BOARDS);
    await startOn(writer);
    await restartWithApps(...BOARDS);
    shelf.setApi(true);
    return false;
  },
  async 'a paused writer that wakes'(writer, peer) {
    shelf.signal(writer, 'SIGSTOP');
    await shelf.fence(volume);
    await shelf.mount(peer, volume);
    shelf.signal(writer, 'SIGCONT');
    await apps.untilFailed();
    await apps.kill();
    await shelf.unmount(peer, volume);
    return false;
  },
  async "the writer's part"(writer, peer) {
    const { epoch } = await shelf.record(volume);
    await shelf.restartPart(writer);
    await until('the session is carried on', async () => (await shelf.record(volume)).epoch > epoch, WAIT);
    await untilState(peer, (state) => state === 'fresh');
    return true;
  },
  async "a peer's disk"(_writer, peer) {
    await shelf.disk(peer).fail();
    await untilLost(peer);
    return restart(peer).then(() => true);
  },
  async "the writer's disk"(writer) {
    await shelf.disk(writer).fail();
    await untilLost(writer);
    return restartWithApps(writer);
  },
};

try {
  const faults = Object.entries(FAULTS);
  let next = 0;
  let isMounted = false;
  for (let round = 0; ; round += 1) {
    const fresh = (await shelf.record(volume)).copies.filter(({ state }) => state === 'fresh').map((one) => one.board);
    const wished = BOARDS[next % BOARDS.length] ?? '';
    const board: string = isMounted || fresh.length === 0 || fresh.includes(wished) ? wished : (fresh[0] ?? '');
    next = BOARDS.indexOf(board);
    const peer = BOARDS[(next + 1) % BOARDS.length] ?? '';
    if (!isMounted) await startOn(board);
    await shelf.untilFresh(volume, ...BOARDS);
    await apps.goOn();
    if (round === Number(values.rounds) || process.uptime() > Number(values.seconds)) {
      await apps.kill();
      await shelf.unmount(board, volume);
      await startOn(peer);
      await apps.kill();
      await shelf.unmount(peer, volume);
      break;
    }
    const [name, strike] = faults[(Number(values.first) + round) % faults.length] ?? [];
    isMounted = (await strike?.(board, peer)) === true;
    if (isMounted) await apps.goOn();
    else next += 1;
    const counts = [...apps.ledgers].map(([app, { acknowledged }]) => `${app} ${acknowledged}`);
    console.log(`${round + 1}. ${name}: ${counts.join(', ')} acknowledged`);
  }
  for (const board of BOARDS) await exec(['cmp', shelf.image('a', volume), shelf.image(board, volume)]);
  await exec(['e2fsck', '-fn', shelf.image('a', volume)]);
  console.log(
    'no acknowledged write is lost; the copies are identical; e2fsck, pg_amcheck and integrity_check are clean',
  );
} finally {
  for (const board of BOARDS) shelf.signal(board, 'SIGKILL');
  await apps.close();
  await shelf.close();
}
