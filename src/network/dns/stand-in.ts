import type { EndpointSlice } from '../../api/objects.ts';
import { createConntrack } from '../../host/conntrack.ts';
import { createNft } from '../../host/nft.ts';
import { TableCommands } from '../../nft/command.ts';
import { destinationAddress, destinationPort, transportProtocol } from '../../nft/expression.ts';
import { FragmentTable } from '../../nft/fragment-table.ts';
import { dnat, equals, isIn } from '../../nft/statement.ts';
import type { Chain, Table } from '../../nft/table.ts';
import type { Clock } from '../../process/clock.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';
import { DNS_PORT, DNS_SERVICE } from './dns-slice.ts';

/** This board's place in the cluster's DNS. */
interface OwnDns {
  readonly nodeName: string;
  /** The address of Service kube-dns. */
  readonly serviceAddress: string;
  /** The EndpointSlices of that Service's namespace. */
  readonly slices: readonly EndpointSlice[];
}

const TABLE = { family: 'ip', name: 'bramble-dns' } as const;
const SERVICE = 'service';
/** Before the proxy's rules, which lead to this board's own server. */
const PRIORITY = -110;
/** Longer than a release's trial. It must end by itself, because releases before 0.3.0 do not know the table. */
const STAND_IN_SECONDS = 600;
const KNOCK_MS = 500;
const KNOCKS_MAX = 8;
/** Time for answers that are on their way. */
const ANSWERS_MS = 2_000;

/**
 * Leads this board's lookups to the DNS server of another board, for the time in which its own agent starts again.
 * @returns that server's address; undefined when no other answers
 */
export async function handOverDns(own: OwnDns, signal: AbortSignal): Promise<string | undefined> {
  const others = own.slices
    .filter(({ metadata }) => metadata?.labels?.['kubernetes.io/service-name'] === DNS_SERVICE.name)
    .flatMap(({ addressType, endpoints }) => (addressType === 'IPv4' ? (endpoints ?? []) : []))
    .flatMap(({ nodeName, addresses }) => (nodeName === own.nodeName ? [] : addresses))
    .slice(0, KNOCKS_MAX);
  const knock = async (address: string): Promise<string> => {
    if ((await probeTcp(address, DNS_PORT, KNOCK_MS)) !== 'answers') throw new Error(`${address} does not answer`);
    return address;
  };
  const standIn = await Promise.any(others.map(knock)).catch(() => undefined);
  if (standIn !== undefined)
    await createNft().apply(new FragmentTable(standInTable(own.serviceAddress, standIn)).replacement(), signal);
  return standIn;
}

/** Ends the hand-over, if there was one. */
export async function takeDnsBack(listenAddress: string, clock: Clock, signal: AbortSignal): Promise<void> {
  const nft = createNft();
  if ((await nft.list(TABLE, signal)) === undefined) return;
  await nft.apply([new TableCommands(TABLE).deleteTable()], signal);
  await clock.sleepMs(ANSWERS_MS, signal);
  // A resolver that keeps its socket, as nginx does, would stay with the other board even when that one dies.
  const conntrack = createConntrack();
  const flows = await conntrack.flows('udp', signal);
  const away = flows.filter(({ replyPort, replySource }) => replyPort === DNS_PORT && replySource !== listenAddress);
  for (const flow of new Map(away.map((one) => [`${one.destination} ${one.replySource}`, one])).values())
    await conntrack.delete(flow, signal);
}

function standInTable(serviceAddress: string, standIn: string): Table {
  const isQuestion = [
    isIn(destinationAddress('ip'), SERVICE),
    equals(transportProtocol, { set: ['tcp', 'udp'] }),
    equals(destinationPort, 53),
  ];
  const rules = [{ statements: [...isQuestion, dnat(standIn, DNS_PORT)] }];
  const hooks = ['prerouting', 'output'] as const;
  return {
    ...TABLE,
    sets: new Map([[SERVICE, { type: ['ipv4_addr'], flags: ['timeout'], timeoutSeconds: STAND_IN_SECONDS }]]),
    elements: new Map([[SERVICE, new Map([[serviceAddress, null]])]]),
    chains: new Map(
      hooks.map((hook): [string, Chain] => [hook, { hook: { type: 'nat', hook, priority: PRIORITY }, rules }]),
    ),
  };
}
