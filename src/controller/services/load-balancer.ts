import { familyOf, type IpFamily } from '../../api/address.ts';
import { addressAssigned, assignedAddresses, isAssignment, NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import { type HomeNetworks, withMovedAddresses } from '../../api/moved-address.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Service } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import { createInformer, type Lister } from '../../client/informer.ts';
import { LastingEvents } from '../../client/lasting-events.ts';
import { configMaps, nodes, serviceCidrs, services } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { parsePool, type AddressPool } from '../../api/address-pool.ts';
import {
  type ControllerContext,
  type CreateController,
  keyOf,
  queuedController,
  queueEach,
  splitKey,
} from '../controller.ts';
import { type AddressPlan, isOurs, planAddress, wishOf } from './load-balancer-plan.ts';
import { conflictWarnings, mayConflict } from './service-warnings.ts';
import { OwnWrites } from '../own-writes.ts';

/** What the controller needs to know of the home's network. */
export interface AddressSurroundings {
  /** MAC of whoever on the network answers for the address; undefined when nobody does, or when nobody can be asked. */
  whoHas(address: string, signal: AbortSignal): Promise<string | undefined>;
  /** Addresses at which the Kubernetes API is reached. */
  readonly apiNames: ReadonlySet<string>;
  /** Pools and addresses of a former network keep their host numbers in the present one. */
  readonly networks?: HomeNetworks | undefined;
}

/** Setting with the addresses that Services may have; with `.NAME` at its end, those of a pool of that name. */
const POOL_SETTING = 'loadBalancerAddresses';
/** A board lets go of a deleted Service's address within a moment: an answer counts when it comes again. */
const ASK_AGAIN_MS = 1000;
const SAY_AGAIN_MS = 10 * 60_000;
/** An address that somebody on the network has may come free; MetalLB may have a pool now, or none any more. */
const LOOK_AGAIN_MS = 60_000;
const POOL_EXAMPLES = { IPv4: '192.168.1.200-192.168.1.219', IPv6: 'fd00::200-fd00::219' } as const;
const METALLB_POOLS = '/apis/metallb.io/v1beta1/ipaddresspools';

/** Gives LoadBalancer Services their addresses. The boards, which read them in the Service's status, answer for them. */
export function createLoadBalancerController(surroundings: AddressSurroundings): CreateController {
  return (context) => {
    const { clock, log, reader } = context;
    const { namespace, name } = NETWORK_SETTINGS;
    const settings = createInformer(reader, configMaps, {
      namespace,
      fieldSelector: `metadata.name=${name}`,
      clock,
      log,
    });
    const recorder = context.recorder('load-balancer');
    const addresses = new ServiceAddresses(
      context,
      surroundings,
      recorder,
      (key) => withMovedAddresses(settings.lister.get(namespace, name)?.data ?? {}, surroundings.networks)[key],
    );
    const controller = queuedController({
      name: 'load-balancer',
      context,
      workers: 1, // one at a time: two must not find the same address free
      needs: [
        context.informers.of(services),
        context.informers.of(nodes),
        context.informers.of(serviceCidrs),
        settings,
      ],
      connect: (queue) => {
        const informer = context.informers.of(services);
        queueEach(informer, queue);
        settings.onChange(() => queueBalanced(informer.lister, queue, () => true));
        // An address that another Service gives up or now shares may be the one that a Service waits for.
        informer.onChange((before) => {
          if (before?.spec?.type === 'LoadBalancer')
            queueBalanced(
              informer.lister,
              queue,
              (service) => assignedAddresses(service).length < (service.spec?.ipFamilies?.length ?? 1),
            );
        });
      },
      reconcile: async (key, signal, queue) => addresses.reconcile(key, signal, queue),
    });
    return { run: async (signal) => runTogether([settings, recorder, controller], signal) };
  };
}

interface MetallbPools {
  readonly items?: readonly { readonly spec?: { readonly autoAssign?: boolean } }[];
}

class ServiceAddresses {
  readonly #context: ControllerContext;
  readonly #surroundings: AddressSurroundings;
  readonly #recorder: EventRecorder;
  readonly #setting: (key: string) => string | undefined;
  readonly #writes = new OwnWrites();
  readonly #waiting: LastingEvents;

  constructor(
    context: ControllerContext,
    surroundings: AddressSurroundings,
    recorder: EventRecorder,
    setting: (key: string) => string | undefined,
  ) {
    this.#context = context;
    this.#surroundings = surroundings;
    this.#recorder = recorder;
    this.#setting = setting;
    this.#waiting = new LastingEvents(recorder, context.clock);
  }

  async reconcile(key: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    // Addresses of all Services count: one that was just given away is not free for another.
    const waitMs = this.#writes.waitMs('');
    if (waitMs !== undefined) return queue.addAfter(key, waitMs);
    const { namespace, name } = splitKey(key);
    const service = this.#context.informers.of(services).lister.get(namespace, name);
    this.#warnOfConflicts(key, service, queue);
    if (service === undefined || isDeleting(service) || !isOurs(service)) return this.#waiting.say(key, []);
    const current = assignedAddresses(service);
    if (current.length === 0 && (service.status?.loadBalancer?.ingress ?? []).length > 0)
      return this.#waiting.say(key, []); // another load balancer's
    if (current.length === 0 && (await this.#isLeftToMetallb(service, signal))) {
      this.#sayLeft(key, service);
      return queue.addAfter(key, LOOK_AGAIN_MS);
    }
    const choices = [];
    for (const family of service.spec?.ipFamilies?.filter((one) => one !== '') ?? (['IPv4'] as const)) {
      const plan = this.#plan(service, family);
      const own = current.find((address) => familyOf(address) === family);
      choices.push({
        plan,
        address: 'addresses' in plan ? await this.#choose(plan.addresses, own, signal) : undefined,
      });
    }
    const addresses = choices.flatMap(({ address }) => address ?? []);
    if (addresses.join() !== current.join()) await this.#write(service, addresses, signal);
    // A Service that only prefers two families is content with the one that has a pool.
    const isContent = addresses.length > 0 && service.spec?.ipFamilyPolicy === 'PreferDualStack';
    const plan = choices.find((one) => one.address === undefined)?.plan;
    if (plan === undefined || (isContent && 'reason' in plan && plan.reason === 'NoAddressPool'))
      return this.#waiting.say(key, []);
    const [reason, why] = 'addresses' in plan ? await this.#taken(plan.addresses, signal) : [plan.reason, plan.why];
    const about = referenceTo(service, 'v1', 'Service');
    this.#waiting.say(key, [{ about, type: 'Warning', reason, message: `No address: ${why}` }]);
    queue.addAfter(key, 'addresses' in plan ? LOOK_AGAIN_MS : SAY_AGAIN_MS);
  }

  #warnOfConflicts(key: string, service: Service | undefined, queue: WorkQueue): void {
    if (service === undefined || !mayConflict(service)) return this.#waiting.say(`conflicts ${key}`, []);
    const { informers } = this.#context;
    const ranges = [
      ...informers
        .of(serviceCidrs)
        .lister.list()
        .flatMap(({ spec }) => spec?.cidrs ?? []),
      ...Array.from(this.#surroundings.apiNames, (address) => `${address}/32`),
    ];
    const owners = { ranges, nodes: informers.of(nodes).lister.list(), services: informers.of(services).lister.list() };
    this.#waiting.say(`conflicts ${key}`, conflictWarnings(service, owners));
    queue.addAfter(key, SAY_AGAIN_MS);
  }

  #plan(service: Service, family: IpFamily): AddressPlan {
    const { informers } = this.#context;
    const reserved = new Map(
      [...this.#surroundings.apiNames].map((address) => [address, 'the address of the Kubernetes API']),
    );
    for (const { metadata, status } of informers.of(nodes).lister.list())
      for (const { address } of status?.addresses ?? [])
        reserved.set(address, `the address of board ${metadata?.name ?? ''}`);
    const pool = this.#pool(wishOf(service).pool);
    const moved = (one: Service): Service =>
      one.spec?.type === 'LoadBalancer' ? withMovedAddresses(one, this.#surroundings.networks) : one;
    const plan = planAddress(
      moved(service),
      {
        pool,
        services: informers.of(services).lister.list().map(moved),
        reserved,
      },
      family,
    );
    if ('addresses' in plan || plan.reason !== 'NoAddressPool') return plan;
    const { namespace, name } = NETWORK_SETTINGS;
    const how = `set loadBalancer in bramble.yaml and run bramble apply, or ${POOL_SETTING} in the ConfigMap ${namespace}/${name}`;
    const wrong =
      pool.wrong.length === 0 ? '' : ` (${pool.wrong.map((one) => `"${one}"`).join(', ')} is no range of addresses)`;
    return { ...plan, why: `${plan.why}${wrong}: ${how}, for instance to ${POOL_EXAMPLES[family]}` };
  }

  #pool(name: string | undefined): AddressPool {
    const named = name === undefined ? undefined : this.#setting(`${POOL_SETTING}.${name}`);
    return parsePool(named ?? this.#setting(POOL_SETTING) ?? '');
  }

  /** The first that nobody on the network has; what the Service has already is not asked about. */
  async #choose(
    addresses: readonly string[],
    current: string | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const inUse = new Set(this.#context.informers.of(services).lister.list().flatMap(assignedAddresses));
    for (const address of addresses) {
      if (address === current || inUse.has(address)) return address;
      if ((await this.#holder(address, signal)) === undefined) return address;
    }
    return undefined;
  }

  async #holder(address: string, signal: AbortSignal): Promise<string | undefined> {
    const mac = await this.#surroundings.whoHas(address, signal);
    if (mac === undefined) return undefined;
    await this.#context.clock.sleepMs(ASK_AGAIN_MS, signal);
    return this.#surroundings.whoHas(address, signal);
  }

  async #taken(addresses: readonly string[], signal: AbortSignal): Promise<[reason: string, why: string]> {
    const [address = ''] = addresses;
    const mac = await this.#surroundings.whoHas(address, signal);
    const more = addresses.length > 1 ? `, and others have the next ${addresses.length - 1}` : '';
    return ['AddressTaken', `${address} belongs to a device on the network with the MAC ${mac ?? 'unknown'}${more}`];
  }

  /** MetalLB takes all Services without a class: whoever gave it a pool for them wants that. */
  async #isLeftToMetallb({ spec }: Service, signal: AbortSignal): Promise<boolean> {
    if (spec?.loadBalancerClass !== undefined) return false;
    try {
      const pools = (await this.#context.reader.request('GET', METALLB_POOLS, undefined, signal)) as MetallbPools;
      return (pools.items ?? []).some((pool) => pool.spec?.autoAssign !== false);
    } catch (error) {
      if (isReason(error, 'NotFound')) return false;
      throw error;
    }
  }

  /** MetalLB gives an address within a moment, unless it was told to keep to a class of its own. */
  #sayLeft(key: string, service: Service): void {
    const ageMs = this.#context.clock.nowMs() - Date.parse(service.metadata?.creationTimestamp ?? '');
    if (ageMs < LOOK_AGAIN_MS) return;
    const message =
      'No address: MetalLB has a pool for Services without a class, and gave none; with autoAssign: false in its pools, ' +
      "this cluster's boards give one";
    const about = referenceTo(service, 'v1', 'Service');
    this.#waiting.say(key, [{ about, type: 'Warning', reason: 'LeftToMetalLB', message }]);
  }

  async #write(service: Service, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const { client, clock, informers, log } = this.#context;
    const others = (service.status?.conditions ?? []).filter((condition) => !isAssignment(condition));
    const status =
      addresses.length === 0
        ? { loadBalancer: {}, conditions: others }
        : {
            loadBalancer: { ingress: addresses.map((ip) => ({ ip, ipMode: 'VIP' })) },
            conditions: [...others, ...addresses.map((address) => addressAssigned(address, rfc3339(clock.nowMs())))],
          };
    const written = await client.update(services, { ...service, status }, { subresource: 'status', signal });
    this.#writes.wrote('', written, informers.of(services));
    log.info('address of a Service', { service: keyOf(service), address: addresses.join() || 'none' });
    for (const address of addresses)
      this.#recorder.record(
        referenceTo(service, 'v1', 'Service'),
        'Normal',
        'AddressAssigned',
        `Assigned address ${address}`,
      );
  }
}

function queueBalanced(lister: Lister<Service>, queue: WorkQueue, isMeant: (service: Service) => boolean): void {
  for (const service of lister.list())
    if (service.spec?.type === 'LoadBalancer' && isMeant(service)) queue.add(keyOf(service));
}
