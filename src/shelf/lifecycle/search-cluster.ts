import { networkInterfaces } from 'node:os';
import { errorText } from '../../api/error-text.ts';
import { isIpv4 } from '../../api/address.ts';
import { proveServer } from '../../bootstrap/discovery.ts';
import { type Announcement, runBrowser } from '../../host/mdns.ts';
import { publicKeyHash } from '../../pki/pki.ts';

/** An API server that has proved by TLS to be the cluster's. */
interface FoundApi {
  readonly url: string;
  /** False for one board's address in a cluster whose floating address does not serve. */
  readonly isLasting: boolean;
}

const SEARCH_MS = 9_000;
const ANSWER_MS = 3_000;

/** Asks this machine's networks by multicast DNS for the cluster of an authority. @throws Error when none is found */
export async function searchCluster(caPem: string): Promise<FoundApi> {
  const caHash = publicKeyHash(caPem);
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), SEARCH_MS);
  let found: FoundApi | undefined;
  let why = 'no control board of this cluster was heard of: is this machine in the same network as the shelf?';
  const prove = async (host: string, port: number, isLasting: boolean): Promise<void> => {
    try {
      await proveServer(host, port, caHash, ANSWER_MS);
      if (found?.isLasting !== true) found = { url: `https://${host}:${port}`, isLasting };
      if (isLasting) stop.abort();
    } catch (error) {
      why = `${host}: ${errorText(error)}`;
    }
  };
  const onHeard = ({ address, port, txt: { ca, api = address } }: Announcement): void => {
    if (ca === caHash) for (const host of new Set([api, address].filter(isIpv4))) void prove(host, port, host === api);
  };
  const browsers = Object.values(networkInterfaces())
    .flatMap((all) => all?.find(({ family, internal }) => family === 'IPv4' && !internal) ?? [])
    .map(async ({ address }) => runBrowser(onHeard, { address, onError: () => undefined }, stop.signal));
  await Promise.all(browsers);
  clearTimeout(timer);
  if (found === undefined) throw new Error(why);
  return found;
}
