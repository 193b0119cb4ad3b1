import type { NetLinks } from '../../host/net-links.ts';
import type { PeerWatch } from '../peer-watch.ts';

/**
 * Whether this board hears another one, or the router. A board that sends but hears nothing takes all others for dead: its
 * announcements would draw every address to itself. A board without a router cannot tell, and counts as hearing.
 */
export async function hearsNetwork(
  peers: Pick<PeerWatch, 'hearsNobody'>,
  links: Pick<NetLinks, 'routeTable' | 'whoHas'>,
  device: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (!peers.hearsNobody()) return true;
  // proc(5), /proc/net/route: interface, destination and gateway, with the lowest byte first.
  const rows = (await links.routeTable(signal)).split('\n').map((line) => line.split('\t'));
  const gateway = rows.find(([name, destination]) => name === device && destination === '00000000')?.[2];
  if (gateway === undefined) return true;
  return (await links.whoHas(Buffer.from(gateway, 'hex').toReversed().join('.'), device, signal)) !== undefined;
}
