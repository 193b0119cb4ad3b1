import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../api/objects.ts';
import { claimNamesOf } from '../api/persistent-volume.ts';
import type { ApiClient } from './api-client.ts';
import type { Lister } from './informer.ts';
import { persistentVolumeClaims, persistentVolumes } from './resources.ts';

/** The volumes of the pod's claims, as far as they are bound. @throws StatusError when a claim or volume cannot be read */
export async function claimedVolumes(client: ApiClient, pod: Pod, signal: AbortSignal): Promise<PersistentVolume[]> {
  const found: PersistentVolume[] = [];
  for (const name of claimNamesOf(pod).values()) {
    const claim = await client.get(persistentVolumeClaims, pod.metadata?.namespace ?? '', name, { signal });
    const volumeName = claim.spec?.volumeName ?? '';
    if (volumeName !== '') found.push(await client.get(persistentVolumes, '', volumeName, { signal }));
  }
  return found;
}

/** As claimedVolumes(), from caches. */
export function cachedVolumes(
  claims: Lister<PersistentVolumeClaim>,
  volumes: Lister<PersistentVolume>,
  pod: Pod,
): PersistentVolume[] {
  return [...claimNamesOf(pod).values()].flatMap(
    (name) => volumes.get('', claims.get(pod.metadata?.namespace ?? '', name)?.spec?.volumeName ?? '') ?? [],
  );
}
