import type { Endpoint, EndpointSlice, Node } from '../api/objects.ts';
import { AdjustedInformer } from '../client/adjusted-informer.ts';
import type { Informer } from '../client/informer.ts';
import type { PeerWatch } from './peer-watch.ts';
import { internalAddress } from './pod-routes.ts';

interface LiveEndpointsOptions {
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  readonly peers: PeerWatch;
}

/**
 * An endpoint on a silent board counts as one that is leaving: it gets new connections only when its Service has no other, and
 * keeps those that it has. So a false alarm costs nothing, and is undone with the board's next answer.
 */
const LEAVING = { ready: false, serving: true, terminating: true } as const;

/** The EndpointSlices with the endpoints of silent boards out of traffic, seconds before the API says so, and without it. */
export function liveEndpoints(options: LiveEndpointsOptions): Informer<EndpointSlice> {
  const { endpointSlices, nodes, nodeName, peers } = options;
  const isOut = (endpoint: Endpoint): boolean => isReady(endpoint) && peers.isSilent(endpoint.nodeName ?? '');
  const live = new AdjustedInformer(endpointSlices, (slice) => {
    if (!slice.endpoints?.some(isOut)) return slice;
    return { ...slice, endpoints: slice.endpoints.map((one) => (isOut(one) ? { ...one, conditions: LEAVING } : one)) };
  });
  peers.onChange(() => live.readjust());

  /** Ready endpoints of pods, counted by board. Only boards that have some are looked at. */
  const counts = new Map<string, number>();
  const follow = (): void => {
    const boards = [...counts.keys()].flatMap((name): [string, string][] => {
      const node = nodes.lister.get('', name);
      const address = node === undefined || name === nodeName ? undefined : internalAddress(node);
      return address === undefined ? [] : [[name, address]];
    });
    peers.follow(new Map(boards), 'endpoints');
  };
  const count = (slice: EndpointSlice | undefined, step: 1 | -1): void => {
    for (const endpoint of slice?.endpoints ?? []) {
      const board = endpoint.nodeName;
      if (board === undefined || endpoint.targetRef?.kind !== 'Pod' || !isReady(endpoint)) continue;
      const sum = (counts.get(board) ?? 0) + step;
      if (sum > 0) counts.set(board, sum);
      else counts.delete(board);
    }
  };
  endpointSlices.onChange((before, now) => {
    count(now, 1);
    count(before, -1);
    follow();
  });
  nodes.onChange(follow);
  return live;
}

function isReady({ conditions }: Endpoint): boolean {
  return conditions?.ready !== false;
}
