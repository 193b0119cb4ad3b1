import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec, execAny } from '../../src/host/exec.ts';

const NAMESPACE = 'bramble-card';
/** The address of the home's router and NAS. */
export const ROUTER = '192.168.99.1';
/** Runs what follows in the home's network, which leads nowhere else. */
export const AT_HOME = ['ip', 'netns', 'exec', NAMESPACE];

/** The home around the board. */
export interface Home {
  /** Exports the folder `nas` as `/share`, by NFS 4.0 and 4.1 as many a NAS does. */
  readonly nas: ChildProcess;
  close(): Promise<void>;
}

/** Makes a switch with a cable for the board, a router that gives addresses, and a NAS. */
export async function openHome(folder: string): Promise<Home> {
  await execAny(['ip', 'netns', 'delete', NAMESPACE]);
  await exec(['ip', 'netns', 'add', NAMESPACE]);
  for (const command of [
    'ip link set lo up',
    'ip link add card0 type bridge forward_delay 0 mcast_snooping 0',
    `ip addr add ${ROUTER}/24 dev card0`,
    'ip tuntap add card1 mode tap',
    'ip link set card1 master card0 up',
    'ip link set card0 up',
  ])
    await exec([...AT_HOME, ...command.split(' ')]);
  const dhcp = ['--dhcp-range=192.168.99.100,192.168.99.150,12h', `--dhcp-leasefile=${join(folder, 'leases')}`];
  const flags = ['--keep-in-foreground', '--pid-file=', '--conf-file=/dev/null', '--port=0', '--interface=card0'];
  const router = start('dnsmasq', ...flags, ...dhcp);
  const nas = await startNas(join(folder, 'nas'));
  return {
    nas,
    async close() {
      for (const child of [router, nas]) child.kill('SIGKILL');
      await exec(['ip', 'netns', 'delete', NAMESPACE]);
    },
  };
}

async function startNas(path: string): Promise<ChildProcess> {
  await rm(path, { recursive: true, force: true });
  await mkdir(path);
  const settings = [
    'NFS_CORE_PARAM { Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }',
    `NFSV4 { Graceless = true; Minor_Versions = 0, 1; Only_Numeric_Owners = true; RecoveryRoot = "${path}.state"; }`,
    `EXPORT { Export_Id = 1; Path = "${path}"; Pseudo = /share; Access_Type = RW; Squash = None; SecType = sys;`,
    '  FSAL { Name = VFS; } }',
  ];
  await writeFile(`${path}.conf`, `${settings.join('\n')}\n`);
  return start('ganesha.nfsd', '-F', '-f', `${path}.conf`, '-L', `${path}.log`, '-p', `${path}.pid`);
}

function start(...argv: readonly string[]): ChildProcess {
  const [program = '', ...rest] = [...AT_HOME, ...argv];
  return spawn(program, rest, { stdio: 'ignore' });
}
