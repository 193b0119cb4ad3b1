import { familyOf, holds, type IpFamily, isIpv4 } from '../../api/address.ts';
import { assignedAddresses, localNames, nameHolders } from '../../api/load-balancer.ts';
import type { Endpoint, EndpointSlice, Node, Service } from '../../api/objects.ts';
import { textHash } from '../../api/text-hash.ts';
import { internalAddress } from '../pod-routes.ts';

/** One address of LoadBalancer Services, and who is to answer for it. */
export interface PlannedAddress {
  readonly address: string;
  /** Boards by precedence: the first that lives answers. */
  readonly boards: readonly string[];
  /** Services that have the address. */
  readonly services: readonly Service[];
}

export interface OwnEndpoint {
  readonly address: string;
  readonly port: number;
}

/** Where this board stands. */
export interface OwnNetwork {
  readonly address: string;
  readonly prefixLength: number;
}

const EXCLUDED = 'node.kubernetes.io/exclude-from-external-load-balancers';
const SERVICE_NAME = 'kubernetes.io/service-name';

/**
 * Decides which board answers for which address. All boards decide alike without talking to each other: an address goes to the
 * board that a hash of both puts first, so that a board that comes or goes moves no more than its share.
 */
export function planHolders(
  services: readonly Service[],
  slicesOf: (namespace: string) => readonly EndpointSlice[],
  all: readonly string[],
  withIpv6: readonly string[] = [],
): readonly PlannedAddress[] {
  const users = new Map<string, Service[]>();
  for (const service of services)
    for (const address of assignedAddresses(service)) users.set(address, [...(users.get(address) ?? []), service]);
  return Array.from(users, ([address, own]) => {
    const family = familyOf(address);
    const boards = family === 'IPv4' ? all : withIpv6;
    const local = own.filter(isLocal).map(
      (service) =>
        new Set(
          slicesFor(service, slicesOf, family)
            .flatMap(readyIn)
            .map(({ nodeName }) => nodeName),
        ),
    );
    const able = boards.filter((board) => local.every((some) => some.has(board)));
    // Without any pod there is nothing to choose by: somebody still answers for the address, if not at its ports.
    return { address, boards: ranked(address, able.length > 0 ? able : boards), services: own };
  });
}

/** The TCP ports on a board to which visitors of the address are confined; none when any board's endpoints will do. */
export function endpointsOn(
  board: string,
  { address, services }: PlannedAddress,
  slicesOf: (namespace: string) => readonly EndpointSlice[],
): readonly OwnEndpoint[] {
  const slices = services.filter(isLocal).flatMap((service) => slicesFor(service, slicesOf, familyOf(address)));
  return slices.flatMap((slice) => {
    const ports = (slice.ports ?? []).flatMap(({ protocol = 'TCP', port }) => (protocol === 'TCP' ? (port ?? []) : []));
    const own = readyIn(slice).filter(({ nodeName }) => nodeName === board);
    return own.flatMap(({ addresses: [first = ''] }) => ports.map((port) => ({ address: first, port })));
  });
}

/** Whether its owner wants the board to answer for no addresses. */
export function isExcluded({ metadata }: Node): boolean {
  return metadata?.labels?.[EXCLUDED] !== undefined;
}

/** Boards of the same network that may answer for addresses, by name, and where they are reached. All, when all are excluded. */
export function candidates(nodes: readonly Node[], own: OwnNetwork): ReadonlyMap<string, string> {
  const network = `${own.address}/${own.prefixLength}`;
  const near = nodes.flatMap((node) => {
    const address = internalAddress(node);
    const isNear = address !== undefined && holds(network, address);
    return isNear ? [{ name: node.metadata?.name ?? '', address, isWanted: !isExcluded(node) }] : [];
  });
  const wanted = near.filter(({ isWanted }) => isWanted);
  return new Map((wanted.length > 0 ? wanted : near).map(({ name, address }) => [name, address]));
}

/** The held IPv4 addresses by their names in the home's network. */
export function namesOf(
  held: readonly PlannedAddress[],
  all: readonly Service[],
  nodes: readonly Node[],
): ReadonlyMap<string, string> {
  const owners = nameHolders(all, nodes);
  return new Map(
    held
      .filter(({ address }) => isIpv4(address))
      .flatMap(({ address, services }) =>
        services.flatMap((service) =>
          localNames(service).flatMap((name): [string, string][] =>
            owners.get(name) === service ? [[name, address]] : [],
          ),
        ),
      ),
  );
}

function isLocal({ spec }: Service): boolean {
  return spec?.externalTrafficPolicy === 'Local';
}

function slicesFor(
  { metadata }: Service,
  slicesOf: (namespace: string) => readonly EndpointSlice[],
  family: IpFamily,
): readonly EndpointSlice[] {
  return slicesOf(metadata?.namespace ?? '').filter(
    (slice) => slice.addressType === family && slice.metadata?.labels?.[SERVICE_NAME] === metadata?.name,
  );
}

function readyIn({ endpoints }: EndpointSlice): readonly Endpoint[] {
  return (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
}

function ranked(address: string, boards: readonly string[]): readonly string[] {
  const weighed = boards.map((board) => ({ board, weight: textHash(`${address} ${board}`) }));
  return weighed.toSorted((a, b) => (a.weight < b.weight ? -1 : 1)).map(({ board }) => board);
}
