/**
 * A mirrored volume under memory pressure, on an emulated arm64 board with 1 GB, Debian's kernel and cgroup v2. The board runs the
 * part and writes; its peer and the API server run on this machine. As root, after a first `npm run up`, with qemu-system-arm,
 * mmdebstrap, kmod and cpio.
 *
 *   node test/mirror/small-board.ts [FOLDER]      FOLDER keeps the board's files; default .rack/small-board
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { boardsWith } from '../../src/api/mirror-record.ts';
import { exec } from '../../src/host/exec.ts';
import { enterOwnMounts, NODE_FLAGS, startShelf, whyNoShelf } from './loopback-shelf.ts';

assert.equal(whyNoShelf(), false);
enterOwnMounts();
const CHECKOUT = join(import.meta.dirname, '../..');
const folder = resolve(process.argv[2] ?? join(CHECKOUT, '.rack/small-board'));
const at = (...names: string[]): string => join(folder, ...names);
const LONG = { timeoutMs: 3_600_000 };
if (!existsSync(at('initrd.cpio'))) await exec(['sh', join(import.meta.dirname, 'small-board.sh'), folder], LONG);

// QEMU shows this machine's 127.0.0.1 to the board as 10.0.2.2. The board has no route beyond that.
const shelf = await startShelf(['peer', 'small'], { addresses: { peer: '10.0.2.2' } });
try {
  await shelf.pull('small');
  const volume = await shelf.create('128Mi');
  const [program = '', url = '', dir = '', ...rest] = shelf.command('small');
  const part = [...NODE_FLAGS, '/board/part.mjs', url.replace('127.0.0.1', 'localhost'), dir, ...rest].join(' ');
  await mkdir(at('tree/board'), { recursive: true });
  await cp(program, at('tree/board/part.mjs'));
  await cp(join(CHECKOUT, 'systemd/io-flusher.pl'), at('tree/board/io-flusher.pl'));
  await cp(join(import.meta.dirname, 'small-board-init.sh'), at('tree/board/init'));
  await cp(dir, at('tree', dir), { recursive: true });
  const now = Math.ceil(Date.now() / 1000) + 60;
  await writeFile(at('tree/board/settings'), `NOW=${now} VOLUME=${volume} RUN=${dir}/run PART='${part}'\n`);
  await rm(at('card'), { force: true });
  await exec(['mkfs.ext4', '-q', '-d', at('tree'), at('card'), '1G'], LONG);
  await rm(at('tree', dir), { recursive: true });
  // With -icount the board's clock counts instructions, so a busy machine makes it miss no deadline.
  const options =
    `-M virt -icount shift=0 -cpu cortex-a72 -m 1024 -nographic -no-reboot -kernel vmlinuz -initrd initrd.cpio
    -drive if=none,id=card,format=raw,file=card,cache=unsafe -device virtio-blk-device,drive=card
    -netdev user,id=cable -device virtio-net-device,netdev=cable`.split(/\s+/);
  const argv = ['-n', '10', 'qemu-system-aarch64', ...options, '-append', 'console=ttyAMA0 quiet panic=-1'];
  const qemu = spawn('nice', argv, { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'], timeout: LONG.timeoutMs });
  const said: string[] = [];
  for await (const line of createInterface({ input: qemu.stdout })) {
    console.log(line);
    said.push(line);
  }
  assert.equal(said.filter((line) => line.includes('written with exit 0')).length, 5);
  assert.ok(said.some((line) => line.includes('has outlived it all')));
  console.log(`fresh copies: ${boardsWith(await shelf.record(volume), 'fresh').join(', ')}`);
} finally {
  await shelf.close();
}
