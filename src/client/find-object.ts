import type { KubeObject } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient, ObjectKey, Resource } from './api-client.ts';

/** The object, or undefined when there is none. */
export async function findObject<T extends KubeObject>(
  client: ApiClient,
  resource: Resource<T>,
  { namespace, name }: ObjectKey,
): Promise<T | undefined> {
  return client.get(resource, namespace, name).catch((error: unknown) => {
    if (isReason(error, 'NotFound')) return undefined;
    throw error;
  });
}
