import type { CSIDriver, KubeObject, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isReason } from '../../api/status.ts';
import type { AdmissionAttributes } from './admission.ts';

/** Whether a volume of the pod needs a token for this audience: a projected one, or one whose CSI driver asks for it. */
export async function needsTokenFor(
  { registry, namespace }: AdmissionAttributes,
  pod: Pod,
  audience: string,
): Promise<boolean> {
  const volumes = pod.spec?.volumes ?? [];
  const sources = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  if (sources.some(({ serviceAccountToken: token }) => token !== undefined && (token.audience ?? '') === audience))
    return true;

  async function find<T extends KubeObject>(resource: string, name = '', within = ''): Promise<T | undefined> {
    if (name === '') return undefined;
    return registry.get<T>(resource, within, name).catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    });
  }
  const drivers = new Set(volumes.map(({ csi }) => csi?.driver));
  for (const name of claimNamesOf(pod).values()) {
    const claim = await find<PersistentVolumeClaim>('persistentvolumeclaims', name, namespace);
    const volume = await find<PersistentVolume>('persistentvolumes', claim?.spec?.volumeName);
    drivers.add(volume?.spec?.csi?.driver);
  }
  for (const name of drivers) {
    const driver = await find<CSIDriver>('csidrivers.storage.k8s.io', name);
    if (driver?.spec.tokenRequests?.some((request) => request.audience === audience) === true) return true;
  }
  return false;
}
