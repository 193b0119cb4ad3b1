import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import { loadBoardConfig } from '../../bootstrap/board-config.ts';
import type { BoardFiles } from '../../bootstrap/board-files.ts';
import { readBoardSignals } from '../../health/board-signals.ts';
import { type Advice, adviceOf, judgeNow } from '../../health/health-rules.ts';
import type { ExecResult } from '../../host/exec.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { threadRoutes } from './thread-routes.ts';

/** One thing that a board needs to be part of a cluster. */
export interface Check {
  /** What is so when all is well: `programs are installed`. */
  readonly name: string;
  /** Undefined when all is well. */
  readonly find: () => Promise<Advice | undefined>;
  /** Mends it without harm to pods; gives what is left to be done. */
  readonly fix?: () => Promise<string | undefined>;
}

/** The board under examination. */
export interface Patient {
  /** `/`; a test has its own. */
  readonly root: string;
  readonly files: BoardFiles;
  readonly run: (argv: readonly string[]) => Promise<ExecResult>;
  /** Part of the disk below `root` that is used, 0 to 1. */
  readonly diskUse: () => Promise<number>;
  readonly nowMs: number;
}

const FULL = 0.9;
/** By Debian package, a file of each. */
const PACKAGES: Readonly<Record<string, string>> = {
  conntrack: 'usr/sbin/conntrack',
  containerd: 'usr/bin/containerd',
  'containernetworking-plugins': 'usr/lib/cni/bridge',
  nftables: 'usr/sbin/nft',
  runc: 'usr/sbin/runc',
};
const SYSCTLS: Readonly<Record<string, string>> = {
  'net.ipv4.ip_forward': 'packets of pods leave the board',
  'net.bridge.bridge-nf-call-iptables': 'pods of one board reach each other by Services',
};

/** All checks that need no cluster, in the order in which one is the cause of the next. */
export function boardChecks(patient: Patient): readonly Check[] {
  return [
    { name: 'settings can be read', find: async () => settings(patient) },
    memoryLimits(patient),
    { name: 'packages are installed', find: async () => packages(patient) },
    kernelSettings(patient),
    threadRoutes(patient),
    { name: 'there is room on the card', find: async () => room(patient) },
    ...health(patient),
    { name: 'a watchdog restarts the board if it hangs', find: async () => watchdog(patient) },
    { name: 'certificates are good', find: async () => certificates(patient) },
    units(patient),
  ];
}

async function settings({ files }: Patient): Promise<Advice | undefined> {
  try {
    await loadBoardConfig(files.config);
    return undefined;
  } catch (error) {
    return { text: errorText(error), next: 'run the playbook for this board, or mend the file' };
  }
}

/** The firmware of Raspberry Pis switches the memory cgroup off; what comes later on the kernel's command line wins. */
function memoryLimits({ root }: Patient): Check {
  const commandLine = ['boot/firmware/cmdline.txt', 'boot/cmdline.txt']
    .map((file) => join(root, file))
    .find(existsSync);
  return {
    name: 'memory of pods can be limited',
    async find() {
      const controllers = (await readFileIfThere(join(root, 'sys/fs/cgroup/cgroup.controllers'))) ?? '';
      if (controllers.split(/\s/).includes('memory') || existsSync(join(root, 'sys/fs/cgroup/memory')))
        return undefined;
      const next = 'put cgroup_enable=memory at the end of the kernel command line, and restart the board';
      return { text: 'the kernel has no memory cgroup: one pod can take the board down', next };
    },
    ...(commandLine === undefined
      ? {}
      : {
          async fix() {
            const line = (await readFile(commandLine, 'utf8')).trim();
            if (!/\bcgroup_enable=memory\b/.test(line))
              await writeFileAtomic(commandLine, `${line} cgroup_enable=memory\n`, 0o644);
            return 'restart the board';
          },
        }),
  };
}

async function packages({ root }: Patient): Promise<Advice | undefined> {
  const missing = Object.entries(PACKAGES).flatMap(([name, file]) => (existsSync(join(root, file)) ? [] : [name]));
  return missing.length === 0
    ? undefined
    : { text: `${missing.join(', ')} missing`, next: `sudo apt install ${missing.join(' ')}` };
}

function kernelSettings({ root, run }: Patient): Check {
  const wrong = async (): Promise<readonly string[]> => {
    const names = Object.keys(SYSCTLS);
    const texts = await Promise.all(
      names.map(async (name) => readFileIfThere(join(root, 'proc/sys', ...name.split('.')))),
    );
    return names.filter((_, at) => texts[at]?.trim() !== '1');
  };
  return {
    name: 'the kernel passes packets on',
    async find() {
      const [first] = await wrong();
      if (first === undefined) return undefined;
      return { text: `${first} is not 1, without which no ${SYSCTLS[first]}`, next: `sudo sysctl ${first}=1` };
    },
    async fix() {
      await run(['modprobe', 'br_netfilter']);
      for (const name of await wrong()) await run(['sysctl', `${name}=1`]);
      return undefined;
    },
  };
}

async function room({ diskUse }: Patient): Promise<Advice | undefined> {
  const used = await diskUse();
  if (used < FULL) return undefined;
  const next = 'sudo du -xh --max-depth=3 / | sort -h | tail shows what takes it';
  return { text: `${Math.round(used * 100)} % of the disk are used: images and pods go to make room`, next };
}

/** What the board says of its power, heat, fan, card and clock. */
function health({ root, run }: Patient): readonly Check[] {
  const look = readBoardSignals(root).then(judgeNow);
  const check = (name: string, types: readonly string[]): Check => ({
    name,
    async find() {
      const found = (await look).find(({ type, isTrue }) => isTrue && types.includes(type));
      return found === undefined ? undefined : adviceOf(found.message);
    },
  });
  return [
    check('power and heat are right', ['UnderVoltage', 'Throttled', 'FanStuck']),
    check('the card is sound', ['StorageWorn', 'ReadonlyFilesystem']),
    {
      ...check('the clock is set', ['ClockUnsynchronized']),
      async fix() {
        await run(['timedatectl', 'set-ntp', 'true']);
        return 'see in a minute whether it is set: timedatectl status';
      },
    },
  ];
}

/** The playbook writes 0 when the driver cannot count far enough. Without its file the owner wants none, or there is no chip. */
async function watchdog({ root }: Patient): Promise<Advice | undefined> {
  const settings = await readFileIfThere(join(root, 'etc/systemd/system.conf.d/bramble.conf'));
  if (!/^RuntimeWatchdogSec=0$/m.test(settings ?? '')) return undefined;
  const text = "the watchdog is off: a hung board stays hung, and its StatefulSets' pods stay with it";
  return { text, next: 'install Linux 6.6 or later (sudo apt full-upgrade), restart, and run the playbook' };
}

async function certificates({ files, nowMs }: Patient): Promise<Advice | undefined> {
  const names = (await readdir(files.pki).catch(() => [])).filter((name) => name.endsWith('.crt'));
  for (const name of names) {
    const { validFromDate, validToDate } = new X509Certificate(await readFile(join(files.pki, name)));
    const when = new Date(nowMs).toISOString().slice(0, 10);
    if (validFromDate.getTime() > nowMs)
      return { text: `${name} is not good yet on ${when}`, next: 'the clock of this board is wrong: set it' };
    if (validToDate.getTime() < nowMs)
      return { text: `${name} is not good any more on ${when}`, next: 'if the clock is right: run the playbook again' };
  }
  return undefined;
}

function units({ root, run }: Patient): Check {
  const control = ['bramble-store', 'bramble-server'].filter((name) =>
    existsSync(join(root, 'etc/systemd/system/multi-user.target.wants', `${name}.service`)),
  );
  const names = ['containerd', 'bramble-join', ...control, 'bramble-agent'];
  const idle = async (): Promise<readonly string[]> => {
    const states = (await run(['systemctl', 'is-active', ...names])).stdout.trim().split('\n');
    return names.filter((_, at) => states[at] !== 'active');
  };
  return {
    name: 'all parts run',
    async find() {
      const [first, ...others] = await idle();
      if (first === undefined) return undefined;
      const text = `${[first, ...others].join(', ')} not running`;
      return { text, next: `journalctl -u ${first} -n 50 says why` };
    },
    async fix() {
      for (const name of await idle()) await run(['systemctl', 'start', name]);
      return undefined;
    },
  };
}
