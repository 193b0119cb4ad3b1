import { createSocket } from 'node:dgram';
import type { Family } from '../nft/expression.ts';
import { drop } from '../nft/statement.ts';
import { elementKey, type Fragment } from '../nft/table.ts';
import { SET } from './base-table.ts';

const LOOPBACK = { ip: '127.0.0.1', ip6: '::1' } as const;
/** The number of the proxy's health port, which has no use for UDP. */
const PORT = 10_256;

/** Tells without starting a program whether the proxy's rules are in the kernel: they refuse one datagram to loopback. */
export interface Canary {
  /** The part of the table that refuses it: an element of a map that is there anyway, so no other packet pays for it. */
  readonly fragment: Fragment;
  /** False also when the datagram cannot be sent for another reason. */
  isRefused(): Promise<boolean>;
}

/** The canary of this process's network namespace. */
export function createCanary(family: Family): Canary {
  const key = elementKey(LOOPBACK[family], 'udp', PORT);
  return {
    fragment: { chains: new Map(), sets: new Map(), elements: new Map([[SET.firewallIps, new Map([[key, drop]])]]) },
    async isRefused() {
      const socket = createSocket(family === 'ip' ? 'udp4' : 'udp6');
      const error = await new Promise<NodeJS.ErrnoException | null>((resolve) =>
        socket.on('error', resolve).send('', PORT, LOOPBACK[family], resolve),
      );
      socket.close();
      return error?.code === 'EPERM';
    },
  };
}
