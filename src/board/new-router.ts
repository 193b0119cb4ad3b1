import { NETWORK_SETTINGS } from '../api/load-balancer.ts';
import { noteNetworks } from '../bootstrap/home-networks.ts';
import type { ApiClient } from '../client/api-client.ts';
import { configMaps } from '../client/resources.ts';
import type { NetLinks } from '../host/net-links.ts';
import { type Clock, systemClock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { probeTcp } from '../wire/tcp-probe.ts';
import { API_PORT, type Board } from './board.ts';

/** The key in the cluster's settings. */
const FORMER_NETWORKS = 'formerNetworks';
const ASK_AGAIN_MS = 10_000;
const KNOCK_MS = 2_000;
const WAIT_MS_MAX = 3_600_000;

/**
 * Makes the former networks of this board and of the cluster the same, once, so that a card written from an old bramble.yaml agrees
 * with the others on the floating address. @throws Error when the board learned of one: the server starts again with it
 */
export async function followFormerNetworks(
  client: ApiClient,
  board: Pick<Board, 'files' | 'networks'>,
  signal: AbortSignal,
): Promise<void> {
  // Fails until the API serves and the settings are published. A cluster without settings is asked less and less often.
  for (let waitMs = KNOCK_MS; !signal.aborted; waitMs = Math.min(2 * waitMs, WAIT_MS_MAX)) {
    const hasLearned = await shareFormerNetworks(client, board, signal).catch(() => undefined);
    if (hasLearned === true) throw new Error('the cluster was in another network before: starting again with that');
    if (hasLearned === false) return untilAborted(signal);
    await pause(systemClock, waitMs, signal);
  }
}

async function shareFormerNetworks(
  client: ApiClient,
  { files, networks }: Pick<Board, 'files' | 'networks'>,
  signal: AbortSignal,
): Promise<boolean> {
  const { data } = await client.get(configMaps, NETWORK_SETTINGS.namespace, NETWORK_SETTINGS.name, { signal });
  const shared = data?.[FORMER_NETWORKS]?.split(' ') ?? [];
  await noteNetworks(files.networks, networks.present, shared);
  // Read back: a card that took nothing must not make the server start again and again.
  const { former } = await noteNetworks(files.networks, networks.present);
  if (former.some((one) => !shared.includes(one))) {
    const body = { data: { [FORMER_NETWORKS]: former.join(' ') } };
    await client.patch(configMaps, NETWORK_SETTINGS, { type: 'merge', body }, { signal });
  }
  return former.length > networks.former.length;
}

/** Waits while a device that is no API server has the floating address: a new router may have given it away. */
export async function untilAddressIsFree(
  board: Pick<Board, 'address' | 'interfaceName' | 'log'>,
  { address, links, clock = systemClock }: { address: string; links: Pick<NetLinks, 'whoHas'>; clock?: Clock },
  signal: AbortSignal,
): Promise<void> {
  for (let isSaid = false; !signal.aborted; isSaid = true) {
    const holder =
      address === board.address
        ? 'this board'
        : await links.whoHas(address, board.interfaceName, signal).catch(() => undefined);
    if (holder === undefined) return;
    if (address !== board.address && (await probeTcp(address, API_PORT, KNOCK_MS)) === 'answers') return;
    if (!isSaid)
      board.log.warn('the router gave the API address away: choose another `api` in bramble.yaml', { address, holder });
    await pause(clock, ASK_AGAIN_MS, signal);
  }
}
