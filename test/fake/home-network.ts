import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { canMakeNamespaces, NetworkNamespace } from './network-namespace.ts';

const CNI = '/usr/lib/cni';
/** For tap's `skip`. */
export const LACKS_CNI =
  canMakeNamespaces() && existsSync(`${CNI}/bridge`) ? false : 'needs root, ip, nft and CNI plugins';

/** A home's link 192.168.7.0/24 of network namespaces, with pods that the real CNI plugins connect. */
export class HomeNetwork {
  readonly folder = mkdtempSync(join(tmpdir(), 'bramble-home-'));
  readonly #made: NetworkNamespace[] = [];
  readonly #programs: ChildProcess[] = [];
  readonly #switch = this.namespace('switch');

  constructor() {
    this.#switch.run('ip link add br0 up type bridge mcast_snooping 0');
  }

  namespace(name: string): NetworkNamespace {
    const one = new NetworkNamespace(`bhn${process.pid}-${name}`);
    one.run('sysctl -qw net.ipv6.conf.default.accept_dad=0');
    this.#made.push(one);
    return one;
  }

  /** A machine on the link, at 192.168.7.`last` on its eth0. */
  machine(name: string, last: number): NetworkNamespace {
    const one = this.namespace(name);
    this.#switch.connect({ device: `p${last}` }, one, { device: 'eth0', address: `192.168.7.${last}/24` });
    this.#switch.run(`ip link set p${last} master br0`);
    return one;
  }

  /** Makes a pod as the runtime does, with the first plugin of the configuration list at `path`. */
  pod(name: string, board: Pick<NetworkNamespace, 'name' | 'prefix'>, path: string): NetworkNamespace {
    const pod = this.namespace(name);
    const { plugins, ...rest } = JSON.parse(readFileSync(path, 'utf8')) as {
      plugins: { type: string; ipam: object }[];
    };
    const [first] = plugins;
    const config = { ...rest, ...first, ipam: { ...first?.ipam, dataDir: join(this.folder, board.name) } };
    const env = [
      'CNI_COMMAND=ADD',
      `CNI_CONTAINERID=${name}`,
      `CNI_NETNS=/var/run/netns/${pod.name}`,
      'CNI_IFNAME=eth0',
    ];
    const [program, ...args] = [...board.prefix, 'env', ...env, `CNI_PATH=${CNI}`, `${CNI}/${first?.type}`];
    execFileSync(program, args, { input: JSON.stringify(config) });
    return pod;
  }

  /** Starts a program that ends with the network. */
  start(where: NetworkNamespace, argv: readonly string[]): ChildProcess {
    const [program = '', ...args] = [...where.prefix, ...argv];
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    this.#programs.push(child);
    return child;
  }

  /** Answers on port 8080 of both families with the name and the client's address. */
  async serve(where: NetworkNamespace, name: string): Promise<void> {
    const code = `require('net').createServer((s) => s.on('error', () => {}).end('${name} ' + s.remoteAddress.replace('::ffff:', '')))
      .listen(8080, '::', () => console.log('ready'))`;
    await once(this.start(where, [process.execPath, '-e', code]).stdout!, 'data');
  }

  /** The answer to a TCP connection: `refused`, or `silent` after some seconds. */
  async ask(from: NetworkNamespace, address: string, port = 8080, seconds = 10): Promise<string> {
    const [program, ...args] = [
      ...from.prefix,
      'timeout',
      String(seconds),
      'bash',
      '-c',
      `cat </dev/tcp/${address}/${port}`,
    ];
    return new Promise((resolve) => {
      execFile(program, args, (error, stdout, stderr) =>
        resolve(error === null ? stdout : stderr.includes('refused') ? 'refused' : 'silent'),
      );
    });
  }

  close(): void {
    for (const program of this.#programs) program.kill('SIGKILL');
    for (const one of this.#made) if (existsSync(`/var/run/netns/${one.name}`)) one.delete();
    rmSync(this.folder, { recursive: true });
  }
}

/** Waits until the check is true. @throws Error that names it, after a minute */
export async function eventually(what: string, check: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + 60_000; !(await check()); await sleep(300))
    if (performance.now() > endMs) throw new Error(`still not: ${what}`);
}
