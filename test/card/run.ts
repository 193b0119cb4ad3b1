import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createProgress } from '../../src/cli/progress.ts';
import { exec } from '../../src/host/exec.ts';
import { Board, STEP_MS } from './board.ts';
import { openHome } from './home-network.ts';
import { VOLUME_CHECKS } from './volumes.ts';

/**
 * From a card to a pod, as arm64: an image of `bramble image` starts in QEMU, founds its cluster without anybody's help, and
 * runs a pod, while its power is cut at each step of its first start. All is software emulation: it takes from half an hour on.
 *
 *   sudo node test/card/run.ts [--whole] [FOLDER]
 *     --whole   cut no power
 *     FOLDER    where to keep what it needs; default .rack/card
 *
 * It takes qemu-system-arm, mmdebstrap, mtools, fdisk, kmod, cpio, dnsmasq-base, nfs-ganesha-vfs and kubectl, and a release for
 * arm64.
 */
const CHECKOUT = join(import.meta.dirname, '../..');
const {
  values: { whole: isWhole = false },
  positionals: [folder = join(CHECKOUT, '.rack/card')],
} = parseArgs({ options: { whole: { type: 'boolean' } }, allowPositionals: true });
const FOLDER = resolve(folder);
const SHELF = `network: 192.168.99.0/24
api: 192.168.99.50
sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJS6GyV/+x7l7cr15O7bFBiffJbRj7p2yKnxxc0fMKxy test]
timezone: Europe/Berlin
release: ${CHECKOUT}/dist/bramble-arm64.tar.gz
boards:
  c1: { role: control, taints: [] }
`;
const POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'first' },
  spec: { containers: [{ name: 'pause', image: 'registry.k8s.io/pause:3.10', imagePullPolicy: 'Never' }] },
};
/** What the board says at the beginning of a step, and how long it is let work on it before its power is cut. */
const CUTS: readonly (readonly [said: string, ms: number])[] = [
  ['bramble: switching quotas on', 300],
  ['bramble: setting up', 10_000],
  ['bramble: running the playbook', 100_000],
  ['bramble: done', 0],
  [' login:', 20_000],
];
const at = (name: string): string => join(FOLDER, name);
const progress = createProgress(process.stderr);
const stop = new AbortController();
const { signal } = stop;
for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => stop.abort(new Error('stopped')));

async function makeCard(): Promise<void> {
  const long = { timeoutMs: STEP_MS };
  const script = (name: string): string => join(import.meta.dirname, name);
  await exec(['sh', script('system-tree.sh'), at('trees')], long);
  const kernel = at('trees/kernel');
  await exec(['sh', script('initrd.sh'), kernel, at('trees/arm64'), at('initrd')], long);
  await exec(['sh', '-c', `cp ${kernel}/boot/vmlinuz-* ${at('vmlinuz')}`]);
  const system = at('system-trixie.img');
  if (!existsSync(system)) await exec(['sh', script('system-image.sh'), at('trees/arm64'), system], long);
  for (const name of ['bramble-keys', 'console', 'data.img']) await rm(at(name), { recursive: true, force: true });
  await exec(['mkfs.ext4', '-q', '-I', '256', at('data.img'), '64M']);
  await writeFile(at('bramble.yaml'), SHELF);
  const image = ['image', 'c1', '--shelf', at('bramble.yaml'), '--image', system];
  await exec([process.execPath, join(CHECKOUT, 'src/main.ts'), ...image, '--output', at('c1.img')], long);
}

await mkdir(FOLDER, { recursive: true });
await progress.stage('making the card', makeCard);
const home = await openHome(FOLDER);
const board = new Board(FOLDER, signal);
try {
  board.switchOn();
  for (const [said, ms] of isWhole ? [] : CUTS)
    await progress.stage(`power cut after "${said.trim()}"`, async () => {
      await board.hears(said);
      await sleep(ms, undefined, { signal });
      await board.cut();
      board.switchOn();
    });
  await progress.stage('kubectl get nodes: Ready', async () => board.kubectl('get node c1', / Ready /));
  await progress.stage('a pod runs', async () => {
    await board.apply(POD);
    await board.kubectl('get pod first', /Running/);
  });
  progress.say(await board.kubectl('get nodes,pods -o wide'));
  const { stdout } = await exec(['mdir', '-b', '-i', `${at('c1.img')}@@8M`, '::']);
  if (stdout.includes('bramble')) throw new Error('keys are left on the boot partition');
  for (const [name, check] of Object.entries(VOLUME_CHECKS)) await progress.stage(name, async () => check(board, home));
} finally {
  await board.cut();
  await home.close();
}
