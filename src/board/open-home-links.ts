import { join } from 'node:path';
import type { Node } from '../api/objects.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import type { Lister } from '../client/informer.ts';
import { CriRuntime } from '../host/cri/cri-runtime.ts';
import { HomeLinks } from '../network/home-link/home-links.ts';
import { systemClock as clock } from '../process/clock.ts';
import type { Runnable } from '../process/run-together.ts';
import type { GrpcChannel } from '../wire/grpc/grpc-channel.ts';
import type { Board } from './board.ts';

/** The kubelet's hook for pods on the home's link, and the parts that must run for it. */
export function openHomeLinks(
  { config, files, address, interfaceName, log: boardLog }: Board,
  { client, nodes, channel }: { client: ApiClient; nodes: Lister<Node>; channel: GrpcChannel },
): { podLinks: HomeLinks; parts: readonly Runnable[] } {
  const log = boardLog.part('home-link');
  const { clusterCidr, serviceCidr, ipv6Prefix, apiAddress } = config;
  const recorder = createEventRecorder({ component: 'bramble-network', host: config.name, client, clock, log });
  const podLinks = new HomeLinks({
    namespaces: config.homeLinkNamespaces,
    runtime: new CriRuntime(channel),
    uplink: interfaceName,
    nodeAddress: address,
    clusterRanges: [clusterCidr, serviceCidr, ipv6Prefix, apiAddress && `${apiAddress}/32`].filter(
      (one) => one !== undefined,
    ),
    folder: join(files.data, 'home-link'),
    client,
    nodes,
    recorder,
    clock,
    log,
  });
  return { podLinks, parts: [recorder, podLinks] };
}
