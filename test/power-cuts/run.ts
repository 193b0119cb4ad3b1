import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { exec } from '../../src/host/exec.ts';
import { removeCgroups, whyNoContainerd } from '../contract/cri-containerd.ts';
import { fetchDebianPrograms, unpackedPackages } from '../debian-programs.ts';
import { CountingRegistry } from '../fake/counting-registry.ts';
import { Random } from '../sim/raft/random.ts';
import { CutBoard } from './cut-board.ts';
import { PodLoad } from './pod-load.ts';
import { StoreLoad } from './store-load.ts';

const USAGE = `sudo npm run power-cuts -- [--cuts 500] [--seed 1]

Cuts the power of a card under the store, Debian 13's containerd and the kubelet, while keys are written, images pulled and pods
made. The card forgets, reorders and tears what was not flushed. After each boot all acknowledged writes must be there, and all
pods must run with whole images and volumes.`;
/** Set in the process that has namespaces of its own. */
const FOLDER = 'BRAMBLE_POWER_CUTS_FOLDER';

function readArguments(): { cuts: number; seed: number } {
  try {
    const options = { cuts: { type: 'string', default: '500' }, seed: { type: 'string', default: '1' } } as const;
    const { cuts, seed } = parseArgs({ options }).values;
    const why = [cuts, seed].every((text) => /^\d+$/.test(text)) ? whyNoContainerd() : 'takes whole numbers';
    if (why !== undefined) throw new Error(`This command ${why}.`);
    return { cuts: Number(cuts), seed: Number(seed) };
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    return process.exit(2);
  }
}

await fetchDebianPrograms();
const { cuts, seed } = readArguments();
const bin = join(await unpackedPackages(['containerd']), 'usr/bin');
const cgroupOf = (folder: string): string => `/bramble-test-${folder.slice(-6)}`;

async function play(folder: string): Promise<void> {
  await exec(['ip', 'link', 'set', 'lo', 'up']);
  const random = new Random(seed);
  const registry = await new CountingRegistry().listen();
  const [store, load] = [new StoreLoad('/var/lib/bramble/store', random), new PodLoad(registry, random)];
  const board = new CutBoard({
    disk: join(folder, 'card'),
    seed,
    bin,
    cgroupRoot: cgroupOf(folder),
    client: load.client,
  });
  const { signal } = new AbortController();
  await board.install();
  await board.cut(async () => undefined);
  /** How long a new pod took to run: cuts are spread over that time, however fast this machine is. */
  let changeMs = 1000;
  for (let done = 0; ; done += 1) {
    await board.mount();
    store.start();
    const { runtime, images } = await board.start();
    const isInBoot = done < cuts && random.oneIn(5);
    if (!isInBoot)
      await Promise.all([store.check(), load.check(runtime, signal)]).catch((error: unknown) => {
        throw new Error(`after cut ${done} of seed ${seed}: ${(error as Error).message}`);
      });
    if (done === cuts) return load.end(runtime, signal);
    const writing = isInBoot ? undefined : store.write();
    const beganMs = performance.now();
    if (!isInBoot) await load.change(images, signal);
    if (!isInBoot && done % 10 === 0) {
      await load.check(runtime, signal);
      changeMs = Math.min(3000, performance.now() - beganMs);
    } else await sleep(random.below(random.oneIn(2) ? changeMs / 2 : changeMs));
    await board.cut(async () => store.kill());
    await writing;
    if ((done + 1) % 10 === 0 || done + 1 === cuts)
      console.log(`${done + 1} cuts, ${store.acknowledged} acknowledged writes, ${load.made} images and pods`);
  }
}

const inside = process.env[FOLDER];
if (inside === undefined) {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-power-cuts-'));
  // All mounts and processes end with the namespaces.
  const alone = ['--pdeathsig', 'KILL', 'unshare', '--mount', '--net', '--pid', '--kill-child', '--mount-proc'];
  const env = { ...process.env, [FOLDER]: folder, NODE_COMPILE_CACHE: join(folder, 'code') };
  const child = spawn('setpriv', [...alone, ...process.argv], { stdio: 'inherit', env });
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => child.kill('SIGKILL'));
  const [status] = (await once(child, 'exit')) as [number | null];
  if (status === null) await sleep(2000); // the kernel is still ending the processes of the namespace
  await removeCgroups(cgroupOf(folder));
  await rm(folder, { recursive: true, force: true });
  process.exit(status ?? 1);
}
await play(inside).catch((error: unknown) => {
  console.log(`FAILED: ${(error as Error).message}`);
  process.exit(1);
});
console.log('No acknowledged write was lost, every start succeeded, and no image or volume needed a hand.');
process.exit(0);
