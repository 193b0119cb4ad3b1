import {
  addressOrPrefix,
  answeringAddress,
  answeringPort,
  connectionState,
  destinationAddress,
  destinationPort,
  sourceAddress,
  sourceType,
  transportProtocol,
} from '../nft/expression.ts';
import { differs, drop, equals, has, isIn, masquerade } from '../nft/statement.ts';
import type { Chain, Fragment, Table } from '../nft/table.ts';
import { gatewayOf } from './cni-config.ts';
import { DNS_PORT } from './dns/dns-slice.ts';

const NODES = 'nodes';
const SNAT = 100;
const MULTICAST = '224.0.0.0/4';
const FILTER = 0;

/**
 * The table that lets pods out: what leaves the cluster goes by the node's address. Between pods, and from pods to
 * nodes, addresses stay as they are, as the Kubernetes network model asks.
 */
export function masqueradeTable(podCidr: string, clusterCidr: string): Table {
  const destination = destinationAddress('ip');
  const isOwnPod = equals(sourceAddress('ip'), addressOrPrefix(podCidr));
  const accept = { accept: null } as const;
  return {
    family: 'ip',
    name: 'bramble-network',
    sets: new Map([[NODES, { type: ['ipv4_addr'] }]]),
    elements: new Map(),
    chains: new Map([
      [
        'postrouting',
        {
          hook: { type: 'nat', hook: 'postrouting', priority: SNAT },
          rules: [
            { statements: [isOwnPod, isIn(destination, NODES), accept], comment: 'nodes see pods as they are' },
            {
              statements: [
                isOwnPod,
                differs(destination, addressOrPrefix(clusterCidr)),
                differs(destination, addressOrPrefix(MULTICAST)),
                masquerade,
              ],
            },
          ],
        },
      ],
      ['output', patience(gatewayOf(podCidr).address)],
    ]),
  };
}

/** The same for IPv6, where boards, pods and Services all lie in one prefix. */
export function ipv6MasqueradeTable(podCidr: string, prefix: string): Table {
  const stays = [prefix, 'fe80::/10', 'ff00::/8'].map((one) =>
    differs(destinationAddress('ip6'), addressOrPrefix(one)),
  );
  const rules = [{ statements: [equals(sourceAddress('ip6'), addressOrPrefix(podCidr)), ...stays, masquerade] }];
  return {
    family: 'ip6',
    name: 'bramble-network',
    sets: new Map(),
    elements: new Map(),
    chains: new Map([['postrouting', { hook: { type: 'nat', hook: 'postrouting', priority: SNAT }, rules }]]),
  };
}

/**
 * While the agent starts again nobody listens at the DNS server's address. The kernel would say so to each client, and
 * most resolver libraries then give up at once; one that hears nothing asks again, mostly after 5 s.
 */
function patience(dnsServer: string): Chain {
  const isError = [equals(transportProtocol, 'icmp'), has(connectionState, 'related')];
  const isOfDns = [equals(answeringAddress, dnsServer), equals(answeringPort, DNS_PORT)];
  return {
    hook: { type: 'filter', hook: 'output', priority: FILTER },
    rules: [{ statements: [...isError, ...isOfDns, drop], comment: 'the DNS server is back in a moment' }],
  };
}

/** The table's place under another CNI: the DNS server listens at the board's address then, and must not answer the whole home. */
export function dnsGuardTable(nodeAddress: string, clusterCidr: string): Table {
  const isQuestion = [
    equals(destinationAddress('ip'), nodeAddress),
    equals(transportProtocol, { set: ['tcp', 'udp'] }),
    equals(destinationPort, DNS_PORT),
  ];
  const isStranger = [differs(sourceAddress('ip'), addressOrPrefix(clusterCidr)), differs(sourceType, 'local')];
  const rules = [{ statements: [...isQuestion, ...isStranger, drop] }];
  return {
    family: 'ip',
    name: 'bramble-network',
    sets: new Map(),
    elements: new Map(),
    chains: new Map([
      ['input', { hook: { type: 'filter', hook: 'input', priority: FILTER }, rules }],
      ['output', patience(nodeAddress)],
    ]),
  };
}

/** One node's address in the set of nodes. */
export function nodeFragment(address: string): Fragment {
  return { chains: new Map(), sets: new Map(), elements: new Map([[NODES, new Map([[address, null]])]]) };
}
