import { holds, isIpv4 } from '../api/address.ts';
import type { Endpoint, EndpointSlice, Node, Pod } from '../api/objects.ts';
import { isPodActive, isPodReady } from '../api/pod-facts.ts';

/** A board's own word on its pods, and how it corrects the API's last one. Pure. */

interface PodState {
  /** Empty while the pod has none. */
  readonly address: string;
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
    { address: pod.status?.podIP ?? '', isReady: isPodActive(pod) && isPodReady(pod) },
  ]);
  return { hasApi, pods: states.length === 0 ? null : Object.fromEntries(states) };
}

/** The report in a board's answer. A board is believed only about its own addresses: any other counts as none. */
export function readReport(answer: unknown, { spec, status }: Node): PodReport {
  const { hasApi, pods } = (answer ?? {}) as Partial<Record<keyof PodReport, unknown>>;
  const isOwn = (address: unknown): address is string =>
    typeof address === 'string' &&
    isIpv4(address) &&
    (holds(spec?.podCIDR ?? '', address) || (status?.addresses ?? []).some((one) => one.address === address));
  const states = Object.entries(pods ?? {}).map(([uid, state]): [string, PodState] => {
    const { address, isReady } = (state ?? {}) as Partial<Record<keyof PodState, unknown>>;
    return [uid, isOwn(address) ? { address, isReady: isReady === true } : { address: '', isReady: false }];
  });
  return { hasApi: hasApi === true, pods: states.length === 0 ? null : Object.fromEntries(states) };
}

/**
 * The slice with its pods' addresses and readiness as their boards say them; the slice itself when they agree.
 *
 * @param publishesNotReady the Service's `publishNotReadyAddresses`
 */
export function correctSlice(slice: EndpointSlice, reportOf: ReportOf, publishesNotReady: boolean): EndpointSlice {
  if (slice.addressType !== 'IPv4') return slice;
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
  const ready = state.isReady || (publishesNotReady && state.address !== '');
  const address = state.address || (addresses[0] ?? '');
  if (ready === wasReady && address === addresses[0]) return endpoint;
  return { ...endpoint, addresses: [address], conditions: { ready, serving: state.isReady, terminating: false } };
}

/** The pod with the address that its board says it has, for NetworkPolicies. */
export function correctPod(pod: Pod, reportOf: ReportOf): Pod {
  const address = reportOf(pod.spec?.nodeName ?? '')?.pods?.[pod.metadata?.uid ?? '']?.address;
  if (!address || address === pod.status?.podIP) return pod;
  return { ...pod, status: { ...pod.status, podIP: address, podIPs: [{ ip: address }] } };
}
