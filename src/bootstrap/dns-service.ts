import type { Service, ServiceSpec } from '../api/objects.ts';
import { ignoring } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { endpoints, endpointSlices, services } from '../client/resources.ts';

const KEY = { namespace: 'kube-system', name: 'kube-dns' } as const;
const LABELS = { 'k8s-app': 'kube-dns', 'kubernetes.io/cluster-service': 'true', 'kubernetes.io/name': 'CoreDNS' };
/** The value of the setting `dnsServer` that the Service was last made for; absent for `bramble`. */
const MADE_FOR = 'bramble/dns-server';

/** Creates the Service kube-dns. One that is there changes only when the setting has: an administrator's edits stay. */
export async function publishDnsService(
  client: ApiClient,
  clusterIP: string,
  server: 'bramble' | 'external',
  signal: AbortSignal,
): Promise<void> {
  const isOwn = server === 'bramble';
  const targetPort = isOwn ? 10_053 : 53;
  // Ours has no selector: each board's agent puts its own endpoint in, and every question stays on its board.
  const spec: ServiceSpec = {
    ...(isOwn ? {} : { selector: { 'k8s-app': 'kube-dns' } }),
    internalTrafficPolicy: isOwn ? 'Local' : 'Cluster',
    ports: [
      { name: 'dns', port: 53, protocol: 'UDP', targetPort },
      { name: 'dns-tcp', port: 53, protocol: 'TCP', targetPort },
    ],
  };
  const metadata = { ...KEY, labels: LABELS, ...(isOwn ? {} : { annotations: { [MADE_FOR]: server } }) };
  const fresh: Service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP, ...spec } };
  const created = await client.create(services, fresh, { signal }).catch(ignoring('AlreadyExists'));
  const found = created ?? (await client.get(services, KEY.namespace, KEY.name, { signal }));
  if ((found.metadata?.annotations?.[MADE_FOR] ?? 'bramble') === server) return;
  const body = { metadata: { annotations: { [MADE_FOR]: isOwn ? null : server } }, spec: { selector: null, ...spec } };
  await client.patch(services, KEY, { type: 'merge', body }, { signal });
  if (!isOwn) return;
  // Controllers leave the endpoints of a Service that has lost its selector where they are, and would mirror them.
  await client.delete(endpoints, KEY, { signal }).catch(ignoring('NotFound'));
  const labelSelector = `kubernetes.io/service-name=${KEY.name},endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io`;
  const { items } = await client.list(endpointSlices, { namespace: KEY.namespace, labelSelector, signal });
  for (const { metadata: { name = '' } = {} } of items)
    await client.delete(endpointSlices, { ...KEY, name }, { signal }).catch(ignoring('NotFound'));
}
