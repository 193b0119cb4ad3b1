/**
 * The life of one claim on the rack, by the commands that people type, under a numbered writer whose acknowledgements are
 * noted outside.
 *
 *   node test/mirror/life.ts
 *   node test/mirror/life.ts --steps backup,blackout
 *   npm run release -- x64 && node test/mirror/life.ts --steps upgrade      not among the others; takes minutes
 *   node test/mirror/life.ts --steps total-loss                             nor is this: it erases all boards
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { boardsWith } from '../../src/api/mirror-record.ts';
import { exec } from '../../src/host/exec.ts';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { loseAllBoards } from './total-loss.ts';
import { openRack, stopwatch, until } from '../rack/harness.ts';
import { Ledger, mirroredApp, NUMBERED_WRITER, PATIENT, untilMirrored } from '../rack/mirrored-apps.ts';

const { values } = parseArgs({ options: { steps: { type: 'string' } } });
const rack = await openRack('cluster', PATIENT.signal);
const named = (role: string): string[] => rack.layout.boards.filter((one) => one.role === role).map(({ name }) => name);
const [workers, control] = [named('worker'), named('control')];
const app = `life-${Date.now().toString(36)}`;
const [claim, pod] = [`data-${app}-0`, `${app}-0`];
const [ledger, second] = [new Ledger(), new Ledger()];

/** The part gives memory back when it has been quiet for a while. */
const TRIMMED_MS = 35_000;
/** A command that has changed nothing after this is taken to wait. */
const WAITS_MS = 20_000;
const MEMORY = `for pid in $(pgrep -f 'main.js mirror$|^[a-z/]*qemu-storage-daemon'); do sed "s/^/$(cat /proc/$pid/comm) /" /proc/$pid/smaps_rollup; done |
  awk '$2 ~ /^(Rss|Pss|Pss_Anon):/ { sum[$1 " " $2] += $3 } $2 == "Rss:" { count++ }
    END { for (key in sum) printf "%s %.1f MiB, ", key, sum[key] / 1024; print count " processes" }'`;

async function bramble(...argv: string[]): Promise<string> {
  const options = { env: { KUBECONFIG: rack.paths.kubeconfig }, timeoutMs: 4 * PATIENT.timeoutMs };
  const { stdout } = await exec([process.execPath, join(rack.paths.checkout, 'dist/src/main.js'), ...argv], options);
  console.log(`$ bramble ${argv.join(' ')}\n${stdout.trim()}`);
  return stdout;
}

async function start(name: string, its: Ledger, more: { storageClass?: string; copyFrom?: string }): Promise<void> {
  const address = `${rack.layout.hostAddress} ${await its.listen(rack.layout.hostAddress)}`;
  const spec = { name, image: BUSYBOX_IMAGE, size: '32Mi', script: NUMBERED_WRITER, ledger: address, boards: workers };
  await rack.kubectl(['apply', '-f', '-'], mirroredApp({ ...spec, ...more }));
  await its.goesOn();
}

/** Does work that ends the pod, and waits for its successor. */
async function restarting(work: () => Promise<unknown>): Promise<void> {
  const { starts } = ledger;
  await work();
  await ledger.goesOn(starts);
}

async function field(kind: string, name: string, path: string): Promise<string> {
  return rack.kubectl(['get', kind, name, '-o', `jsonpath={${path}}`]);
}

/** Gives the volume a file of another owner, links and an empty folder. @returns describeFiles() */
async function writeFiles(): Promise<string> {
  const script = `mkdir -p /data/files/empty; cd /data/files; head -c 3000000 /dev/urandom >random; chown 7:8 random; chmod 640 random
    ln -f random hard; ln -sf random soft; sync`;
  await rack.kubectl(['exec', pod, '--', 'sh', '-ec', script]);
  return describeFiles();
}

async function describeFiles(): Promise<string> {
  const script = 'cd /data/files; stat -c "%N %F %a %u:%g %Y" *; stat -c %h random; sha256sum random';
  return until('the pod answers', async () => rack.kubectl(['exec', pod, '--', 'sh', '-ec', script]), PATIENT);
}

/** Stops the peer's part, begins a command that must wait for its copy, and starts the part again. */
async function withStaleCopy(
  begin: (writer: string) => Promise<{ done: Promise<unknown> }>,
): Promise<{ writer: string }> {
  const [{ name, writer, peer }, { starts }] = [await untilMirrored(rack, app), ledger];
  await rack.exec(peer, ['systemctl', 'stop', 'bramble-mirror']);
  const isStale = async (): Promise<boolean> =>
    (await field('pv', name, '.metadata.annotations.bramble/mirror')).includes('"stale"');
  await until('the copy is stale', isStale, PATIENT);
  const release = await rack.exec(writer, ['sh', '-c', 'ls -d /opt/bramble*']);
  const { done } = await begin(writer);
  assert.equal(await Promise.race([done, sleep(WAITS_MS, 'it waits')]), 'it waits');
  assert.deepEqual([ledger.starts, await rack.exec(writer, ['sh', '-c', 'ls -d /opt/bramble*'])], [starts, release]);
  await rack.exec(peer, ['systemctl', 'start', 'bramble-mirror']);
  await done;
  return { writer };
}

/** Each runs only when it is named. */
const LONG_STEPS: Readonly<Record<string, () => Promise<void>>> = {
  async upgrade() {
    const [release, { starts }] = [join(rack.paths.checkout, `dist/bramble-${process.arch}.tar.gz`), ledger];
    await withStaleCopy(async () => ({ done: bramble('upgrade', release, '--hold', '2') }));
    await ledger.goesOn();
    assert.equal(ledger.starts, starts, 'the pod runs on through an upgrade');
  },
  async 'total-loss'() {
    const before = await writeFiles();
    const { acknowledged, starts } = ledger;
    await loseAllBoards(rack, bramble, {
      backUp: async () => bramble('claim', 'copy', claim, '--wait'),
      // Writes since the backup are lost with the boards.
      whileOff: () => (ledger.acknowledged = acknowledged),
      untilBack: async () => ledger.goesOn(starts),
    });
    assert.equal(await describeFiles(), before);
    await untilMirrored(rack, app);
  },
};

const STEPS: Readonly<Record<string, () => Promise<void>>> = {
  async 'to-mirrored'() {
    await restarting(async () => bramble('claim', 'convert', claim, '--to', 'mirrored'));
    assert.equal(await field('pvc', claim, '.spec.storageClassName'), 'mirrored');
    await untilMirrored(rack, app);
  },
  async backup() {
    const { acknowledged, starts } = ledger;
    await bramble('claim', 'copy', claim, '--wait');
    assert.match(await bramble('claim', 'list'), new RegExp(`${claim} .* fresh; .* fresh .* 20\\d\\d-.* yes`));
    assert.equal(ledger.starts, starts);
    second.acknowledged = acknowledged;
    await start(`${app}-copy`, second, { copyFrom: claim });
    await rack.kubectl(['delete', 'statefulset', `${app}-copy`, '--wait=false']);
  },
  async compare() {
    const { name, record, peer } = await untilMirrored(rack, app);
    const image = `${record.copies.find(({ board }) => board === peer)?.path}/.mirrors/${name}/image`;
    const options = ['bs=4k', 'seek=7000', 'count=1', 'conv=notrunc,fsync'];
    await rack.exec(peer, ['dd', 'if=/dev/urandom', `of=${image}`, ...options]);
    assert.match(await bramble('claim', 'compare', claim), /^1 MiB .* were mended/);
  },
  async grow() {
    await rack.kubectl(['patch', 'pvc', claim, '-p', '{"spec":{"resources":{"requests":{"storage":"64Mi"}}}}']);
    await rack.kubectl(['wait', 'pvc', claim, '--for=condition=FileSystemResizePending']);
    await restarting(async () => rack.kubectl(['delete', 'pod', pod]));
    await rack.kubectl([
      'exec',
      pod,
      '--',
      'sh',
      '-c',
      'dd if=/dev/zero of=/data/large bs=1M count=40 && rm /data/large',
    ]);
    await rack.kubectl(['wait', 'pvc', claim, '--for=jsonpath={.status.capacity.storage}=64Mi']);
  },
  async move() {
    const { writer, peer } = await untilMirrored(rack, app);
    const third = control[0] ?? '';
    for (const [from, to] of [
      [peer, third],
      [third, peer],
    ] as const) {
      await bramble('claim', 'move', claim, '--from', from, '--to', to);
      const isMoved = async (): Promise<boolean> =>
        (await untilMirrored(rack, app)).record.copies.map(({ board }) => board).join() === [writer, to].join();
      await until(`the copy has left ${from}`, isMoved, PATIENT);
    }
    await restarting(async () => bramble('claim', 'move', claim, '--to', peer));
    assert.equal(await field('pod', pod, '.spec.nodeName'), peer);
  },
  /** A claim that is made while a worker is off has a copy on a control board, until the worker is back. */
  async stopgap() {
    const [{ writer, peer }, name, its] = [await untilMirrored(rack, app), `${app}-late`, new Ledger()];
    await rack.pull(peer);
    await rack.kubectl(['wait', 'node', peer, '--for=condition=Ready=Unknown']);
    try {
      await start(name, its, {});
      assert.ok(control.includes((await untilMirrored(rack, name)).peer));
      await rack.plug(peer);
      await until(`the copy is on ${peer}`, async () => (await untilMirrored(rack, name)).peer === peer, PATIENT);
      await untilMirrored(rack, app);
      await restarting(async () => rack.pull(writer));
      await its.goesOn(1);
      assert.deepEqual(its.losses, []);
    } finally {
      its.close();
      await rack.restore();
      await rack.kubectl(['delete', 'statefulset', name, '--wait=false']);
    }
  },
  async trash() {
    // Only fresh copies go to the trash, and the step before may have pulled a plug.
    await untilMirrored(rack, app);
    await rack.kubectl(['scale', 'statefulset', app, '--replicas=0']);
    await rack.kubectl(['delete', 'pvc', claim]);
    const isListed = async (): Promise<boolean> =>
      new RegExp(`${claim} .* w\\d,w\\d`).test(await bramble('claim', 'deleted'));
    await until('both boards have put it away', isListed, { ...PATIENT, everyMs: 3_000 });
    const [, time] = new RegExp(`${claim} .* w\\d,w\\d +(\\S+)`).exec(await bramble('claim', 'deleted')) ?? [];
    await bramble('claim', 'restore', `${claim}@${time}`);
    await restarting(async () => rack.kubectl(['scale', 'statefulset', app, '--replicas=1']));
    await untilMirrored(rack, app);
  },
  /** Prints the memory of the part and its daemons on both boards, with eight volumes. */
  async eight() {
    const spec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'mirrored',
      resources: { requests: { storage: '16Mi' } },
    };
    const volumes = 'a b c d e f g'.split(' ').map((name) => ({ name, ephemeral: { volumeClaimTemplate: { spec } } }));
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
    const container = {
      name: 'sleep',
      image: BUSYBOX_IMAGE,
      imagePullPolicy: 'Never',
      command: ['sleep', '1d'],
      volumeMounts,
    };
    const nodeSelector = { 'kubernetes.io/hostname': (await untilMirrored(rack, app)).writer };
    const podSpec = { nodeSelector, terminationGracePeriodSeconds: 0, volumes, containers: [container] };
    await rack.kubectl(
      ['apply', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: app }, spec: podSpec }),
    );
    await until('it runs', async () => (await field('pod', app, '.status.phase')) === 'Running', PATIENT);
    await sleep(TRIMMED_MS);
    for (const board of workers) console.log(`${board}: ${await rack.exec(board, ['sh', '-c', MEMORY])}`);
    await rack.kubectl(['delete', 'pod', app, '--wait=false']);
  },
  async blackout() {
    const before = await untilMirrored(rack, app);
    // Autonomy saves a new pod and its volume within seconds.
    for (let times = 0; times < 20; times += 1) await ledger.goesOn();
    await restarting(async () => rack.pull(...workers, ...control).then(async () => rack.plug(...workers)));
    console.log('the pod writes again, with the control boards off');
    const { starts } = ledger;
    await rack.restore();
    const isAdopted = async (): Promise<boolean> => (await untilMirrored(rack, app)).record.epoch > before.record.epoch;
    await until('the record names the new session', isAdopted, PATIENT);
    await ledger.goesOn();
    assert.equal(ledger.starts, starts, 'the pod runs on when the API returns');
    assert.equal(boardsWith((await untilMirrored(rack, app)).record, 'fresh').length, 2);
  },
  async drain() {
    const { writer } = await withStaleCopy(async (board) => {
      await assert.rejects(bramble('drain', board, '--timeout', '4'), /has the only fresh copy/);
      return { done: restarting(async () => bramble('drain', board)) };
    });
    assert.notEqual(await field('pod', pod, '.spec.nodeName'), writer);
    await bramble('uncordon', writer);
  },
  async 'to-local'() {
    const before = await writeFiles();
    await restarting(async () => bramble('claim', 'convert', claim, '--to', 'local'));
    assert.equal(await describeFiles(), before);
    assert.match(await field('pv', await field('pvc', claim, '.spec.volumeName'), '.spec.local.path'), /^\//);
  },
};

try {
  const steps = values.steps?.split(',') ?? Object.keys(STEPS);
  await start(app, ledger, { storageClass: steps[0] === 'to-mirrored' ? 'local' : 'mirrored' });
  for (const name of steps) {
    const [step, elapsed] = [STEPS[name] ?? LONG_STEPS[name], stopwatch()];
    if (step === undefined) throw new Error(`--steps takes ${Object.keys(STEPS).join(',')}: got ${name}`);
    await step();
    assert.deepEqual([...ledger.losses, ...second.losses], []);
    console.log(
      `${name}: done in ${elapsed()} ms; ${ledger.acknowledged} acknowledged in ${ledger.starts} starts, none lost`,
    );
  }
} finally {
  for (const one of [ledger, second]) one.close();
  await rack.restore();
  await rack.tryKubectl(['delete', 'statefulset', '--ignore-not-found', '--wait=false', app, `${app}-copy`]);
}
