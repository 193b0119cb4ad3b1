/**
 * Three copies on real storage daemons and on disks that forget, under a numbered writer and a writer that never flushes.
 * Each round strikes once, waits for the repair, and looks for every acknowledged number. As root, after a first `npm run up`.
 *
 *   node test/mirror/soak.ts --rounds 200
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { copyOn } from '../../src/api/mirror-record.ts';
import { exec } from '../../src/host/exec.ts';
import { until } from '../rack/harness.ts';
import { enterOwnMounts, startShelf, WAIT, whyNoShelf } from './loopback-shelf.ts';
import { NumberedWriter } from './numbered-writer.ts';

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '6' } } });
assert.equal(whyNoShelf(), false);
enterOwnMounts();
const BOARDS = ['a', 'b', 'c'];
const shelf = await startShelf(BOARDS, 160);
const volume = await shelf.create('96Mi', 3);
const NOISE = `while dd if=/dev/urandom of="$0" bs=64k count=8 seek=$(shuf -i 0-500 -n 1) oflag=direct conv=notrunc status=none
  do sleep 0.05; done 2>/dev/null`;

async function untilLost(board: string): Promise<void> {
  await until(`${board} is not fresh`, async () => copyOn(await shelf.record(volume), board)?.state !== 'fresh', WAIT);
}

async function restart(...boards: string[]): Promise<void> {
  await Promise.all(boards.map(async (board) => shelf.pull(board)));
  for (const board of boards) shelf.plug(board);
}

/** Each returns whether the writer has outlived it. */
const FAULTS: Readonly<Record<string, (writer: string, peer: string) => Promise<boolean>>> = {
  "a peer's plug": async (_writer, peer) => Promise.all([restart(peer), untilLost(peer)]).then(() => true),
  "the writer's plug": async (writer) => restart(writer).then(() => false),
  'all plugs': async () => restart(...BOARDS).then(() => false),
  async "a peer's disk"(_writer, peer) {
    await shelf.disk(peer).fail();
    await untilLost(peer);
    return restart(peer).then(() => true);
  },
  async "the writer's disk"(writer) {
    await shelf.disk(writer).fail();
    await untilLost(writer);
    return restart(writer).then(() => false);
  },
  async "a peer's plug in its repair"(_writer, peer) {
    await Promise.all([restart(peer), untilLost(peer)]);
    const isBegun = async (): Promise<boolean> => copyOn(await shelf.record(volume), peer)?.state !== 'stale';
    await until('the repair begins', isBegun, { ...WAIT, everyMs: 10 });
    return restart(peer).then(() => true);
  },
};

try {
  let acknowledged = 0;
  const faults = Object.entries(FAULTS);
  for (let round = 0; round <= Number(values.rounds); round += 1) {
    const [board = '', peer = ''] = [0, 1].map((next) => BOARDS[(round + next) % BOARDS.length]);
    const folder = await until(`${board} mounts`, async () => shelf.mount(board, volume), WAIT);
    const found = (await exec(['sh', '-c', 'touch "$0"; cat "$0"', join(folder, 'log')])).stdout.split('\n');
    for (let number = 1; number <= acknowledged; number += 1) assert.equal(found[number - 1], String(number));
    const writer = new NumberedWriter(folder);
    const noise = spawn('sh', ['-c', NOISE, join(folder, 'noise')], { stdio: 'ignore' });
    const quiet = once(noise, 'exit');
    await shelf.untilFresh(volume, ...BOARDS);
    await writer.goesOn();
    const [name, strike] = round < Number(values.rounds) ? (faults[round % faults.length] ?? []) : [];
    const lives = (await strike?.(board, peer)) ?? true;
    if (lives) await writer.goesOn().then(async () => shelf.untilFresh(volume, ...BOARDS));
    noise.kill();
    await Promise.all([quiet, writer.stop()]);
    ({ acknowledged } = writer);
    if (lives) {
      await shelf.unmount(board, volume);
      for (const other of BOARDS) await exec(['cmp', shelf.image(board, volume), shelf.image(other, volume)]);
      await exec(['e2fsck', '-fn', shelf.image(peer, volume)]);
    } else await shelf.untilClosed(volume);
    console.log(
      `${name ?? 'no fault'}: ${acknowledged} acknowledged${lives ? ', the copies are identical and clean' : ''}`,
    );
  }
} finally {
  await shelf.close();
}
