import { networkInterfaces } from 'node:os';
import { errorText } from '../../api/error-text.ts';
import { isIpv4 } from '../../api/address.ts';
import { proveServer } from '../../bootstrap/discovery.ts';
import { type Announcement, runBrowser } from '../../host/mdns.ts';
import { publicKeyHash } from '../../pki/pki.ts';

const SEARCH_MS = 6_000;
const ANSWER_MS = 3_000;

/**
 * Asks this machine's networks by multicast DNS for the cluster of an authority.
 * @returns the URL of its API, proven by TLS: the floating address, or a board's while nobody serves there
 * @throws Error when none is found
 */
export async function searchCluster(caPem: string): Promise<string> {
  const caHash = publicKeyHash(caPem);
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const stop = new AbortController();
  let why = 'no control board of this cluster was heard of: is this machine in the same network as the shelf?';
  const prove = async ({ address, port, txt }: Announcement): Promise<void> => {
    for (const host of txt['ca'] === caHash ? [txt['api'] ?? '', address].filter(isIpv4) : []) {
      try {
        await proveServer(host, port, caHash, ANSWER_MS);
        return resolve(`https://${host}:${port}`);
      } catch (error) {
        why = `${host}: ${errorText(error)}`;
      }
    }
  };
  const browsers = Object.values(networkInterfaces())
    .flatMap((all) => all?.find(({ family, internal }) => family === 'IPv4' && !internal) ?? [])
    .map(async ({ address }) =>
      runBrowser((heard) => void prove(heard), { address, onError: () => undefined }, stop.signal),
    );
  const timer = setTimeout(() => resolve(undefined), SEARCH_MS + ANSWER_MS);
  const url = await promise;
  clearTimeout(timer);
  stop.abort();
  await Promise.all(browsers);
  if (url === undefined) throw new Error(why);
  return url;
}
