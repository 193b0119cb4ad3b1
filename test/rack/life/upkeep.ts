/** Updates and settings of the boards' system, from a repository of the test's own; new keys; more control boards. */
import assert from 'node:assert/strict';
import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SYSTEM_UPDATE } from '../../../src/api/system-updates.ts';
import { until } from '../harness.ts';
import {
  ALL,
  bramble,
  folder,
  homeOfData,
  IN_LIFE,
  untilHealthy,
  untilMembers,
  rack,
  readData,
  readyNodes,
  type Scenes,
  tryBramble,
  untilReady,
  WAIT,
  writeData,
} from './stage.ts';

const APT_CONF = '/etc/apt/apt.conf.d/99-life';
/** Makes a repository the board's only one. With a name: that package is installed, and has an update that fails while /broken exists. */
const REPOSITORY = `set -e; mkdir -p /srv/apt/lists/partial; cd /srv/apt; : >Packages
echo 'deb [trusted=yes] file:/srv/apt ./' >sources.list
echo 'Dir::Etc::sourcelist "/srv/apt/sources.list"; Dir::Etc::sourceparts "-"; Dir::State::lists "/srv/apt/lists";' >${APT_CONF}
[ -n "$0" ] || exit 0
for version in 1 2; do
  mkdir -p $version/DEBIAN
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: a <a@b>\\nDescription: a\\n' $0 $version >$version/DEBIAN/control
  printf '#!/bin/sh\\n[ ! -e /broken ]\\n' >$version/DEBIAN/postinst; chmod 755 $version/DEBIAN/postinst
  dpkg-deb --build $version $version.deb
done
dpkg --install 1.deb
{ cat 2/DEBIAN/control; echo 'Filename: ./2.deb'; echo "Size: $(stat -c %s 2.deb)"; echo "SHA256: $(sha256sum <2.deb | cut -c 1-64)"; } >Packages`;
const PACKAGES: Readonly<Record<string, string>> = { w1: 'life-tool', c3: 'linux-image-life' };
const WEEKLY: Readonly<Record<string, string>> = { w2: 'life-weekly', c1: 'linux-image-weekly' };
/** Time for `bramble apply` to get to c1. */
const WINDOW_IN_MS = 240_000;

export const UPKEEP: Scenes = {
  async system() {
    const sum = await writeData();
    await Promise.all(ALL.map(async (name) => rack.exec(name, ['sh', '-c', REPOSITORY, PACKAGES[name] ?? ''])));
    const starts = async (name: string): Promise<string> =>
      rack.exec(name, ['systemctl', 'show', '-p', 'InvocationID', 'bramble-join']);
    const before = [await starts('w1'), await starts('c3')];
    await rack.exec('w1', ['touch', '/broken']);
    const failed = await tryBramble('upgrade', '--system');
    assert.match(failed.stderr, /w1: dpkg: error processing package life-tool.*stays cordoned/);
    assert.equal(await starts('c3'), before[1]);
    await rack.exec('w1', ['rm', '/broken']);
    assert.match(await bramble('upgrade', '--system'), /Updated: w1, c3\./);
    for (const [name, one] of Object.entries(PACKAGES))
      assert.equal(await rack.exec(name, ['dpkg-query', '-Wf', '${Version} ${db:Status-Status}', one]), '2 installed');
    assert.notEqual(await starts('c3'), before[1]);
    await untilReady(ALL);
    assert.equal(await readData(), sum);

    const mirror = ['cat', '/etc/containerd/certs.d/images.invalid/hosts.toml'];
    await bramble(
      'apply',
      await shelfFile({ registryMirrors: { 'images.invalid': ['http://127.0.0.1:5000'] } }),
      '--yes',
    );
    assert.match(await rack.exec('w2', mirror), /127\.0\.0\.1:5000/);
    assert.match(
      await bramble('apply', await shelfFile({}), '--yes'),
      /w2: registryMirrors: .*images.invalid.* -> \{\}/,
    );
    assert.equal((await rack.tryExec('w2', mirror)).code, 1);
    await Promise.all(ALL.map(async (name) => rack.exec(name, ['rm', '-r', APT_CONF, '/srv/apt'])));
  },
  async weekly() {
    const sum = await writeData();
    await Promise.all(ALL.map(async (name) => rack.exec(name, ['sh', '-c', REPOSITORY, WEEKLY[name] ?? ''])));
    const starts = async (): Promise<string> =>
      rack.exec('c1', ['journalctl', '-qu', 'bramble-join', '-g', '^Finished']);
    // The rack's boards keep UTC.
    const due = new Date(Date.now() + WINDOW_IN_MS).toUTCString();
    await bramble(
      'apply',
      await shelfFile({}, { systemUpdates: `${due.slice(0, 3)} ${due.slice(17, 22)}` }),
      '--yes',
      '--hold',
      '1',
    );
    const before = await starts();
    const marks = [
      'get',
      'nodes',
      '-o',
      `jsonpath={.items[*].spec.unschedulable}{.items[*].metadata.annotations.${SYSTEM_UPDATE}}`,
    ];
    const isDone = async (): Promise<boolean> => (await starts()) !== before && (await rack.kubectl(marks)) === '';
    await until('c1 has updated itself, and takes pods again', isDone, { ...WAIT, timeoutMs: 900_000, everyMs: 5_000 });
    for (const [name, one] of Object.entries(WEEKLY))
      assert.equal(await rack.exec(name, ['dpkg-query', '-Wf', '${Version}', one]), '2');
    assert.equal(await readData(), sum);
    await untilHealthy(ALL);
    await bramble('apply', await shelfFile({}), '--yes', '--hold', '1');
    await Promise.all(ALL.map(async (name) => rack.exec(name, ['rm', '-r', APT_CONF, '/srv/apt'])));
  },
  async shutdown() {
    const sum = await writeData();
    const switchOnAgain = async (boards: readonly string[]): Promise<void> => {
      for (const board of boards) await until(`${board} is off`, async () => !(await rack.isPlugged(board)), WAIT);
      await rack.plug(...boards);
      await untilHealthy(ALL);
    };
    const board = await homeOfData();
    await bramble('board', 'shutdown', board);
    await switchOnAgain([board]);
    await rack.kubectl(['uncordon', board]);
    await bramble('shutdown', '--yes');
    await switchOnAgain(ALL);
    assert.equal(await readData(), sum);
  },
  async rotate() {
    const sum = await writeData();
    await rack.kubectl(['create', 'secret', 'generic', 'rotated', '--from-literal=a=1', ...IN_LIFE]);
    const before = join(folder, 'old-kubeconfig');
    await copyFile(rack.paths.kubeconfig, before);
    const inPod = async (name: string): Promise<string> =>
      rack.kubectl([
        'exec',
        'deployment/app',
        ...IN_LIFE,
        '--',
        'cat',
        `/var/run/secrets/kubernetes.io/serviceaccount/${name}`,
      ]);
    const [ca, token] = [join(folder, 'old-ca'), await inPod('token')];
    await writeFile(ca, await inPod('ca.crt'));
    // As a pod that has read the authority once, and reads its token anew.
    const asPod = async (bearer: string): Promise<number> => {
      const server = `--server=https://${rack.layout.apiAddress}:6443`;
      const own = ['--kubeconfig=/dev/null', server, `--certificate-authority=${ca}`, `--token=${bearer}`];
      return (await rack.tryKubectl([...own, 'get', '--raw', '/api'])).code;
    };
    const asBefore = async (): Promise<number> =>
      (await rack.tryKubectl([`--kubeconfig=${before}`, 'get', 'nodes'])).code;
    const containers = async (): Promise<string> =>
      rack.kubectl(['get', 'pods', ...IN_LIFE, '-o', 'jsonpath={.items[*].status.containerStatuses[*].containerID}']);
    const running = await containers();
    await bramble('keys', 'rotate', '--yes');
    assert.deepEqual([await asBefore(), await asPod(token)], [0, 0]);
    await bramble('keys', 'retire', '--yes');
    assert.deepEqual([await asBefore(), await asPod(token), await asPod(await inPod('token'))], [1, 1, 0]);
    assert.equal(await rack.kubectl(['get', 'secret', 'rotated', ...IN_LIFE, '-o', 'jsonpath={.data.a}']), btoa('1'));
    assert.deepEqual([await containers(), await readData()], [running, sum]);
    await untilMembers();
  },
};

/** These leave a rack with other roles. */
export const GROWTH: Scenes = {
  async five() {
    const sum = await writeData();
    await bramble('board', 'promote', 'w1', 'w2', '--yes');
    assert.equal((await bramble('status')).match(/ (leader|follower) /g)?.length, 5);
    assert.equal(await readData(), sum);
    await rack.pull('c1', 'c2');
    const write = ['create', 'configmap', 'five', ...IN_LIFE, '--request-timeout=5s'];
    await until('three of five go on', async () => rack.kubectl(write), WAIT);
    await rack.plug('c1', 'c2');
  },
  async grow() {
    const sum = await writeData();
    assert.match(
      (await tryBramble('board', 'promote', 'w1', '--yes')).stderr,
      /nothing was changed: .*4 control boards/,
    );
    await rack.pull('c3');
    await until('c3 is missed', async () => !(await readyNodes()).includes('c3'), WAIT);
    await bramble('board', 'remove', 'c3', '--yes');
    await bramble('board', 'remove', 'c2', '--yes');
    await rack.pull('c2');
    const promoting = bramble('board', 'promote', 'w1', 'w2', '--yes');
    const isControl = async (): Promise<boolean> =>
      (await rack.exec('w1', ['cat', '/etc/bramble/config.yaml'])).includes('role: control');
    await Promise.race([promoting, until('w1 is told', isControl, WAIT)]);
    await rack.pull('w1');
    await rack.plug('w1');
    await promoting;
    assert.equal(await rack.kubectl(['get', 'secrets', '-A', '-l', 'bramble/promotes', '-o', 'name']), '');
    assert.equal(await readData(), sum);
    await rack.pull('c1');
    await until(
      'the two new ones go on alone',
      async () => rack.kubectl(['create', 'namespace', 'grown', '--request-timeout=5s']),
      WAIT,
    );
  },
};

/** bramble.yaml of the rack, with more settings for w2 and at its top. */
async function shelfFile(own: object, top: object = {}): Promise<string> {
  const { boards, apiAddress: api, serviceAddresses: loadBalancer } = rack.layout;
  const entries = boards.map(({ name, role }) => [name, { role, ...(name === 'w2' ? own : {}) }] as const);
  const evictionHard = 'memory.available<100Mi,pid.available<5%';
  const path = join(folder, 'bramble.yaml');
  await writeFile(
    path,
    JSON.stringify({ api, loadBalancer, evictionHard, ...top, boards: Object.fromEntries(entries) }),
  );
  return path;
}
