import type { EndpointSlice } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from './api-client.ts';
import { endpointSlices } from './resources.ts';

/** Whether the server has the slice as it should be. */
function isPublished(wanted: EndpointSlice, found: EndpointSlice | undefined): boolean {
  if (found === undefined) return false;
  const essence = ({ metadata, endpoints, ports }: EndpointSlice): string =>
    JSON.stringify([
      metadata?.labels?.['kubernetes.io/service-name'],
      metadata?.ownerReferences?.map(({ uid }) => uid),
      endpoints?.map(({ addresses, conditions, nodeName, zone }) => [addresses, conditions?.ready, nodeName, zone]),
      ports?.map(({ name, port, protocol }) => [name, port, protocol]),
    ]);
  return essence(wanted) === essence(found);
}

/** Creates the slice, or makes it as it should be. @throws StatusError of the API server */
export async function publishSlice(
  client: ApiClient,
  wanted: EndpointSlice,
  found: EndpointSlice | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (isPublished(wanted, found)) return;
  try {
    const resourceVersion = found?.metadata?.resourceVersion;
    if (resourceVersion === undefined) await client.create(endpointSlices, wanted, { signal });
    else
      await client.update(endpointSlices, { ...wanted, metadata: { ...wanted.metadata, resourceVersion } }, { signal });
  } catch (error) {
    // Our cache was behind: the next look has what is there.
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error;
  }
}
