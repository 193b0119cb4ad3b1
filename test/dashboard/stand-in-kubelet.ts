import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { boardConsole } from '../../src/kubelet/server/board-console.ts';
import type { KubeletCall } from '../../src/kubelet/server/kubelet-call.ts';
import { type Authority, issue } from '../../src/pki/pki.ts';
import { listenUntilAborted } from '../../src/wire/https-server.ts';

/** Stands in for a kubelet, with made-up readings and logs. Its console is the real one. */
export interface StandInKubelet {
  readonly port: number;
  readonly readings: { heat: number; load: number; memory: number; disk: number; metrics: string };
  /** The paths that it was asked for. */
  readonly asked: string[];
  /** `user opened`, `user closed` */
  readonly consoles: string[];
  /** Adds a line to the log of every container. */
  log(line: string): void;
}

export async function startStandInKubelet(
  { name, address, authority }: { name: string; address: string; authority: Authority },
  signal: AbortSignal,
): Promise<StandInKubelet> {
  const subject = { commonName: `system:node:${name}`, organizations: ['system:nodes'] };
  const life = { nowMs: Date.now(), lifetimeMs: 86_400_000 };
  const pair = await issue({ authority, subject, altNames: [address, name], usages: ['server'], ...life });
  const readings = { heat: 50, load: 0.2, memory: 0.4, disk: 0.3, metrics: '' };
  const [asked, consoles, lines]: [string[], string[], string[]] = [[], [], []];
  const followers = new Set<ServerResponse>();
  const server = createServer({ cert: pair.certPem, key: pair.keyPem }, ({ url = '' }, response) => {
    asked.push(url);
    if (url === '/metrics') return response.end(`node_thermal_zone_temp ${readings.heat}\n${readings.metrics}`);
    if (url.startsWith('/stats/')) return response.end(JSON.stringify(summaryOf(readings)));
    followers.add(response.once('close', () => followers.delete(response)));
    response.flushHeaders();
    return response.write(lines.join(''));
  });
  const shell = boardConsole((user, what) => consoles.push(`${user} ${what}`));
  server.on('upgrade', (request, socket, head) => {
    shell({ request, signal } as KubeletCall, { socket, head }).catch((error: unknown) =>
      socket.end(`HTTP/1.1 403 Forbidden\r\n\r\n${String(error)}`),
    );
  });
  void listenUntilAborted(server, () => void server.listen(0, address), signal);
  await once(server, 'listening');
  const log = (line: string): void => {
    lines.push(`${line}\n`);
    for (const follower of followers) follower.write(`${line}\n`);
  };
  return { port: (server.address() as AddressInfo).port, readings, asked, consoles, log };
}

function summaryOf({ load, memory, disk }: StandInKubelet['readings']): object {
  const nowMs = Date.now();
  return {
    node: {
      cpu: { time: new Date(nowMs).toISOString(), usageCoreNanoSeconds: (nowMs - performance.timeOrigin) * 4e6 * load },
      memory: { workingSetBytes: memory, availableBytes: 1 - memory },
      fs: { usedBytes: disk, availableBytes: 1 - disk },
    },
  };
}
