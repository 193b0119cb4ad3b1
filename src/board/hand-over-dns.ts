import { dnsServiceAddress } from '../bootstrap/publish.ts';
import { endpointSlices } from '../client/resources.ts';
import { DNS_SERVICE } from '../network/dns/dns-slice.ts';
import { handOverDns } from '../network/dns/stand-in.ts';
import { silentLog } from '../process/log.ts';
import { openBoard } from './board.ts';
import { nodeClient, openApiServers } from './node-client.ts';

const TIMEOUT_MS = 20_000;

/** Hands this board's DNS over for an agent before 0.3.0, which does not do so itself. The playbook calls it. */
export async function handOverBoardDns(): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const board = await openBoard(silentLog, signal);
  const { name, serviceCidr, dnsServer } = board.config;
  if (dnsServer === 'external') return;
  const client = nodeClient(board, await openApiServers(board));
  try {
    const { items } = await client.list(endpointSlices, { namespace: DNS_SERVICE.namespace, signal });
    await handOverDns({ nodeName: name, serviceAddress: dnsServiceAddress(serviceCidr), slices: items }, signal);
  } finally {
    client.close();
  }
}
