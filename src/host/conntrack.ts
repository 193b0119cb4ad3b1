import { isIP } from 'node:net';
import { join } from 'node:path';
import type { IpFamily } from '../api/address.ts';
import { ExecError, execAny } from './exec.ts';
import { raiseSetting } from './raise-setting.ts';

/** What the kernel tracks of one flow, as far as it decides where the flow leads: flows that share it share their fate. */
export interface Flow {
  readonly protocol: FlowProtocol;
  /** As the client wrote it, before any translation. */
  readonly destination: string;
  readonly destinationPort: number;
  /** The destination after translation: the endpoint that answers, or should. */
  readonly replySource: string;
  readonly replyPort: number;
}

export type FlowProtocol = 'tcp' | 'udp';

/** The kernel's connection tracking, as far as we use it: UDP flows, and TCP connections that nobody has answered yet. */
export interface Conntrack {
  flows(protocol: FlowProtocol, signal: AbortSignal): Promise<readonly Flow[]>;
  /** Forgets all flows like this one, so that their next packets are judged anew. That there are none is no error. */
  delete(flow: Flow, signal: AbortSignal): Promise<void>;
}

const SCOPE: Record<FlowProtocol, readonly string[]> = {
  tcp: ['-p', 'tcp', '--state', 'SYN_SENT'],
  udp: ['-p', 'udp'],
};

/**
 * Conntrack by the program of that name.
 *
 * @param prefix put before the command, as `ip netns exec <name>` to work in another network namespace
 */
export function createConntrack(prefix: readonly string[] = [], family: IpFamily = 'IPv4'): Conntrack {
  const run = async (args: readonly string[], signal: AbortSignal): Promise<string> => {
    const argv = [...prefix, 'conntrack', ...args, '-f', family.toLowerCase()];
    const result = await execAny(argv, { signal });
    signal.throwIfAborted();
    // It ends with 1 when it found nothing, and says so with a count.
    if (result.code === 0 || result.stderr.includes('flow entries')) return result.stdout;
    throw new ExecError(argv, result);
  };
  return {
    async flows(protocol, signal) {
      return parseFlows(await run(['-L', ...SCOPE[protocol]], signal));
    },
    async delete({ protocol, destination, destinationPort, replySource, replyPort }, signal) {
      const way = ['--orig-dst', destination, '--orig-port-dst', String(destinationPort)];
      const answer = ['--reply-src', replySource, '--reply-port-src', String(replyPort)];
      await run(['-D', ...SCOPE[protocol], ...way, ...answer], signal);
    },
  };
}

/** The least that kube-proxy sets by default, in sysctls of net.netfilter. */
const LEAST = [
  ['nf_conntrack_buckets', 32_768],
  // Linux's default is one entry for each 128 KB on boards up to 1 GB; when they are used up, it drops new flows.
  ['nf_conntrack_max', 131_072],
  // One side may go on sending long after the other has closed; forgotten, it would no longer be translated.
  ['nf_conntrack_tcp_timeout_close_wait', 3600],
] as const;

/** Gives the kernel's connection tracking room for the flows of a node, as far as it lets us: a container may not. */
export async function makeRoomForFlows(folder = '/proc/sys/net/netfilter'): Promise<void> {
  for (const [name, least] of LEAST) await raiseSetting(join(folder, name), least);
}

/** The flows in what `conntrack -L` prints: the original direction first, then the reply's. */
export function parseFlows(text: string): Flow[] {
  return text.split('\n').flatMap((line) => {
    const [protocol] = line.split(' ', 1);
    const replySource = valuesOf(line, 'src')[1];
    const [destination] = valuesOf(line, 'dst');
    const [destinationPort] = valuesOf(line, 'dport');
    const replyPort = valuesOf(line, 'sport')[1];
    if (protocol !== 'tcp' && protocol !== 'udp') return [];
    if (replySource === undefined || destination === undefined || isIP(destination) === 0) return [];
    return [
      { protocol, destination, destinationPort: Number(destinationPort), replySource, replyPort: Number(replyPort) },
    ];
  });
}

function valuesOf(line: string, name: string): string[] {
  return [...line.matchAll(new RegExp(` ${name}=(\\S+)`, 'g'))].map(([, value = '']) => value);
}
