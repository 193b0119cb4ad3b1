import { canonicalIp } from '../../api/address.ts';
import type { EndpointSlice, Namespace, NetworkPolicy, Pod } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { namespaces, networkPolicies, pods } from '../../client/resources.ts';
import { systemClock, type Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { createNft, type Nft } from '../../host/nft.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import { Doorbell } from '../../process/doorbell.ts';
import { INGRESS_SERVICE } from '../../api/load-balancer.ts';
import { isolatesLocalPod, type PolicyPod } from './policy-plan.ts';
import { PolicyRules } from './policy-rules.ts';

export interface PodPoliciesOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  /** Policies judge IPv6 in a cluster with a prefix. In any other they refuse all IPv6 between pods. */
  readonly ipv6Prefix?: string | undefined;
  /** Tells where the engines of Ingresses are: to policies they are pods like those of other clusters' ingress controllers. */
  readonly endpointSlices: Informer<EndpointSlice>;
  /** Gives the pods with the addresses that they have now, while the API cannot say. */
  readonly correctPods?: (pods: Informer<Pod>) => Informer<Pod>;
  /** Its event `lost` says that another program has flushed the packet filter: ours is put back at once. */
  readonly rulesLost?: EventTarget;
  readonly log: Log;
  readonly clock?: Clock;
  readonly nft?: Nft;
}

/** A burst of changes is worked on once. */
const SETTLE_MS = 20;
const RETRY_MS = 1000;
const REST_MS = 2 ** 30;

/**
 * Holds this board's pods to the cluster's NetworkPolicies, in the nftables tables `bramble-policy`. The rules stay when it
 * ends: a board whose agent starts again has its walls. Other boards' pods are watched only while there is a policy.
 */
export class PodPolicies {
  readonly #options: PodPoliciesOptions;
  readonly #clock: Clock;
  readonly #nft: Nft;
  readonly #policies: Informer<NetworkPolicy>;
  readonly #pods: Informer<Pod>;
  readonly #namespaces: Informer<Namespace>;
  readonly #rules: readonly PolicyRules[];
  /** Pods here whose addresses the API does not show yet, by uid. */
  readonly #guarded = new Map<string, readonly PolicyPod[]>();
  #waiting: PromiseWithResolvers<void>[] = [];
  readonly #changed = new Doorbell();

  constructor(options: PodPoliciesOptions) {
    const { client, log, clock = systemClock, nft = createNft() } = options;
    this.#options = options;
    this.#clock = clock;
    this.#nft = nft;
    this.#rules = [new PolicyRules('ip'), new PolicyRules(options.ipv6Prefix === undefined ? 'closed-ip6' : 'ip6')];
    this.#policies = createInformer(client, networkPolicies, { clock, log });
    const listed = createInformer(client, pods, { clock, log, transform: slim });
    this.#pods = options.correctPods?.(listed) ?? listed;
    this.#namespaces = createInformer(client, namespaces, { clock, log });
  }

  /** Settles when the rules know a pod of this board, by its labels and the addresses that it has just been given. */
  async guard(pod: Pod, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    await this.#policies.synced(signal);
    const { uid = '' } = pod.metadata ?? {};
    if (addresses.length === 0 || this.#policies.lister.list().length === 0) return;
    if (isAt(this.#guarded.get(uid) ?? [], addresses) || this.#known(pod).join() === addresses.join()) return;
    for (const [other, own] of this.#guarded)
      if (own.some(({ address }) => addresses.includes(address))) this.#guarded.delete(other);
    this.#guarded.set(
      uid,
      addresses.map((address) => ({ ...policyPod(pod, address), isLocal: true })),
    );
    const done = Promise.withResolvers<void>();
    this.#waiting.push(done);
    this.#changed.ring();
    const aborted = Promise.withResolvers<never>();
    const onAbort = (): void => aborted.reject(signal.reason as Error);
    signal.addEventListener('abort', onAbort, { once: true });
    await Promise.race([done.promise, aborted.promise]).finally(() => signal.removeEventListener('abort', onAbort));
  }

  async run(signal: AbortSignal): Promise<void> {
    const wake = (): void => this.#changed.ring();
    for (const informer of [this.#policies, this.#namespaces]) informer.onChange(wake);
    this.#pods.onChange((before, now) => {
      if (now === undefined) this.#guarded.delete(before?.metadata?.uid ?? '');
      if (before === undefined || now === undefined || essence(before) !== essence(now)) wake();
    });
    this.#options.endpointSlices.onChange((before, now) => {
      if (isOfEngine(now ?? before)) wake();
    });
    const onLost = (): void => {
      for (const rules of this.#rules) rules.forget();
      wake();
    };
    this.#options.rulesLost?.addEventListener('lost', onLost, { signal });
    await runTogether([this.#policies, { run: this.#whenWanted.bind(this) }], signal);
  }

  async #whenWanted(signal: AbortSignal): Promise<void> {
    await this.#policies.synced(signal);
    while (!signal.aborted && this.#policies.lister.list().length === 0) {
      const isDone = await this.#remove(signal);
      await this.#pause(isDone ? REST_MS : RETRY_MS, signal);
    }
    if (!signal.aborted) await runTogether([this.#pods, this.#namespaces, { run: this.#enforce.bind(this) }], signal);
  }

  /** Without policies no packet is to pay for them. What is there is of policies that went while the agent was away. */
  async #remove(signal: AbortSignal): Promise<boolean> {
    try {
      for (const rules of this.#rules) await rules.remove(this.#nft, signal);
      return true;
    } catch (error) {
      if (!signal.aborted) this.#options.log.warn('cannot take the table of policies away', { error });
      return false;
    }
  }

  async #enforce(signal: AbortSignal): Promise<void> {
    await Promise.all([this.#pods.synced(signal), this.#namespaces.synced(signal)]);
    while (!signal.aborted) {
      const waiting = this.#waiting;
      this.#waiting = [];
      try {
        await this.#apply(signal);
        for (const one of waiting) one.resolve();
        await this.#pause(REST_MS, signal);
      } catch (error) {
        if (signal.aborted) break;
        this.#waiting.push(...waiting);
        this.#options.log.error('network policies are not in force as they should be', { error });
        await pause(this.#clock, RETRY_MS, signal);
      }
    }
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    await this.#changed.wait({ ms, settleMs: SETTLE_MS, clock: this.#clock }, signal);
  }

  async #apply(signal: AbortSignal): Promise<void> {
    const spaces = this.#namespaces.lister.list();
    const world = {
      policies: this.#policies.lister.list(),
      pods: this.#allPods(),
      namespaces: new Map(spaces.map(({ metadata }) => [metadata?.name ?? '', metadata?.labels ?? {}])),
    };
    // The tables drop broadcast, multicast and link-local IPv6 between all pods of the bridge.
    if (!isolatesLocalPod(world)) {
      for (const rules of this.#rules) await rules.remove(this.#nft, signal);
      return;
    }
    for (const rules of this.#rules) await rules.apply(world, this.#nft, signal);
    if (this.#rules.some(({ hasStale }) => hasStale)) this.#changed.ring();
  }

  #allPods(): readonly PolicyPod[] {
    const all = this.#options.endpointSlices.lister
      .list(INGRESS_SERVICE.namespace)
      .filter(isOfEngine)
      .flatMap(enginePods);
    const listed = new Set<string>();
    for (const pod of this.#pods.lister.list()) {
      const { uid = '' } = pod.metadata ?? {};
      listed.add(uid);
      const known = this.#known(pod);
      const guarded = this.#guarded.get(uid);
      if (guarded !== undefined && !isAt(guarded, known) && isLive(pod)) {
        all.push(...guarded.map((one) => ({ ...one, labels: pod.metadata?.labels ?? {} })));
        continue;
      }
      this.#guarded.delete(uid);
      const isLocal = pod.spec?.nodeName === this.#options.nodeName;
      if (isLive(pod)) all.push(...known.map((address) => ({ ...policyPod(pod, address), isLocal })));
    }
    // Not heard of through the API yet. A static one is heard of as another, with the same address.
    const addresses = new Set(all.map(({ address }) => address));
    for (const [uid, guarded] of this.#guarded) {
      if (listed.has(uid)) continue;
      if (guarded.some(({ address }) => addresses.has(address))) this.#guarded.delete(uid);
      else all.push(...guarded);
    }
    return all;
  }

  #known(pod: Pod): readonly string[] {
    const { namespace = '', name = '' } = pod.metadata ?? {};
    const { status } = this.#pods.lister.get(namespace, name) ?? {};
    const texts = [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)];
    return [...new Set(texts.flatMap((text) => canonicalIp(text ?? '') ?? []))];
  }
}

function isAt(pods: readonly PolicyPod[], addresses: readonly string[]): boolean {
  return pods.map(({ address }) => address).join() === addresses.join();
}

function isOfEngine(slice: EndpointSlice | undefined): boolean {
  const { namespace, labels } = slice?.metadata ?? {};
  return namespace === INGRESS_SERVICE.namespace && labels?.['kubernetes.io/service-name'] === INGRESS_SERVICE.name;
}

function enginePods({ endpoints }: EndpointSlice): PolicyPod[] {
  const { namespace, name } = INGRESS_SERVICE;
  const labels = { 'app.kubernetes.io/name': name };
  return (endpoints ?? []).flatMap(({ addresses }) =>
    addresses.map((address) => ({ namespace, name, labels, address, isLocal: false, ports: [] })),
  );
}

function policyPod({ metadata, spec }: Pod, address: string): Omit<PolicyPod, 'isLocal'> {
  const ports = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap((container) =>
    (container.ports ?? []).flatMap(({ name, containerPort, protocol = 'TCP' }) =>
      name === undefined ? [] : [{ name, protocol, port: containerPort }],
    ),
  );
  const { namespace = '', name = '', labels = {} } = metadata ?? {};
  return { namespace, name, labels, address, ports };
}

/** Pods on the host's network are the host; those that have ended may have given their address to others. */
function isLive({ spec, status }: Pod): boolean {
  return spec?.hostNetwork !== true && status?.phase !== 'Succeeded' && status?.phase !== 'Failed';
}

/** What policies look at; the rest of a pod would take a small board's memory. */
function slim(pod: Pod): Pod {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const ports = [...initContainers, ...containers].flatMap((container) =>
    (container.ports ?? []).filter((port) => port.name !== undefined),
  );
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: pick(pod.metadata, 'namespace', 'name', 'uid', 'labels', 'resourceVersion'),
    spec: { ...pick(pod.spec, 'nodeName', 'hostNetwork'), containers: ports.length === 0 ? [] : [{ name: '', ports }] },
    status: pick(pod.status, 'podIP', 'podIPs', 'phase'),
  };
}

function pick<T extends object, K extends keyof T>(from: T | undefined, ...keys: readonly K[]): Partial<Pick<T, K>> {
  const picked: Partial<Pick<T, K>> = {};
  for (const key of keys) if (from?.[key] !== undefined) picked[key] = from[key];
  return picked;
}

function essence({ metadata, spec, status }: Pod): string {
  return JSON.stringify([metadata?.uid, metadata?.labels, spec, status]);
}
