import type { EndpointSlice, Secret, Service } from '../../api/objects.ts';

/** The objects and names that routes refer to. */
export interface ClusterView {
  /** As `cluster.local`. */
  readonly domain: string;
  /** The address at which this board's engine listens. */
  readonly engineAddress: string;
  service(namespace: string, name: string): Service | undefined;
  slices(namespace: string, service: string): readonly EndpointSlice[];
  secret(namespace: string, name: string): Secret | undefined;
  /** The names that the Secret's certificate is for; undefined when it holds no certificate with its key. */
  certificateNames(namespace: string, name: string): readonly string[] | undefined;
  /** The Secret's certificate, chain and key as PEM; undefined when it holds none. */
  keyPair(namespace: string, name: string): string | undefined;
  /** The certificates in the object's `ca.crt` as PEM; undefined when there is none, or a broken one. */
  authorities(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): string | undefined;
  /** The IPv4 address of a name outside the cluster; undefined when it has none. */
  addressOf(name: string): string | undefined;
  /** Whether the address is that of a pod, a Service, a board or the API. */
  isInside(address: string): boolean;
}
