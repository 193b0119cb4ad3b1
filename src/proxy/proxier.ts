import type { EndpointSlice, Service } from '../api/objects.ts';
import type { Lister } from '../client/informer.ts';
import { backoffMs } from '../process/backoff.ts';
import type { Clock } from '../process/clock.ts';
import type { Conntrack, FlowProtocol } from '../host/conntrack.ts';
import type { Log } from '../process/log.ts';
import type { Nft } from '../host/nft.ts';
import { TableCommands, type Command } from '../nft/command.ts';
import { FragmentTable } from '../nft/fragment-table.ts';
import type { Table } from '../nft/table.ts';
import { pause, pauseInStep } from '../process/pause.ts';
import { baseTable, CHAIN } from './base-table.ts';
import type { Canary } from './canary.ts';
import type { ProxyMetrics } from './proxy-metrics.ts';
import { countLocalReady } from './endpoint-choice.ts';
import { Frontends } from './frontends.ts';
import { isProxied, isProxiedSlice, serviceRules, type ProxyContext } from './ruleset.ts';
import type { ServiceHealth, ServiceHealthServers } from './service-health.ts';
import { rangesFragment } from './service-ranges.ts';
import { Wake } from './wake.ts';

export interface ProxierOptions {
  /** What is known of this node at the start; onNode() tells of changes. */
  readonly context: ProxyContext;
  /** Pod addresses of the whole cluster. Other sources are masqueraded on their way to a ClusterIP. */
  readonly clusterCidr: string;
  /** This node's addresses on which NodePorts are open. */
  readonly nodeAddresses: readonly string[];
  readonly services: Lister<Service>;
  readonly nft: Nft;
  /** A canary notices flushed rules sooner than nft does, and at less cost. */
  readonly canary?: Canary | undefined;
  readonly conntrack: Conntrack;
  readonly metrics: ProxyMetrics;
  /** Told of each Service's health check port, and of those that have none. */
  readonly health?: Pick<ServiceHealthServers, 'set'>;
  /** Told when another program has flushed rules, or seems to have: tables of others may be gone too. */
  readonly onRulesLost?: () => void;
  /** Told each time the whole table is in place, the first time included. */
  readonly onRulesReady?: () => void;
  readonly log: Log;
  readonly clock: Clock;
}

/** Between two transactions: at least the first, more when they take long, at most the second. */
const INTERVAL_MS_MIN = 100;
const INTERVAL_MS_MAX = 1000;
/** An interval of 10 times what a transaction takes leaves nine tenths of a core to others. */
const INTERVAL_FACTOR = 10;
/** How often the table is looked for, in case someone flushed all rules: kube-proxy looks for its canary each 15 s or more. */
const CHECK_MS = 15_000;
/** The same while the canary says that all is well. Another firewall might be the one that refuses it. */
const CALM_CHECK_MS = 60_000;
/** In step with the agent's look at the routes, so that it wakes no more often for this. */
const CANARY_MS = 2000;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 30_000;

/** Owners of parts of the table. No Service has these keys: theirs have a slash. */
const RANGES = 'ranges';
const CANARY = 'canary';

/** Keeps the table `bramble` of one family equal to the Services and EndpointSlices that it is told of. */
export class Proxier {
  readonly #options: ProxierOptions;
  readonly #base: Table;
  readonly #table: FragmentTable;
  readonly #frontends = new Frontends();
  readonly #slices = new Map<string, Map<string, EndpointSlice>>();
  readonly #dirty = new Set<string>();
  readonly #wake = new Wake();
  #context: ProxyContext;
  #ranges = '';
  #isKernelKnown = false;
  #failures = 0;

  constructor(options: ProxierOptions) {
    this.#options = options;
    const { context, clusterCidr, nodeAddresses } = options;
    this.#context = context;
    this.#base = baseTable({ family: context.family, clusterCidr, nodeAddresses });
    this.#table = new FragmentTable(this.#base);
    this.#table.set(CANARY, options.canary?.fragment);
  }

  /** What the rules of all Services depend on, as this node's Node now says it. */
  onNode(context: ProxyContext): void {
    if (JSON.stringify(context) === JSON.stringify(this.#context)) return;
    this.#context = context;
    for (const service of this.#options.services.list()) this.onService(undefined, service);
  }

  /** Where Services have their addresses, as `10.96.0.0/12`; what goes to one that no Service has is dropped. */
  onRanges(ranges: readonly string[]): void {
    if (ranges.join() === this.#ranges) return;
    this.#ranges = ranges.join();
    this.#table.set(RANGES, rangesFragment(ranges));
    this.#wake.ring();
  }

  onService(before: Service | undefined, now: Service | undefined): void {
    const { namespace = '', name = '' } = (now ?? before)?.metadata ?? {};
    this.#mark(`${namespace}/${name}`);
  }

  onSlice(before: EndpointSlice | undefined, now: EndpointSlice | undefined): void {
    if (before !== undefined) this.#putSlice(before, undefined);
    if (now !== undefined && isProxiedSlice(now)) this.#putSlice(now, now);
  }

  /** Applies changes as they come until aborted. The rules stay: traffic goes on while the agent restarts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    this.#wake.ring();
    const checking = this.#checkNowAndThen(signal);
    try {
      while (!signal.aborted) {
        await this.#wake.wait(signal);
        if (signal.aborted) return;
        const startMs = clock.monotonicMs();
        const isDone = await this.#sync(signal);
        const tookMs = clock.monotonicMs() - startMs;
        this.#failures = isDone ? 0 : this.#failures + 1;
        const pauseMs = isDone
          ? Math.min(Math.max(INTERVAL_MS_MIN, tookMs * INTERVAL_FACTOR), INTERVAL_MS_MAX)
          : backoffMs(this.#failures, RETRY_MS_MIN, RETRY_MS_MAX);
        // What this transaction emptied, the next one deletes.
        if (!isDone || this.#table.hasStale) this.#wake.ring();
        await pause(clock, pauseMs, signal);
      }
    } finally {
      await checking;
    }
  }

  #mark(key: string): void {
    this.#dirty.add(key);
    this.#options.metrics.pending(this.#options.clock.nowMs());
    this.#wake.ring();
  }

  #putSlice(slice: EndpointSlice, now: EndpointSlice | undefined): void {
    const { namespace = '', name = '', labels } = slice.metadata ?? {};
    const service = labels?.['kubernetes.io/service-name'];
    if (service === undefined || service === '') return;
    const key = `${namespace}/${service}`;
    const own = this.#slices.get(key) ?? new Map<string, EndpointSlice>();
    if (now === undefined) own.delete(name);
    else own.set(name, now);
    if (own.size === 0) this.#slices.delete(key);
    else this.#slices.set(key, own);
    this.#mark(key);
  }

  /** Takes in what changed and sends it. False when it must be tried again. */
  async #sync(signal: AbortSignal): Promise<boolean> {
    const { nft, log, metrics, clock, onRulesLost, onRulesReady } = this.#options;
    const startMs = clock.monotonicMs();
    const services = this.#takeDirty();
    const isFull = !this.#isKernelKnown;
    // The table remembers which clients stick to which endpoints: that must outlive a restart of the agent.
    const present =
      isFull && this.#table.hasMemory ? await nft.list(this.#base, signal).catch(() => undefined) : undefined;
    const commands = isFull ? this.#table.replacement(present?.elements) : this.#table.changes();
    try {
      this.#isKernelKnown = false; // until the answer says otherwise
      await nft.apply(commands, signal);
      this.#isKernelKnown = true;
    } catch (error) {
      if (signal.aborted) return true;
      metrics.failed();
      onRulesLost?.();
      log.error('nftables transaction failed: the whole table follows', { error, commands: commands.length, isFull });
      return false;
    }
    const tookMs = clock.monotonicMs() - startMs;
    metrics.synced(clock.nowMs(), tookMs, commands.length);
    if (isFull) onRulesReady?.();
    if (isFull) log.info('table replaced', { commands: commands.length, tookMs });
    else log.debug('services changed', { services, commands: commands.length, tookMs });
    const changed = this.#frontends.takeChanged();
    for (const protocol of isFull ? (['tcp', 'udp'] as const) : changed) await this.#forgetStaleFlows(protocol, signal);
    return true;
  }

  #takeDirty(): number {
    const { services, health } = this.#options;
    const context = this.#context;
    const keys = [...this.#dirty];
    this.#dirty.clear();
    for (const key of keys) {
      const [namespace = '', name = ''] = key.split('/');
      const service = services.get(namespace, name);
      if (service === undefined || !isProxied(service, context.family)) {
        this.#table.set(key, undefined);
        this.#frontends.set(key, []);
        health?.set(key, undefined);
        continue;
      }
      const slices = [...(this.#slices.get(key)?.values() ?? [])];
      const { fragment, frontends } = serviceRules(service, slices, context);
      this.#table.set(key, fragment);
      this.#frontends.set(key, frontends);
      health?.set(key, serviceHealth(service, slices, context));
    }
    return keys.length;
  }

  async #forgetStaleFlows(protocol: FlowProtocol, signal: AbortSignal): Promise<void> {
    const { conntrack, log, nodeAddresses } = this.#options;
    try {
      const stale = this.#frontends.stale(await conntrack.flows(protocol, signal), nodeAddresses);
      for (const flow of stale) await conntrack.delete(flow, signal);
      if (stale.length > 0) log.info('stale flows forgotten', { protocol, kinds: stale.length });
    } catch (error) {
      if (!signal.aborted)
        log.warn('cannot clean up flows: clients may go on sending to pods that are gone', { protocol, error });
    }
  }

  async #checkNowAndThen(signal: AbortSignal): Promise<void> {
    const { clock, canary } = this.#options;
    let [checkedMs, isTrusted] = [clock.monotonicMs(), true];
    while (!signal.aborted) {
      await pauseInStep(clock, canary === undefined ? CHECK_MS : CANARY_MS, signal);
      if (signal.aborted || !this.#isKernelKnown) continue;
      const isCalm = (await canary?.isRefused()) === true;
      isTrusted ||= isCalm;
      const afterMs = isCalm ? CALM_CHECK_MS : isTrusted || canary === undefined ? 0 : CHECK_MS;
      if (clock.monotonicMs() - checkedMs < afterMs) continue;
      checkedMs = clock.monotonicMs();
      // A canary that gives false alarms must not start nft at each look.
      if (await this.#isIntact(signal)) isTrusted = isCalm;
      else if (!signal.aborted) this.#writeAgain();
    }
  }

  #writeAgain(): void {
    this.#options.log.warn('another program flushed the rules: they are written again');
    this.#isKernelKnown = false;
    this.#wake.ring();
    this.#options.onRulesLost?.();
  }

  /** Whether the table is there (`nft flush ruleset`, which restarting nftables.service does), and rules in it (`flush table`). */
  async #isIntact(signal: AbortSignal): Promise<boolean> {
    const { nft } = this.#options;
    const commands = new TableCommands(this.#base);
    const isDone = (command: Command): Promise<boolean> =>
      nft.apply([command], signal).then(
        () => true,
        () => false,
      );
    return (await isDone(commands.flushChain(CHAIN.sentinel))) && !(await isDone(commands.deleteChain(CHAIN.anchored)));
  }
}

/** Undefined for a Service without a health check port: only LoadBalancers of policy Local have one. */
function serviceHealth(
  { metadata, spec }: Service,
  slices: readonly EndpointSlice[],
  context: ProxyContext,
): ServiceHealth | undefined {
  const port = spec?.healthCheckNodePort ?? 0;
  if (port === 0 || spec?.externalTrafficPolicy !== 'Local') return undefined;
  const { namespace = '', name = '' } = metadata ?? {};
  return { namespace, name, port, localEndpoints: countLocalReady(slices, context.family, context) };
}
