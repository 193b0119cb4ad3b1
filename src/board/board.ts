import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HomeNetworks } from '../api/moved-address.ts';
import { type BoardConfig, loadBoardConfig } from '../bootstrap/board-config.ts';
import { type BoardFiles, boardFiles } from '../bootstrap/board-files.ts';
import { inPresentNetwork, noteNetworks } from '../bootstrap/home-networks.ts';
import type { Log } from '../process/log.ts';
import { findOwnAddress } from '../host/own-address.ts';
import { probeTcp } from '../wire/tcp-probe.ts';

/** The board that this process runs on. No clients here: the store has none, and would have their code in memory. */
export interface Board {
  /** Its `apiAddress` is in the present network. */
  readonly config: BoardConfig;
  readonly networks: HomeNetworks;
  readonly files: BoardFiles;
  readonly address: string;
  readonly interfaceName: string;
  readonly log: Log;
}

const KNOCK_MS = 500;
export const API_PORT = 6443;
export const LOCAL_API = `https://127.0.0.1:${API_PORT}`;
/** Where a control board's store says how it is, to the board alone. */
export const STORE_STATUS_URL = 'http://127.0.0.1:2381';

const ADDRESS_AGAIN_MS = 1_000;

/** Reads the board's configuration and waits until it has an address. */
export async function openBoard(log: Log, signal: AbortSignal): Promise<Board> {
  const files = boardFiles();
  const config = await loadBoardConfig(files.config);
  for (let said = false; ; said = true) {
    const own = await findOwnAddress(config.interfaceName);
    if (own !== undefined) {
      const networks = await noteNetworks(files.networks, own);
      const place = { networks, interfaceName: own.interfaceName, address: config.nodeAddress ?? own.address };
      return { ...place, config: inPresentNetwork(config, networks), files, log };
    }
    if (!said) log.warn('this board has no IPv4 address yet: waiting for one');
    await sleep(ADDRESS_AGAIN_MS, undefined, { signal });
  }
}

/**
 * A name for this process among the candidates for a lease: a restarted process is another. A board has one server, whose
 * unit ends one process before it starts the next: so all of its names begin alike, and like no other process's.
 */
export function serverIdentity(board: Board): {
  readonly identity: string;
  readonly predecessors: string;
  /** Whether the server of another such identity takes connections, however slow it is. */
  readonly lives: (identity: string) => Promise<boolean>;
} {
  const predecessors = `${board.config.name}_bramble-server_`;
  const lives = async (identity: string): Promise<boolean> => {
    const address = /_bramble-server_\w+@([\d.]+)$/.exec(identity)?.[1];
    return address !== undefined && (await probeTcp(address, API_PORT, KNOCK_MS)) === 'answers';
  };
  return { identity: `${predecessors}${randomBytes(8).toString('hex')}@${board.address}`, predecessors, lives };
}
