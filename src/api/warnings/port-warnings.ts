import type { ContainerPort } from '../objects.ts';
import type { Placed } from './pod-warnings.ts';
import { withEarlier } from './pairs.ts';

type PlacedPort = readonly [port: ContainerPort, path: string];

/** Ports of one pod that are defined twice, in number or in name: all its containers share one address. */
export function portWarnings(containers: readonly Placed[]): string[] {
  const ports = containers.flatMap(([{ ports = [] }, at]) =>
    ports.map((port, i): PlacedPort => [port, `${at}.ports[${i}]`]),
  );
  return withEarlier(ports, (port, before) => [
    ...hostIpWarning(port),
    ...before.flatMap((other) => overlapWarning(port, other)),
    ...nameWarning(port, before),
  ]);
}

function hostIpWarning([port, at]: PlacedPort): string[] {
  const { name = '', hostPort = 0, containerPort, protocol = 'TCP', hostIP = '' } = port;
  if (hostIP === '' || hostPort !== 0) return [];
  const said = `{Name:${name} HostPort:${hostPort} ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
  return [`${at}: hostIP set without hostPort: ${said}`];
}

function overlapWarning([port, at]: PlacedPort, [other, otherAt]: PlacedPort): string[] {
  const isSame = port.containerPort === other.containerPort && (port.protocol ?? 'TCP') === (other.protocol ?? 'TCP');
  if (!isSame) return [];
  const [ip = '', otherIp = ''] = [port.hostIP, other.hostIP];
  const [hostPort = 0, otherHostPort = 0] = [port.hostPort, other.hostPort];
  if (ip === otherIp && hostPort === otherHostPort) return [`${at}: duplicate port definition with ${otherAt}`];
  if (hostPort === 0 || otherHostPort === 0) return [`${at}: overlapping port definition with ${otherAt}`];
  const isAmbiguous = hostPort === otherHostPort && (ip === '') !== (otherIp === '');
  return isAmbiguous ? [`${at}: dangerously ambiguous port definition with ${otherAt}`] : [];
}

function nameWarning([{ name }, at]: PlacedPort, before: readonly PlacedPort[]): string[] {
  const first = name ? before.find(([other]) => other.name === name)?.[1] : undefined;
  if (first === undefined) return [];
  return [
    `${at}: duplicate port name "${name}" with ${first}, services and probes that select ports by name will use ${first}`,
  ];
}
