import {
  addressOrPrefix,
  concat,
  connectionDirection,
  destinationAddress,
  type Family,
  icmpv6Type,
  inputInterface,
  packetType,
  sourceAddress,
} from '../../nft/expression.ts';
import { drop, equals, isIn, lookup, type Rule } from '../../nft/statement.ts';
import { addressType, type Table } from '../../nft/table.ts';
import { BRIDGE } from '../cni-config.ts';

/** Sets and verdict maps that all policies share. */
export const POLICY_SET = {
  /** The chain of a pod by its address, for what comes to it. */
  ingress: 'ingress-pods',
  /** The same for what it sends. */
  egress: 'egress-pods',
  /** Each isolated pod twice: it may always speak with itself. */
  selves: 'selves',
} as const;

/** After the translation of destinations, and before that of sources: pods are seen as they are. */
const HOOK = { type: 'filter', hook: 'forward', priority: 0 } as const;
const NAME = 'bramble-policy';
const IS_FROM_POD = equals(inputInterface, BRIDGE);

/**
 * The table of NetworkPolicies without any in it. Each packet is judged in the direction in which its connection was made: so
 * a new policy ends existing connections that it forbids. What the board itself sends to its pods, such as probes, does not come by
 * here, nor what they send to it.
 */
export function policyTable(family: Family): Table {
  const [source, destination] = [sourceAddress(family), destinationAddress(family)];
  const address = addressType(family);
  const accept = { accept: null } as const;
  const rules = [
    ...(family === 'ip6' ? linkRules() : []),
    { statements: [equals(connectionDirection, 'reply'), accept], comment: 'answers' },
    // The bridge would hand these to each of its pods, and the address does not tell which are isolated.
    { statements: [equals(packetType, { set: ['broadcast', 'multicast'] }), IS_FROM_POD, drop] },
    { statements: [isIn(concat(source, destination), POLICY_SET.selves), accept] },
    { statements: [lookup(source, POLICY_SET.egress)] },
    { statements: [lookup(destination, POLICY_SET.ingress)] },
  ];
  return {
    family,
    name: NAME,
    chains: new Map([['forward', { hook: HOOK, rules }]]),
    sets: new Map([
      [POLICY_SET.ingress, { type: [address], isVerdictMap: true }],
      [POLICY_SET.egress, { type: [address], isVerdictMap: true }],
      [POLICY_SET.selves, { type: [address, address] }],
    ]),
    elements: new Map(),
  };
}

/** The IPv6 table of a cluster without IPv6. Pods have link-local addresses all the same, which no policy can name. */
export function closedIpv6Table(): Table {
  const chains = new Map([['forward', { hook: HOOK, rules: [{ statements: [IS_FROM_POD, drop] }] }]]);
  return { family: 'ip6', name: NAME, chains, sets: new Map(), elements: new Map() };
}

/** Pods of one bridge must find each other, as by ARP. Their link-local addresses, which no policy can name, serve nothing else. */
function linkRules(): Rule[] {
  const isDiscovery = equals(icmpv6Type, { set: ['nd-neighbor-solicit', 'nd-neighbor-advert'] });
  return [
    { statements: [isDiscovery, { accept: null }] },
    ...[sourceAddress('ip6'), destinationAddress('ip6')].map((address) => ({
      statements: [IS_FROM_POD, equals(address, addressOrPrefix('fe80::/10')), drop],
    })),
  ];
}
