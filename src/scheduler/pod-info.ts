import type { Container, Pod, PodAffinityTerm } from '../api/objects.ts';
import { matchesLabels, selectorOf, type Selector } from '../api/selector.ts';
import { podRequests, type Resources } from '../api/pod-requests.ts';

/** A port that a pod takes on its node. */
export interface HostPort {
  readonly address: string;
  readonly protocol: string;
  readonly port: number;
}

/** A pod affinity term, read once. */
export interface AffinityTerm {
  readonly namespaces: ReadonlySet<string>;
  readonly namespaceSelector: Selector | null;
  readonly selector: Selector | null;
  readonly topologyKey: string;
  /** Weight of a preferred term; 0 for required ones. */
  readonly weight: number;
}

/** A pod with what scheduling asks of it over and over. */
export interface PodInfo {
  readonly pod: Pod;
  /** `namespace/name` */
  readonly key: string;
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly priority: number;
  readonly requests: Resources;
  /** Requests with usual amounts for containers that name none. */
  readonly nonZeroRequests: Resources;
  readonly hostPorts: readonly HostPort[];
  readonly affinity: readonly AffinityTerm[];
  readonly antiAffinity: readonly AffinityTerm[];
  readonly preferredAffinity: readonly AffinityTerm[];
  readonly preferredAntiAffinity: readonly AffinityTerm[];
}

type Terms = Pick<PodInfo, 'affinity' | 'antiAffinity' | 'preferredAffinity' | 'preferredAntiAffinity'>;

/**
 * Reads a pod once, so that no plugin parses anything.
 * @param like read before: what the two pods share (../client/share-parts.ts) is neither read nor held again
 */
export function readPod(pod: Pod, like?: PodInfo): PodInfo {
  const { namespace = '', name = '', uid = '', labels = {} } = pod.metadata ?? {};
  const needs = like !== undefined && hasSameNeeds(pod, like.pod) ? like : readNeeds(pod);
  const hasSameTerms = like?.namespace === namespace && like.pod.spec?.affinity === pod.spec?.affinity;
  const terms = hasSameTerms ? like : readTerms(pod, namespace);
  return {
    pod,
    key: `${namespace}/${name}`,
    uid,
    namespace,
    name,
    labels,
    priority: pod.spec?.priority ?? 0,
    requests: needs.requests,
    nonZeroRequests: needs.nonZeroRequests,
    hostPorts: needs.hostPorts,
    affinity: terms.affinity,
    antiAffinity: terms.antiAffinity,
    preferredAffinity: terms.preferredAffinity,
    preferredAntiAffinity: terms.preferredAntiAffinity,
  };
}

/** Whether all that readNeeds() looks at is the very same. */
function hasSameNeeds(a: Pod, b: Pod): boolean {
  return (
    a.spec?.containers === b.spec?.containers &&
    a.spec?.initContainers === b.spec?.initContainers &&
    a.spec?.resources === b.spec?.resources &&
    a.spec?.overhead === b.spec?.overhead &&
    a.status?.containerStatuses === b.status?.containerStatuses &&
    a.status?.initContainerStatuses === b.status?.initContainerStatuses
  );
}

function readNeeds(pod: Pod): Pick<PodInfo, 'requests' | 'nonZeroRequests' | 'hostPorts'> {
  const requests = podRequests(pod);
  return {
    requests,
    nonZeroRequests: asksForAll(pod) ? requests : podRequests(pod, true),
    hostPorts: hostPortsOf(pod),
  };
}

function readTerms(pod: Pod, namespace: string): Terms {
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {};
  const required = (terms: readonly PodAffinityTerm[] | undefined): AffinityTerm[] =>
    (terms ?? []).map((term) => readTerm(term, namespace, 0));
  const preferred = (
    terms: readonly { podAffinityTerm: PodAffinityTerm; weight: number }[] | undefined,
  ): AffinityTerm[] => (terms ?? []).map((term) => readTerm(term.podAffinityTerm, namespace, term.weight));
  return {
    affinity: required(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    antiAffinity: required(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    preferredAffinity: preferred(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
    preferredAntiAffinity: preferred(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
  };
}

/** Whether the pod wants to be near to or away from others, or would like to. */
export function hasAffinity({ affinity, antiAffinity, preferredAffinity, preferredAntiAffinity }: Terms): boolean {
  return affinity.length + antiAffinity.length + preferredAffinity.length + preferredAntiAffinity.length > 0;
}

/** The API server has merged matchLabelKeys into the selector already (KEP-3633). */
function readTerm(term: PodAffinityTerm, ownNamespace: string, weight: number): AffinityTerm {
  const { namespaces = [], namespaceSelector, labelSelector, topologyKey } = term;
  const isOwnOnly = namespaces.length === 0 && namespaceSelector === undefined;
  return {
    namespaces: new Set(isOwnOnly ? [ownNamespace] : namespaces),
    namespaceSelector: selectorOf(namespaceSelector),
    selector: selectorOf(labelSelector),
    topologyKey,
    weight,
  };
}

/** Whether no container needs a usual amount in the place of a request. */
function asksForAll({ spec }: Pod): boolean {
  const asks = ({ resources }: Container): boolean =>
    resources?.requests?.['cpu'] !== undefined && resources.requests['memory'] !== undefined;
  return (spec?.containers ?? []).every(asks) && (spec?.initContainers ?? []).every(asks);
}

/** Whether a term means this pod. @param namespaceLabels of any namespace; undefined when it is not known */
export function termMatches(
  term: AffinityTerm,
  { namespace, labels }: Pick<PodInfo, 'namespace' | 'labels'>,
  namespaceLabels: (namespace: string) => Readonly<Record<string, string>> | undefined,
): boolean {
  if (term.selector === null || !matchesLabels(term.selector, labels)) return false;
  if (term.namespaces.has(namespace)) return true;
  return term.namespaceSelector !== null && matchesLabels(term.namespaceSelector, namespaceLabels(namespace) ?? {});
}

function hostPortsOf(pod: Pod): HostPort[] {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const lasting = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')];
  return lasting.flatMap(({ ports = [] }) =>
    ports
      .filter(({ hostPort = 0 }) => hostPort > 0)
      .map(({ hostPort = 0, hostIP = '', protocol = 'TCP' }) => ({
        address: hostIP === '' ? '0.0.0.0' : hostIP,
        protocol,
        port: hostPort,
      })),
  );
}

/** Whether two pods cannot have these ports on one node: 0.0.0.0 takes the port on every address. */
export function portsConflict(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port || a.protocol !== b.protocol) return false;
  return a.address === b.address || a.address === '0.0.0.0' || b.address === '0.0.0.0';
}
