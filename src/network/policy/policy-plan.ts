import { parseNetwork } from '../../api/address.ts';
import type { NetworkPolicy } from '../../api/objects.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { textHash } from '../../api/text-hash.ts';
import {
  addressOrPrefix,
  concat,
  destinationAddress,
  destinationPort,
  sourceAddress,
  transportProtocol,
  tableFamily,
  type Expression,
  type Family,
} from '../../nft/expression.ts';
import { differs, drop, equals, isIn, jump, type Rule, type Statement, type Verdict } from '../../nft/statement.ts';
import { addressType, elementKey, type Fragment, type SetShape } from '../../nft/table.ts';
import { POLICY_SET } from './policy-table.ts';

/** One address of a pod, with all that policies need to know of the pod. */
export interface PolicyPod {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly address: string;
  readonly isLocal: boolean;
  /** Ports that have a name. */
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
}

/** Everything that decides who may speak with whom. */
export interface PolicyWorld {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly PolicyPod[];
  /** Labels by namespace. */
  readonly namespaces: ReadonlyMap<string, Readonly<Record<string, string>>>;
}

type Spec = NonNullable<NetworkPolicy['spec']>;
type IngressRule = NonNullable<Spec['ingress']>[number];
type Peer = NonNullable<IngressRule['from']>[number];
type Port = NonNullable<IngressRule['ports']>[number];
type Direction = 'ingress' | 'egress';

/** Goes on with what else is asked of the packet. */
const allowed: Verdict = { return: null };

/**
 * The parts of the table by what they stand for: a chain for each combination of policies that some pod here has, a set for each
 * group of pods that a rule names, and each pod's way to its chains. So a pod that comes or goes changes elements, and no rule.
 */
export function planPolicies(world: PolicyWorld, family: Family = 'ip'): ReadonlyMap<string, Fragment> {
  const pods = world.pods.filter(({ address }) => tableFamily(address) === family);
  return new PolicyPlanner({ ...world, pods }, family).plan();
}

/** Whether a policy selects a pod of this board. Each policy isolates its pods in one direction at least. */
export function isolatesLocalPod({ pods, policies }: PolicyWorld): boolean {
  return pods.some((pod) => pod.isLocal && policies.some((policy) => selects(policy, pod)));
}

class PolicyPlanner {
  readonly #world: PolicyWorld;
  readonly #family: Family;
  readonly #fragments = new Map<string, Fragment>();

  constructor(world: PolicyWorld, family: Family) {
    this.#family = family;
    this.#world = world;
  }

  plan(): ReadonlyMap<string, Fragment> {
    for (const pod of this.#world.pods) {
      if (!pod.isLocal) continue;
      const elements = new Map<string, ReadonlyMap<string, Verdict | null>>();
      for (const direction of ['ingress', 'egress'] as const) {
        const policies = this.#world.policies.filter((policy) => isolates(policy, direction) && selects(policy, pod));
        if (policies.length > 0)
          elements.set(POLICY_SET[direction], new Map([[pod.address, jump(this.#chain(direction, policies))]]));
      }
      if (elements.size === 0) continue;
      elements.set(POLICY_SET.selves, new Map([[elementKey(pod.address, pod.address), null]]));
      this.#fragments.set(`pod ${pod.address}`, { chains: new Map(), sets: new Map(), elements });
    }
    return this.#fragments;
  }

  #chain(direction: Direction, policies: readonly NetworkPolicy[]): string {
    const names = policies.map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`).toSorted();
    const name = `${direction}-${short(names.join())}-${(names[0] ?? '').slice(0, 40)}`;
    if (this.#fragments.has(name)) return name;
    const rules = policies.flatMap((policy) => this.#rules(direction, policy));
    const chain = { rules: [...rules, { statements: [drop] }] };
    this.#fragments.set(name, { chains: new Map([[name, chain]]), sets: new Map(), elements: new Map() });
    return name;
  }

  #rules(direction: Direction, { metadata, spec }: NetworkPolicy): Rule[] {
    const namespace = metadata?.namespace ?? '';
    const rules: readonly { peers: readonly Peer[]; ports: readonly Port[] }[] =
      direction === 'ingress'
        ? (spec?.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }))
        : (spec?.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));
    const comment = `${namespace}/${metadata?.name}`.slice(0, 100);
    return rules.flatMap(({ peers, ports }) => {
      const byPeer = peers.length === 0 ? [[]] : peers.flatMap((peer) => this.#peer(direction, namespace, peer));
      const byPort = ports.length === 0 ? [[]] : ports.map((port) => this.#port(port));
      return byPeer.flatMap((peer) => byPort.map((port) => ({ statements: [...peer, ...port, allowed], comment })));
    });
  }

  /** What a packet from or to the peer looks like; an empty list when no packet does. */
  #peer(direction: Direction, namespace: string, { ipBlock, podSelector, namespaceSelector }: Peer): Statement[][] {
    const other = direction === 'ingress' ? sourceAddress(this.#family) : destinationAddress(this.#family);
    if (ipBlock !== undefined) {
      const cidr = parseNetwork(ipBlock.cidr);
      if (cidr === undefined || tableFamily(ipBlock.cidr) !== this.#family) return [];
      const inside = cidr.prefixLength === 0 ? [] : [equals(other, addressOrPrefix(ipBlock.cidr))];
      const except = (ipBlock.except ?? []).filter((one) => parseNetwork(one, cidr.family) !== undefined);
      return [[...inside, ...except.map((one) => differs(other, addressOrPrefix(one)))]];
    }
    const pods = selectorOf(podSelector ?? {}) ?? [];
    const namespaces = namespaceSelector === undefined ? undefined : (selectorOf(namespaceSelector) ?? []);
    const isMeant = (pod: PolicyPod): boolean =>
      (namespaces === undefined
        ? pod.namespace === namespace
        : matchesLabels(namespaces, this.#world.namespaces.get(pod.namespace))) && matchesLabels(pods, pod.labels);
    const id = JSON.stringify([namespaces ?? namespace, pods]);
    const set = this.#set(`pods-${short(id)}`, { type: [addressType(this.#family)] }, () =>
      this.#world.pods.filter(isMeant).map(({ address }) => address),
    );
    return [[isIn(other, set)]];
  }

  #port({ port, endPort, protocol = 'TCP' }: Port): Statement[] {
    const transport = equals(transportProtocol, protocol.toLowerCase());
    if (port === undefined) return [transport];
    if (typeof port === 'number') {
      const range: Expression = endPort === undefined || endPort === port ? port : { range: [port, endPort] };
      return [transport, equals(destinationPort, range)];
    }
    // A name means another number on each pod.
    const set = this.#set(
      `port-${short(`${protocol} ${port}`)}`,
      { type: [addressType(this.#family), 'inet_service'] },
      () =>
        this.#world.pods.flatMap(({ address, ports }) =>
          ports
            .filter((one) => one.name === port && one.protocol === protocol)
            .map((one) => elementKey(address, one.port)),
        ),
    );
    return [transport, isIn(concat(destinationAddress(this.#family), destinationPort), set)];
  }

  #set(name: string, shape: SetShape, elements: () => readonly string[]): string {
    if (!this.#fragments.has(name)) {
      const content = new Map(elements().map((key) => [key, null]));
      const all = new Map([[name, content]]);
      this.#fragments.set(name, { chains: new Map(), sets: new Map([[name, shape]]), elements: all });
    }
    return name;
  }
}

/** Ingress always, egress when there are rules for it, unless the policy says which. */
function isolates({ spec }: NetworkPolicy, direction: Direction): boolean {
  const types = spec?.policyTypes ?? [];
  if (types.length === 0) return direction === 'ingress' || (spec?.egress ?? []).length > 0;
  return types.includes(direction === 'ingress' ? 'Ingress' : 'Egress');
}

function selects({ metadata, spec }: NetworkPolicy, pod: PolicyPod): boolean {
  return metadata?.namespace === pod.namespace && matchesLabels(selectorOf(spec?.podSelector ?? {}) ?? [], pod.labels);
}

function short(text: string): string {
  return textHash(text).toString(36);
}
