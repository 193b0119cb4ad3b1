/**
 * Workers of the rack lose their power while volumes are written, mounted, staged, copied and resized:
 * `sudo node test/csi/plugs.ts [plugs=200]`. After each plug the pod must come back with all that it had, and nothing is
 * mounted twice; in the end claims have the sizes last asked for, a copy can be made and read, and nothing stays mounted.
 */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { COPY_ASKED, COPY_FROM } from '../../src/api/volume-copies.ts';
import { Home } from '../homelab/home.ts';
import { openRack } from '../rack/harness.ts';
import { withDrivers } from './drivers.ts';
import { podSpec, Tenant, volumeMounts } from './tenant.ts';

const PLUGS = Number(process.argv[2] ?? 200);
const CLASSES_OF = { w1: ['local', 'folders'], w2: ['local'] };
const { signal } = new AbortController();
const home = new Home(await openRack('cluster', signal), signal);
const tenant = new Tenant(home, 'unplugged');
let pulled = 0;

async function askForCopy(board: string): Promise<void> {
  await tenant.kubectl(`annotate --overwrite pvc ${board}-local ${COPY_ASKED}=${new Date().toISOString()}`);
}

async function torment(board: string, classes: readonly string[]): Promise<void> {
  const pod = `${board}-0`;
  const inEach = (script: string): string => classes.map((name) => `cd /${name} && ${script}`).join(' && ');
  let mib = 16;
  const grow = async (): Promise<void> => {
    mib += 1;
    for (const name of classes) await tenant.claim(`${board}-${name}`, name, mib);
  };
  await grow();
  const volumes = Object.fromEntries(classes.map((name) => [name, `${board}-${name}`]));
  const busy = `while usleep 100000; do ${inEach('echo $RANDOM >>busy')}; done`;
  const spec = { ...podSpec(volumes, busy), nodeSelector: { 'kubernetes.io/hostname': board } };
  const template = { metadata: { labels: { board } }, spec };
  await tenant.apply('apps/v1', 'StatefulSet', board, { selector: { matchLabels: { board } }, template });
  // Each begins something, and says within how many milliseconds the plug meets it.
  const moments = Object.entries<() => Promise<number>>({
    writing: async () => 200,
    unmounting: async () => tenant.kubectl(`delete pod ${pod} --wait=false`).then(() => 1500),
    mounting: async () => tenant.kubectl(`delete pod ${pod}`).then(() => 200),
    resizing: async () => grow().then(() => 300),
    copying: async () => askForCopy(board).then(() => 4000),
  });
  for (let round = 1; ; round += 1) {
    const counts = await tenant.shell(pod, inEach(`echo ${round} >mark${round} && cat mark* | sort -u | wc -l`));
    assert.equal(counts, `${round}\n`.repeat(classes.length), `${board} has the marks of all rounds`);
    const mounts = await volumeMounts(home, board);
    assert.deepEqual(mounts, [...new Set(mounts)], `${board} has nothing mounted twice`);
    const [moment, begin] = moments[round % moments.length] ?? [];
    if (pulled >= PLUGS || begin === undefined) break;
    console.log(`plug ${(pulled += 1)}: ${board}, ${moment}`);
    await sleep(randomInt(await begin()));
    await home.rack.pull(board);
    await home.rack.plug(board);
  }
  for (const name of classes) await tenant.sees(`get pvc ${board}-${name}`, new RegExp(` ${mib}Mi `));
}

async function readCopy(board: string): Promise<void> {
  await tenant.kubectl('delete events --all --wait=false');
  await askForCopy(board);
  await tenant.sees(`describe pvc ${board}-local`, /Copied/);
  const name = `${board}-copy`;
  await tenant.claim(name, 'local', 16);
  await tenant.kubectl(`annotate pvc ${name} ${COPY_FROM}=${board}-local`);
  await tenant.apply('v1', 'Pod', name, podSpec({ local: name }));
  assert.equal(await tenant.shell(name, 'cat /local/mark*'), await tenant.shell(`${board}-0`, 'cat /local/mark*'));
}

await withDrivers(home, async () => {
  await tenant.arrive();
  await Promise.all(Object.entries(CLASSES_OF).map(async ([board, classes]) => torment(board, classes)));
  for (const board of Object.keys(CLASSES_OF)) await readCopy(board);
  await tenant.leave();
  console.log(`${pulled} plugs: no volume lost, none mounted twice, none left mounted`);
});
