import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { WriteBehind } from '../../src/mirror/write-behind.ts';
import { Random } from '../sim/raft/random.ts';

const BLOCK = 128 * 1024;
const BLOCKS = 24;

/** A disk that carries out the writes under way when it is told to, in any order. */
function slowDisk() {
  const blocks = Array.from({ length: BLOCKS }, () => 0);
  const underWay: { carryOut: () => void; fail: (error: Error) => void }[] = [];
  const disk = { blocks, underWay, flushed: [...blocks] };
  const behind = new WriteBehind({
    write: async (offset, data) =>
      new Promise((resolve, fail) => {
        const carryOut = (): void => {
          blocks.fill(data.readUInt32BE(), offset / BLOCK, (offset + data.length) / BLOCK);
          resolve();
        };
        underWay.push({ carryOut, fail });
      }),
    flush: async () => void (disk.flushed = [...blocks]),
    read: async (offset) => bytesOf(blocks[offset / BLOCK] ?? 0, 1),
  });
  return { disk, behind };
}

function bytesOf(value: number, count: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(count * BLOCK);
  bytes.writeUInt32BE(value);
  return bytes;
}

void t.test('WriteBehind has each flush and read see the last writes, whatever their order at the disk', async (t) => {
  let [most, wrong] = [0, 0];
  const random = new Random(1);
  const { disk, behind } = slowDisk();
  const wanted = [...disk.blocks];
  const settle = async <T>(request: Promise<T>): Promise<T> => {
    while ((await Promise.race([request, turn('waits')])) === 'waits')
      disk.underWay.splice(random.below(disk.underWay.length), 1)[0]?.carryOut();
    return request;
  };
  for (let value = 1; value <= 2000; value += 1) {
    const [first, count] = [random.below(BLOCKS - 1), 1 + random.below(2)];
    await settle(behind.write(first * BLOCK, bytesOf(value, count)));
    wanted.fill(value, first, first + count);
    most = Math.max(most, disk.underWay.length);
    if (random.oneIn(20) && (await settle(behind.read(first * BLOCK, BLOCK))).readUInt32BE() !== value) wrong += 1;
    if (!random.oneIn(20)) continue;
    await settle(behind.flush());
    if (disk.flushed.join() !== wanted.join()) wrong += 1;
  }
  t.equal(wrong, 0);
  t.ok(most > 4 && most <= 8, `up to 1 MiB is under way: ${most} writes`);
});

void t.test('WriteBehind fails every request after a confirmed write has failed', async (t) => {
  const { disk, behind } = slowDisk();
  await behind.write(0, bytesOf(1, 1));
  disk.underWay[0]?.fail(new Error('the volume is closed'));
  await t.rejects(behind.flush(), /closed/);
  await t.rejects(behind.flush(), /closed/);
  await t.rejects(behind.write(0, bytesOf(2, 1)), /closed/);
  await t.rejects(behind.read(0, BLOCK), /closed/);
});
