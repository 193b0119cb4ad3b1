import { familyOf, holds, type IpFamily, isIp } from '../api/address.ts';
import type { Endpoint, EndpointSlice, Node, Pod } from '../api/objects.ts';
import { isPodActive, isPodReady } from '../api/pod-facts.ts';

/** A board's own word on its pods, and how it corrects the API's last one. Pure. */

interface PodState {
  /** Empty while the pod has none. */
  readonly address: string;
  /** Absent for a pod without one, and from releases without IPv6. */
  readonly ipv6?: string;
  readonly isReady: boolean;
}

export interface PodReport {
  /** Whether the API serves that board. */
  readonly hasApi: boolean;
  /** By uid; null while its kubelet knows of no pod. */
  readonly pods: Readonly<Record<string, PodState>> | null;
}

/** The latest report of a board, by its name. */
export type ReportOf = (board: string) => PodReport | undefined;

export function makeReport(pods: readonly Pod[], hasApi: boolean): PodReport {
  const states = pods.map((pod): [string, PodState] => [
    pod.metadata?.uid ?? '',
    {
      address: pod.status?.podIP ?? '',
      ...withIpv6(pod.status?.podIPs?.[1]?.ip),
      isReady: isPodActive(pod) && isPodReady(pod),
    },
  ]);
  return { hasApi, pods: states.length === 0 ? null : Object.fromEntries(states) };
}

function withIpv6(ipv6: string | undefined): { ipv6?: string } {
  return ipv6 === undefined ? {} : { ipv6 };
}

/** The report in a board's answer. A board is believed only about its own addresses: any other counts as none. */
export function readReport(answer: unknown, { spec, status }: Node): PodReport {
  const { hasApi, pods } = (answer ?? {}) as Partial<Record<keyof PodReport, unknown>>;
  const isOwn = (address: unknown, family: IpFamily): address is string =>
    typeof address === 'string' &&
    familyOf(address) === family &&
    isIp(address) &&
    ([spec?.podCIDR ?? '', ...(spec?.podCIDRs ?? [])].some((cidr) => holds(cidr, address)) ||
      (status?.addresses ?? []).some((one) => one.address === address));
  const states = Object.entries(pods ?? {}).map(([uid, state]): [string, PodState] => {
    const { address, ipv6, isReady } = (state ?? {}) as Partial<Record<keyof PodState, unknown>>;
    if (!isOwn(address, 'IPv4')) return [uid, { address: '', isReady: false }];
    return [uid, { address, ...withIpv6(isOwn(ipv6, 'IPv6') ? ipv6 : undefined), isReady: isReady === true }];
  });
  return { hasApi: hasApi === true, pods: states.length === 0 ? null : Object.fromEntries(states) };
}

/**
 * The slice with its pods' addresses and readiness as their boards say them; the slice itself when they agree.
 *
 * @param publishesNotReady the Service's `publishNotReadyAddresses`
 */
export function correctSlice(slice: EndpointSlice, reportOf: ReportOf, publishesNotReady: boolean): EndpointSlice {
  if (slice.addressType === 'FQDN') return slice;
  const endpoints = (slice.endpoints ?? []).map((one) => correctEndpoint(one, reportOf, publishesNotReady));
  return endpoints.every((one, i) => one === slice.endpoints?.[i]) ? slice : { ...slice, endpoints };
}

function correctEndpoint(endpoint: Endpoint, reportOf: ReportOf, publishesNotReady: boolean): Endpoint {
  const { targetRef, nodeName = '', conditions, addresses } = endpoint;
  const report = reportOf(nodeName);
  if (targetRef?.kind !== 'Pod' || conditions?.terminating === true || !report?.pods) return endpoint;
  const state = report.pods[targetRef.uid ?? ''];
  const wasReady = conditions?.ready !== false;
  // A board that started from its disk does not know the pods of Jobs, which may still run: they are the last choice.
  if (state === undefined)
    return report.hasApi || !wasReady
      ? endpoint
      : { ...endpoint, conditions: { ready: false, serving: true, terminating: true } };
  const own = familyOf(addresses[0] ?? '') === 'IPv4' ? state.address : (state.ipv6 ?? '');
  const serving = state.isReady && own !== '';
  const ready = serving || (publishesNotReady && own !== '');
  const address = own || (addresses[0] ?? '');
  if (ready === wasReady && address === addresses[0]) return endpoint;
  return { ...endpoint, addresses: [address], conditions: { ready, serving, terminating: false } };
}

/** The pod with the address that its board says it has, for NetworkPolicies. */
export function correctPod(pod: Pod, reportOf: ReportOf): Pod {
  const { address, ipv6 } = reportOf(pod.spec?.nodeName ?? '')?.pods?.[pod.metadata?.uid ?? ''] ?? {};
  if (!address || (address === pod.status?.podIP && (ipv6 === undefined || ipv6 === pod.status.podIPs?.[1]?.ip)))
    return pod;
  return {
    ...pod,
    status: {
      ...pod.status,
      podIP: address,
      podIPs: [address, ...(ipv6 === undefined ? [] : [ipv6])].map((ip) => ({ ip })),
    },
  };
}
