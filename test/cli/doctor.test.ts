import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import t, { type Test } from 'tap';
import { boardFiles } from '../../src/bootstrap/board-files.ts';
import { boardChecks } from '../../src/board/doctor/board-checks.ts';
import { type Diagnosis, examine } from '../../src/cli/doctor-command.ts';
import { createAuthority } from '../../src/pki/pki.ts';

const FOUND = ['conntrack', 'nft', 'runc'].map((name) => `usr/sbin/${name}`);
const NOW_MS = Date.parse('2026-05-01T12:00:00Z');

/** What a sound worker has on its card and says in /proc and /sys. */
async function soundBoard(): Promise<Record<string, string>> {
  const { certPem } = await createAuthority('kubernetes', NOW_MS);
  return {
    'etc/bramble/config.yaml': 'role: worker\n',
    'sys/fs/cgroup/cgroup.controllers': 'cpuset cpu io memory pids\n',
    'proc/sys/net/ipv4/ip_forward': '1\n',
    'proc/sys/net/bridge/bridge-nf-call-iptables': '1\n',
    'proc/1/mounts': '/dev/mmcblk0p2 / ext4 rw,noatime 0 0\n',
    'run/systemd/container': 'test',
    'boot/firmware/cmdline.txt': 'console=tty1 root=PARTUUID=1-02 rootwait\n',
    'var/lib/bramble/pki/ca.crt': certPem,
    'usr/bin/containerd': '',
    'usr/lib/cni/bridge': '',
    ...Object.fromEntries(FOUND.map((path) => [path, ''])),
  };
}

interface Visit {
  readonly wrong: readonly Diagnosis[];
  readonly all: readonly Diagnosis[];
  readonly ran: readonly string[];
  readonly root: string;
}

async function visit(
  t: Test,
  changes: Readonly<Record<string, string | undefined>>,
  options: { readonly isToFix?: boolean; readonly stopped?: readonly string[]; readonly diskUse?: number } = {},
): Promise<Visit> {
  const root = t.testdir({});
  for (const [path, text] of Object.entries({ ...(await soundBoard()), ...changes })) {
    if (text === undefined) continue;
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  const ran: string[] = [];
  const stopped = new Set(options.stopped);
  const run = async (argv: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }> => {
    ran.push(argv.join(' '));
    const [, verb, ...names] = argv;
    if (verb === 'start') stopped.delete(names[0] ?? '');
    const [setting = '', value] = argv[0] === 'sysctl' ? (verb ?? '').split('=') : [];
    if (value !== undefined) await writeFile(join(root, 'proc/sys', ...setting.split('.')), value);
    return { code: 0, stdout: names.map((name) => (stopped.has(name) ? 'failed' : 'active')).join('\n'), stderr: '' };
  };
  const diskUse = async (): Promise<number> => options.diskUse ?? 0.5;
  const patient = { root, files: boardFiles(root), run, diskUse, nowMs: NOW_MS };
  const all = await examine(boardChecks(patient), options.isToFix ?? false);
  return { all, wrong: all.filter(({ state }) => state === 'wrong'), ran, root };
}

void t.test('a sound board has nothing to mend', async (t) => {
  const { wrong, ran } = await visit(t, {}, { isToFix: true });
  t.same(wrong, []);
  t.same(ran, ['systemctl is-active containerd bramble-join bramble-agent']);
});

void t.test('each trouble is named with what to do, and nothing is touched without --fix', async (t) => {
  const { wrong, ran } = await visit(
    t,
    {
      'etc/bramble/config.yaml': 'role: king\n',
      'usr/sbin/nft': undefined,
      'sys/fs/cgroup/cgroup.controllers': 'cpu io pids\n',
      'proc/sys/net/ipv4/ip_forward': '0\n',
      'proc/1/mounts': '/dev/mmcblk0p2 / ext4 ro 0 0\n',
      'var/lib/bramble/pki/ca.crt': undefined,
    },
    { stopped: ['bramble-agent'], diskUse: 0.95 },
  );
  t.match(wrong, [
    { text: /role must be 'control' or 'worker': got "king"/ },
    { text: /no memory cgroup/, next: /cgroup_enable=memory/ },
    { text: 'nftables missing', next: 'sudo apt install nftables' },
    { text: /^net\.ipv4\.ip_forward is not 1/ },
    { text: /^95 % of the disk/ },
    { text: /read-only/, next: /replace/ },
    { text: 'bramble-agent not running', next: 'journalctl -u bramble-agent -n 50 says why' },
  ]);
  t.same(ran, ['systemctl is-active containerd bramble-join bramble-agent']);
});

void t.test('--fix mends settings and starts parts, and says what is left', async (t) => {
  const { all, wrong, root } = await visit(
    t,
    { 'sys/fs/cgroup/cgroup.controllers': 'cpu io pids\n', 'proc/sys/net/ipv4/ip_forward': '0\n' },
    { isToFix: true, stopped: ['containerd'] },
  );
  t.match(wrong, [{ check: 'memory of pods can be limited', next: 'restart the board' }]);
  t.same(
    all.filter(({ state }) => state === 'mended').map(({ check }) => check),
    ['the kernel passes packets on', 'all parts run'],
  );
  const line = await readFile(join(root, 'boot/firmware/cmdline.txt'), 'utf8');
  t.equal(line, 'console=tty1 root=PARTUUID=1-02 rootwait cgroup_enable=memory\n');
});

void t.test('a certificate of another time says that the clock may be wrong', async (t) => {
  const { certPem } = await createAuthority('kubernetes', NOW_MS + 30 * 86_400_000);
  const { wrong } = await visit(t, { 'var/lib/bramble/pki/ca.crt': certPem });
  t.match(wrong, [{ text: 'ca.crt is not good yet on 2026-05-01', next: /clock/ }]);
});

void t.test('a watchdog that the playbook had to leave off is named', async (t) => {
  const { wrong } = await visit(t, { 'etc/systemd/system.conf.d/bramble.conf': '[Manager]\nRuntimeWatchdogSec=0\n' });
  t.same(
    wrong.map(({ check }) => check),
    ['a watchdog restarts the board if it hangs'],
  );
});

void t.test('a kernel that ignores the routes of Thread border routers is mended', async (t) => {
  const at = 'proc/sys/net/ipv6/conf/eth0';
  const board = {
    'proc/net/route': 'Iface\tDestination\tGateway\ncni0\t0001F40A\t00000000\neth0\t00000000\t0101A8C0\n',
    [`${at}/accept_ra`]: '1\n',
    [`${at}/forwarding`]: '1\n',
    [`${at}/accept_ra_rt_info_max_plen`]: '0\n',
  };
  t.same(
    (await visit(t, board)).wrong.map(({ next }) => next),
    ['sudo sysctl net/ipv6/conf/eth0/accept_ra=2 net/ipv6/conf/eth0/accept_ra_rt_info_max_plen=64'],
  );
  t.same((await visit(t, board, { isToFix: true })).wrong, []);
  t.same(
    (await visit(t, { ...board, [`${at}/accept_ra`]: '0\n' })).wrong,
    [],
    'a network manager listens in its place',
  );
});
