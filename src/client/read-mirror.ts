import { recordOf } from '../api/mirror-record.ts';
import type { SeenRecord } from '../api/mirror-rules.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { rfc3339 } from '../api/time.ts';
import type { ApiClient, ListOptions } from './api-client.ts';
import { persistentVolumes } from './resources.ts';

/** A mirrored volume's record, with the volume that carries it. */
export interface SeenVolume extends SeenRecord {
  readonly volume: PersistentVolume;
}

/** The record as it is now, never from a cache; undefined when there is none. @throws StatusError */
export async function readMirror(
  client: ApiClient,
  name: string,
  nowMs: number,
  options: Pick<ListOptions, 'labelSelector' | 'signal'> = {},
): Promise<SeenVolume | undefined> {
  // A list, because it tells the store's revision.
  const { items, metadata } = await client.list(persistentVolumes, {
    ...options,
    fieldSelector: `metadata.name=${name}`,
  });
  const [volume] = items;
  const record = volume === undefined ? undefined : recordOf(volume);
  if (volume === undefined || record === undefined) return undefined;
  return { volume, record, revision: Number(metadata.resourceVersion), now: rfc3339(nowMs) };
}
