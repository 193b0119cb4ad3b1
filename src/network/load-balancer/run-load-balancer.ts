import { createServer } from 'node:net';
import { once } from 'node:events';
import { isIpv6 } from '../../api/address.ts';
import { nodeIpv6 } from '../../api/ipv6-plan.ts';
import { assignedAddresses } from '../../api/load-balancer.ts';
import type { EndpointSlice, Node, Service } from '../../api/objects.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import { LastingEvents } from '../../client/lasting-events.ts';
import type { Informer } from '../../client/informer.ts';
import { tableFamily } from '../../nft/expression.ts';
import { systemClock, type Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { createNetLinks, type NetLinks } from '../../host/net-links.ts';
import { createNft, type Nft } from '../../host/nft.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import { unlessAborted } from '../../process/until-aborted.ts';
import { FragmentTable } from '../../nft/fragment-table.ts';
import { LIFE_PORT, type PeerWatch } from '../peer-watch.ts';
import { internalAddress } from '../pod-routes.ts';
import { hearsNetwork } from './hears-network.ts';
import { AddressHolder, type Claim } from './address-holder.ts';
import { addressTable } from './address-table.ts';
import {
  candidates,
  endpointsOn,
  isExcluded,
  namesOf,
  planHolders,
  type OwnNetwork,
  type PlannedAddress,
} from './holder-plan.ts';
import { MulticastNames } from './multicast-names.ts';
import { TakeoverGate } from './takeover-gate.ts';

export interface LoadBalancerOptions {
  /** Run by whoever made them; may be shared. */
  readonly services: Informer<Service>;
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  /** This board's address, at which the others look whether it lives. */
  readonly nodeAddress: string;
  /** Interface on the home's network. */
  readonly device: string;
  /** Settles when packets to Services find their way: no address is taken before. */
  readonly rulesReady: Promise<void>;
  /** Its event `lost` says that another program has flushed the packet filter. */
  readonly rulesLost?: EventTarget;
  /** Run by whoever made it; may be shared. */
  readonly peers: PeerWatch;
  readonly recorder: EventRecorder;
  readonly log: Log;
  readonly clock?: Clock;
  readonly links?: NetLinks;
  readonly nft?: Nft;
}

/** A burst of changes is worked on once. */
const SETTLE_MS = 50;
const PART = 'load-balancer';
const RETRY_MS = 2000;
const GATE_MS = 500;
const LISTEN_AGAIN_MS = 30_000;
const SAY_AGAIN_MS = 10 * 60_000;

/**
 * Answers on the home's network for the addresses of LoadBalancer Services that fall to this board, until aborted. No Lease
 * decides, which would be written to flash for ever: each board knows from the same hash who comes first for an address, and
 * looks whether the board before it lives.
 */
export async function runLoadBalancer(options: LoadBalancerOptions, signal: AbortSignal): Promise<void> {
  await new LoadBalancer(options).run(signal);
}

class LoadBalancer {
  readonly #options: LoadBalancerOptions;
  readonly #clock: Clock;
  readonly #links: NetLinks;
  readonly #nft: Nft;
  readonly #peers: PeerWatch;
  readonly #holder: AddressHolder;
  readonly #said: LastingEvents;
  readonly #names: MulticastNames;
  readonly #gate: TakeoverGate;
  #closed: string | undefined;
  #hadIpv6 = false;
  #changed = new AbortController();

  constructor(options: LoadBalancerOptions) {
    this.#options = options;
    const { device, log, clock = systemClock, links = createNetLinks(), nft = createNft() } = options;
    this.#clock = clock;
    this.#said = new LastingEvents(options.recorder, clock);
    this.#names = new MulticastNames({ address: options.nodeAddress, clock, log });
    this.#gate = new TakeoverGate(clock);
    this.#links = links;
    this.#nft = nft;
    const mayAnnounce = async (signal: AbortSignal) => hearsNetwork(options.peers, links, device, signal);
    this.#holder = new AddressHolder({ device, links, mayAnnounce, clock, log });
    this.#peers = options.peers;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { services, endpointSlices, nodes, rulesReady, rulesLost, recorder } = this.#options;
    services.addIndex(ASSIGNED, (service) => (assignedAddresses(service).length > 0 ? ['yes'] : []));
    await Promise.all([services.synced(signal), endpointSlices.synced(signal), nodes.synced(signal)]);
    await unlessAborted(rulesReady, signal);
    const wake = (): void => this.#changed.abort();
    rulesLost?.addEventListener('lost', () => ((this.#closed = undefined), wake()), { signal });
    const stops = [
      this.#peers.onChange(wake),
      services.onChange((before, now) => {
        if ([before, now].some((one) => one !== undefined && assignedAddresses(one).length > 0)) wake();
      }),
      endpointSlices.onChange(() => {
        if (this.#assigned().some(({ spec }) => spec?.externalTrafficPolicy === 'Local')) wake();
      }),
      nodes.onChange((before, now) => {
        if (this.#assigned().length > 0 && placeOf(before) !== placeOf(now)) wake();
      }),
    ];
    const parts = [this.#names, recorder, { run: this.#listen.bind(this) }, { run: this.#follow.bind(this) }];
    await runTogether(parts, signal).finally(() => stops.forEach((stop) => stop()));
  }

  #assigned(): readonly Service[] {
    return this.#options.services.lister.byIndex(ASSIGNED, 'yes');
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const addresses = new Set(this.#assigned().flatMap(assignedAddresses));
    await this.#holder.adopt(addresses, signal).catch(() => undefined); // what is left runs out by itself
    while (!signal.aborted) {
      this.#changed = new AbortController();
      const isDone = await this.#sync(signal).then(
        () => true,
        (error: unknown) => {
          if (!signal.aborted) this.#options.log.error('addresses of Services are not as they should be', { error });
          return false;
        },
      );
      const wake = AbortSignal.any([signal, this.#changed.signal]);
      const usualMs = this.#gate.isWaiting ? GATE_MS : SAY_AGAIN_MS;
      await pause(this.#clock, isDone ? usualMs : RETRY_MS, wake);
      if (!signal.aborted) await pause(this.#clock, SETTLE_MS, signal);
    }
    await this.#holder.ended();
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { nodes, endpointSlices, device } = this.#options;
    const services = this.#assigned();
    if (services.length === 0 && this.#closed === undefined) return this.#peers.follow(new Map(), PART);
    const link = (await this.#links.links(signal)).find(({ name }) => name === device);
    const own: OwnNetwork | undefined = link?.addresses.find(({ prefixLength }) => prefixLength < 32);
    if (own === undefined) throw new Error(`The interface "${device}" has no address`);
    const boards = candidates(nodes.lister.list(), own);
    const withIpv6 = [...boards.keys()].filter((name) => nodeIpv6(nodes.lister.get('', name)) !== undefined);
    const slicesOf = (namespace: string): readonly EndpointSlice[] => endpointSlices.lister.list(namespace);
    const plan = planHolders(services, slicesOf, [...boards.keys()], withIpv6);
    await this.#close(plan.map(({ address }) => address).toSorted(), signal);
    const watched = new Set<string>();
    const claims = new Map<string, Claim>();
    for (const planned of plan) claims.set(planned.address, this.#claimOf(planned, watched));
    const fresh = plan.filter(
      ({ address }) => claims.get(address) === 'hold' && !this.#holder.addresses.includes(address),
    );
    const wanted = new Map(fresh.map((one) => [one.address, endpointsOn(this.#options.nodeName, one, slicesOf)]));
    for (const address of await this.#gate.notYet(wanted)) claims.set(address, 'yield');
    // One more board that answers proves that this one is not deaf.
    if (watched.values().some((board) => this.#peers.isSilent(board)))
      for (const board of boards.keys()) if (board !== this.#options.nodeName) watched.add(board);
    this.#peers.follow(new Map(Array.from(watched, (board) => [board, boards.get(board) ?? ''])), PART);
    await this.#holder.claim(claims, signal);
    const held = plan.filter(({ address }) => claims.get(address) === 'hold');
    this.#say(held);
    void this.#names.set(namesOf(held, services, nodes.lister.list()), signal);
  }

  /** This board's turn comes when all before it are dead. All are looked at, since several may die at once. */
  #claimOf({ boards }: PlannedAddress, watched: Set<string>): Claim {
    const place = boards.indexOf(this.#options.nodeName);
    if (place < 0) return 'yield';
    const before = boards.slice(0, place);
    for (const board of before) watched.add(board);
    return before.some((board) => this.#peers.isAlive(board)) ? 'yield' : 'hold';
  }

  async #close(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const text = addresses.join();
    if (this.#closed === text) return;
    this.#closed = undefined;
    this.#hadIpv6 ||= addresses.some(isIpv6);
    for (const family of this.#hadIpv6 ? (['ip', 'ip6'] as const) : (['ip'] as const)) {
      const own = addresses.filter((address) => tableFamily(address) === family);
      await this.#nft.apply(new FragmentTable(addressTable(own, family)).replacement(), signal);
    }
    this.#closed = text;
  }

  #say(held: readonly PlannedAddress[]): void {
    const { nodeName } = this.#options;
    const facts = held.flatMap(({ address, services }) =>
      services.map((service) => ({
        about: referenceTo(service, 'v1', 'Service'),
        type: 'Normal' as const,
        reason: 'AddressAnnounced',
        message: `Board ${nodeName} answers for ${address}`,
      })),
    );
    this.#said.say('', facts);
  }

  async #listen(signal: AbortSignal): Promise<void> {
    const { nodeAddress, log } = this.#options;
    while (!signal.aborted) {
      const server = createServer((socket) => socket.destroy());
      try {
        server.listen({ host: nodeAddress, port: LIFE_PORT, signal });
        await once(server, 'close');
      } catch (error) {
        if (!signal.aborted) log.warn('other boards cannot see that this one lives', { port: LIFE_PORT, error });
      }
      await pause(this.#clock, LISTEN_AGAIN_MS, signal);
    }
  }
}

const ASSIGNED = 'has-assigned-address';

/** What decides whether the board may answer for addresses. */
function placeOf(node: Node | undefined): string {
  return node === undefined ? '' : `${internalAddress(node)} ${isExcluded(node)} ${nodeIpv6(node)}`;
}
