import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { GatheredWrites } from '../../src/autonomy/gathered-writes.ts';
import { SealedFolder } from '../../src/autonomy/sealed-folder.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeClock } from '../fake/clock.ts';

void t.test(
  'a file that changes each second is written twice a minute, after a failure again, and at the end',
  async (t) => {
    const clock = createFakeClock();
    const written: unknown[] = [];
    let isFull = false;
    const write = async (_name: string, { value }: { value: unknown }): Promise<void> => {
      if (isFull) throw new Error('no space left on device');
      written.push(value);
    };
    const folder = { names: async () => [], read: async () => undefined, write } as unknown as SealedFolder;
    const files = new GatheredWrites(folder, clock, silentLog);
    const stop = new AbortController();
    const running = files.run(stop.signal);
    const put = (value: number | string): void => files.put('a', { mark: `${value}`, value });
    for (let second = 0; second < 900; second += 1) {
      if (second === 600) written.length = 0;
      put(second);
      await clock.advance(1000);
    }
    t.equal(written.length, 10);
    isFull = true;
    put('kept');
    await clock.advance(60_000);
    isFull = false;
    await clock.advance(60_000);
    t.equal(written.at(-1), 'kept');
    put('last');
    stop.abort();
    await running;
    t.equal(written.at(-1), 'last');
  },
);

void t.test('changes that are not worth a write do not hold up one that is', async (t) => {
  const clock = createFakeClock();
  const written: unknown[] = [];
  const write = async (_name: string, { mark }: { mark: string }): Promise<void> => void written.push(mark);
  const folder = { names: async () => [], read: async () => undefined, write } as unknown as SealedFolder;
  const files = new GatheredWrites(folder, clock, silentLog);
  const stop = new AbortController();
  const running = files.run(stop.signal);
  for (let second = 0; second < 630; second += 1) {
    const mark = `${Math.max(0, Math.floor((second - 600) / 10))}`;
    files.putLazily('pods', () => ({ mark, value: second }));
    await clock.advance(1000);
  }
  t.same(written, ['0', '1', '2']);
  stop.abort();
  await running;
});

void t.test('a sealed file that is torn, changed or under another name reads as missing', async (t) => {
  const root = t.testdir();
  const folder = new SealedFolder({ folder: root, keyFile: join(root, 'key'), boundTo: 'w1' });
  await folder.write('a', { some: 'thing' });
  t.same(await folder.read('a'), { some: 'thing' });
  const bytes = await readFile(join(root, 'a'));
  await writeFile(join(root, 'b'), bytes);
  t.equal(await folder.read('b'), undefined);
  for (const damaged of [
    bytes.subarray(0, -1),
    bytes.subarray(0, 5),
    Buffer.alloc(0),
    bytes.with(40, (bytes[40] ?? 0) ^ 1),
  ]) {
    await writeFile(join(root, 'a'), damaged);
    t.equal(await folder.read('a'), undefined);
  }
});
