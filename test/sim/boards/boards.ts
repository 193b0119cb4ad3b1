import { conditionOf } from '../../../src/api/condition.ts';
import { controllerRefOf } from '../../../src/api/object-facts.ts';
import type { Node, NodeCondition, Pod } from '../../../src/api/objects.ts';
import { isPodReady, isPodTerminal } from '../../../src/api/pod-facts.ts';
import { ignoring } from '../../../src/api/status.ts';
import type { Informer } from '../../../src/client/informer.ts';
import { leases, nodes, podBindings, pods } from '../../../src/client/resources.ts';
import { keyOf, splitKey } from '../../../src/controller/controller.ts';
import { targetNodeOf } from '../../../src/controller/workloads/daemon-set-rules.ts';
import type { Probe } from '../../../src/controller/nodes/node-monitor.ts';
import type { FakeApiClient } from '../../fake/api-client.ts';
import type { FakeClock } from '../../fake/clock.ts';
import type { Random } from '../raft/random.ts';

/** Seconds between two renewals of a board's Lease; boards take turns. */
const LEASE_S = 10;
/** How often the scheduler looks for a board before it lets a pod wait. */
const LOOKS = 20;
const CONDITIONS = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'] as const;

/** The kubelets of many boards whose plugs are pulled and put in again, and a scheduler that knows only what the API says. */
export class Boards {
  /** Whose plug is in. */
  readonly on = new Set<string>();
  readonly #client: FakeApiClient;
  readonly #clock: FakeClock;
  readonly #random: Random;
  readonly #pods: Informer<Pod>;
  readonly #nodes: Informer<Node>;
  readonly #names: string[] = [];
  /** Keys of pods that a kubelet or the scheduler has to look at. */
  readonly #changed = new Set<string>();
  #addresses = 0;

  /** @param informers with an index `node` on the pods' */
  constructor(
    parts: { readonly client: FakeApiClient; readonly clock: FakeClock; readonly random: Random },
    informers: { readonly pods: Informer<Pod>; readonly nodes: Informer<Node> },
  ) {
    this.#client = parts.client;
    this.#clock = parts.clock;
    this.#random = parts.random;
    this.#pods = informers.pods;
    this.#nodes = informers.nodes;
    this.#pods.onChange((_before, now) => {
      if (now !== undefined) this.#changed.add(keyOf(now));
    });
  }

  /** Answers as the board's kernel would: a board's address is its name. */
  readonly probe: Probe = async (name) => (this.on.has(name) ? 'answers' : 'silent');

  /** A new board is plugged in for the first time. */
  async add(name: string): Promise<void> {
    this.#names.push(name);
    this.on.add(name);
    const addresses = [{ type: 'InternalIP', address: name }];
    const labels = { 'kubernetes.io/hostname': name };
    const kind = { apiVersion: 'v1', kind: 'Node' } as const;
    await this.#client.create(nodes, {
      ...kind,
      metadata: { name, labels },
      spec: {},
      status: { addresses, conditions: this.#conditions() },
    });
    this.#renew(name);
  }

  pull(name: string): void {
    this.on.delete(name);
  }

  /** The board boots: its kubelet reports, and looks at every pod that is bound to it. */
  async plug(name: string): Promise<void> {
    this.on.add(name);
    const body = { status: { conditions: this.#conditions() } };
    const key = { namespace: '', name };
    await this.#client.patch(nodes, key, { type: 'strategic', body }, { subresource: 'status' });
    this.#renew(name);
    for (const pod of this.#pods.lister.byIndex('node', name)) this.#changed.add(keyOf(pod));
  }

  /** What all kubelets and the scheduler do in one second. */
  async work(second: number): Promise<void> {
    for (let index = second % LEASE_S; index < this.#names.length; index += LEASE_S) {
      const name = this.#names[index] ?? '';
      if (this.on.has(name)) this.#renew(name);
    }
    const changed = [...this.#changed];
    this.#changed.clear();
    for (const key of changed) {
      const { namespace, name } = splitKey(key);
      const pod = this.#pods.lister.get(namespace, name);
      if (pod !== undefined) await this.#serve(pod).catch(ignoring('NotFound', 'Conflict')); // it has changed since
    }
  }

  async #serve(pod: Pod): Promise<void> {
    const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
    const board = pod.spec?.nodeName;
    if (board === undefined) return this.#bind(pod);
    if (!this.on.has(board)) return;
    if (pod.metadata?.deletionTimestamp !== undefined)
      return this.#client.delete(pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } });
    if (isPodTerminal(pod) || (isPodReady(pod) && pod.status?.phase === 'Running')) return;
    const isDone = controllerRefOf(pod)?.kind === 'Job';
    this.#addresses += 1;
    const podIP =
      pod.status?.podIP ??
      `10.${(this.#addresses >> 16) & 255}.${(this.#addresses >> 8) & 255}.${this.#addresses & 255}`;
    const lastTransitionTime = new Date(this.#clock.nowMs()).toISOString();
    const status: Pod['status'] = {
      phase: isDone ? 'Succeeded' : 'Running',
      podIP,
      podIPs: [{ ip: podIP }],
      conditions: [{ type: 'Ready', status: isDone ? 'False' : 'True', lastTransitionTime }],
    };
    await this.#client.update(pods, { ...pod, status }, { subresource: 'status' });
  }

  async #bind(pod: Pod): Promise<void> {
    const { namespace = '', name = '' } = pod.metadata ?? {};
    if (pod.metadata?.deletionTimestamp !== undefined) return;
    const target = targetNodeOf(pod) ?? this.#pick();
    if (target === undefined) return void this.#changed.add(keyOf(pod));
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { namespace, name } } as const;
    const to = { ...binding, target: { apiVersion: 'v1', kind: 'Node', name: target } };
    await this.#client.create(podBindings, to, { subresource: 'binding' });
  }

  /** A board that the API calls ready. */
  #pick(): string | undefined {
    for (let look = 0; look < LOOKS; look += 1) {
      const node = this.#nodes.lister.get('', this.#random.pick(this.#names) ?? '');
      const isReady = node !== undefined && conditionOf(node, 'Ready')?.status === 'True';
      if (isReady && (node.spec?.taints ?? []).length === 0) return node.metadata?.name;
    }
    return undefined;
  }

  #conditions(): NodeCondition[] {
    const now = new Date(this.#clock.nowMs()).toISOString();
    return CONDITIONS.map((type) => ({
      type,
      status: type === 'Ready' ? 'True' : 'False',
      reason: 'Simulated',
      message: '',
      lastHeartbeatTime: now,
      lastTransitionTime: now,
    }));
  }

  #renew(name: string): void {
    const renewTime = new Date(this.#clock.nowMs()).toISOString();
    const metadata = { namespace: 'kube-node-lease', name };
    const spec = { holderIdentity: name, renewTime };
    this.#client.seed(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec });
  }
}
