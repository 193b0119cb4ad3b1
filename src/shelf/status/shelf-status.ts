import { conditionOf } from '../../api/condition.ts';
import type { Node, NodeCondition } from '../../api/objects.ts';
import { type Advice, adviceOf } from '../../health/health-rules.ts';
import { ago } from './ago.ts';
import { copyProblems } from './copy-problems.ts';
import { certificateProblems } from './certificate-problems.ts';
import { type Metrics, valueOf } from './metric-text.ts';
import { mirrorProblems } from './mirror-problems.ts';
import { podProblems } from './pod-problems.ts';
import { systemProblems } from './system-problems.ts';
import type { Shelf } from './shelf.ts';

export interface BoardStatus {
  readonly name: string;
  readonly role: 'control' | 'worker';
  readonly address: string;
  readonly isReady: boolean;
  readonly version: string;
  readonly pods: number;
  readonly temperatureCelsius: number | null;
  readonly writtenBytesPerDay: number | null;
  /** Its part in the store; null on workers, and where it does not answer. */
  readonly store: 'leader' | 'follower' | 'learner' | 'without leader' | null;
}

/** The board that answers now for an address that can move between boards. */
export interface AddressStatus {
  readonly address: string;
  readonly use: string;
  readonly board: string | null;
}

/** One thing that is wrong. */
export interface Problem extends Advice {
  /** `board w1`, `pod home/web-1` */
  readonly about: string;
  /** The same without Kubernetes' words, where `text` has them. */
  readonly plain?: string | undefined;
}

export interface ShelfStatus {
  readonly boards: readonly BoardStatus[];
  readonly addresses: readonly AddressStatus[];
  readonly problems: readonly Problem[];
}

const CONTROL_LABEL = 'node-role.kubernetes.io/control-plane';
const DAY_MS = 86_400_000;
/** The kubelet's conditions that state a problem, beside those of the board's health. */
const PRESSURES: Readonly<Record<string, string>> = {
  MemoryPressure: 'pods are ended to free memory: give them limits, or move some to another board',
  DiskPressure: 'its card is nearly full: delete what is not needed, images go by themselves',
  PIDPressure: 'it is nearly out of threads: look for a pod that makes more and more',
  NetworkUnavailable: 'its pods reach no other board: see journalctl -u bramble-agent there',
};

/** What a person wants to know of the shelf at a glance. */
export function shelfStatus(shelf: Shelf): ShelfStatus {
  const boards = shelf.nodes.map((node) => boardStatus(shelf, node));
  return {
    boards: boards.toSorted((a, b) => a.role.localeCompare(b.role) || a.name.localeCompare(b.name)),
    addresses: addresses(shelf),
    problems: [
      ...shelf.nodes.flatMap((node) => nodeProblems(node, shelf.nowMs)),
      ...storeProblems(boards),
      ...versionProblems(boards),
      ...kubeconfigProblems(shelf),
      ...copyProblems(shelf),
      ...mirrorProblems(shelf),
      ...certificateProblems(shelf),
      ...systemProblems(shelf),
      ...podProblems(shelf.pods),
    ],
  };
}

function boardStatus({ metrics, pods }: Shelf, node: Node): BoardStatus {
  const name = node.metadata?.name ?? '';
  const own = metrics.get(name);
  const isControl = node.metadata?.labels?.[CONTROL_LABEL] !== undefined;
  return {
    name,
    role: isControl ? 'control' : 'worker',
    address: node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
    isReady: conditionOf(node, 'Ready')?.status === 'True',
    version: node.status?.nodeInfo?.kubeletVersion ?? '',
    pods: pods.filter(({ spec, status }) => spec?.nodeName === name && status?.phase === 'Running').length,
    temperatureCelsius: valueOf(own, 'node_thermal_zone_temp'),
    writtenBytesPerDay: valueOf(own, 'bramble_disk_written_bytes_per_day'),
    store: isControl ? storeRole(own) : null,
  };
}

function storeRole(metrics: Metrics | undefined): BoardStatus['store'] {
  const hasLeader = valueOf(metrics, 'etcd_server_has_leader');
  if (hasLeader === null) return null;
  if (hasLeader === 0) return 'without leader';
  if (valueOf(metrics, 'etcd_server_is_learner') === 1) return 'learner';
  return valueOf(metrics, 'etcd_server_is_leader') === 1 ? 'leader' : 'follower';
}

function addresses({ leases, services, events }: Shelf): readonly AddressStatus[] {
  const apiLease = leases.find(({ metadata }) => metadata?.name === 'bramble-api-address');
  const holder = apiLease?.spec?.holderIdentity?.split('_')[0];
  const api = holder === undefined ? [] : [{ address: 'floating', use: 'Kubernetes API', board: holder }];
  return [
    ...api,
    ...services.flatMap(({ metadata, status }) =>
      (status?.loadBalancer?.ingress ?? []).map(({ ip = '' }) => {
        const said = events.filter(
          ({ reason, involvedObject, message = '' }) =>
            reason === 'AddressAnnounced' && involvedObject.uid === metadata?.uid && message.endsWith(` ${ip}`),
        );
        const latest = said.toSorted((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? '')).at(-1);
        return { address: ip, use: `${metadata?.namespace}/${metadata?.name}`, board: latest?.source?.host ?? null };
      }),
    ),
  ];
}

function nodeProblems(node: Node, nowMs: number): readonly Problem[] {
  const name = node.metadata?.name ?? '';
  const ready = conditionOf(node, 'Ready');
  const about = `board ${name}`;
  // What a board said before it fell silent is no news.
  if (ready?.status !== 'True') return [readyProblem(about, name, ready, nowMs)];
  const wrong = (node.status?.conditions ?? []).filter(({ type, status }) => type !== 'Ready' && status === 'True');
  const problems = wrong.map(({ type, message = type }) => ({ about, ...adviceOf(PRESSURES[type] ?? message) }));
  if (node.spec?.unschedulable !== true) return problems;
  return [...problems, { about, text: 'it takes no new pods', next: `kubectl uncordon ${name}` }];
}

function readyProblem(about: string, name: string, ready: NodeCondition | undefined, nowMs: number): Problem {
  if (ready?.status === 'False')
    return { about, text: `it is not ready: ${ready.message}`, next: `on it: journalctl -u bramble-agent` };
  const since = ready?.lastTransitionTime;
  const text =
    since === undefined ? 'it has not said anything yet' : `it is silent for ${ago(Date.parse(since), nowMs)}`;
  return { about, text, next: `see that ${name} has power and network; gone for good: bramble board remove ${name}` };
}

function storeProblems(boards: readonly BoardStatus[]): readonly Problem[] {
  const control = boards.filter(({ role }) => role === 'control');
  const voting = control.filter(({ store }) => store === 'leader' || store === 'follower').length;
  const spare = voting - (Math.floor(control.length / 2) + 1);
  if (control.length < 3 || voting === control.length) return [];
  const text = `${voting} of ${control.length} members answer`;
  return [
    spare > 0
      ? { about: 'store', text, next: 'bring the others back: it can lose one more' }
      : { about: 'store', text, next: 'bring the others back now: when one more goes, nothing can be changed' },
  ];
}

function versionProblems(boards: readonly BoardStatus[]): readonly Problem[] {
  const versions = new Set(boards.filter(({ isReady }) => isReady).map(({ version }) => version));
  if (versions.size < 2) return [];
  const text = `they run different versions: ${[...versions].toSorted().join(', ')}`;
  return [{ about: 'boards', text, next: 'run the playbook again' }];
}

function kubeconfigProblems({ kubeconfigEndsMs, nowMs }: Shelf): readonly Problem[] {
  if (kubeconfigEndsMs === undefined || kubeconfigEndsMs - nowMs > 30 * DAY_MS) return [];
  const days = Math.max(0, Math.floor((kubeconfigEndsMs - nowMs) / DAY_MS));
  return [
    {
      about: 'kubeconfig',
      text: `it ends in ${days} days`,
      next: 'bramble reconnect, or on a control board: bramble kubeconfig',
    },
  ];
}
