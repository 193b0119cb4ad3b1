import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Container, Pod, ResourceClaim } from '../../api/objects.ts';
import { deviceClaimsOf, isReservedFor, whyNotOwn } from '../../api/pod-devices.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resourceClaims } from '../../client/resources.ts';
import type { DeviceGrant } from '../../host/device-plugin.ts';
import type { WireClaim, WireDevice } from '../../host/dra/dra-messages.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { describePod, podNamespace, podUid } from '../pod-identity.ts';
import type { DeviceDrivers } from './device-drivers.ts';

/** A claim that a driver was asked to make ready. */
interface HeldClaim extends WireClaim {
  readonly driver: string;
}

/** Where claims are read, and where it is written down which are in use. */
export interface PodDevicesOptions {
  readonly client: ApiClient;
  readonly drivers: DeviceDrivers;
  /** `/var/lib/kubelet` */
  readonly rootDir: string;
}

/** What the pods on this board have by their ResourceClaims (upstream pkg/kubelet/cm/dra). */
export class PodDevices {
  readonly #options: PodDevicesOptions;
  /** By the pod's uid and its name for the claim. */
  readonly #ready = new Map<string, ReadonlyMap<string, readonly WireDevice[]>>();

  constructor(options: PodDevicesOptions) {
    this.#options = options;
  }

  /** Has the drivers make the pod's devices ready, if they are not. @throws Error when the pod cannot start yet */
  async prepare(pod: Pod, signal: AbortSignal): Promise<void> {
    const uid = podUid(pod);
    if (this.#ready.has(uid) || deviceClaimsOf(pod).length === 0) return;
    const claims = await this.#claimsOf(pod, signal);
    const held = [...claims.values()].flatMap(heldBy);
    // A driver that is not here has made nothing ready, and must not hold up the pod's end.
    for (const { driver } of held) this.#options.drivers.get(driver);
    // First the note: whatever happens from here on, the drivers are told when the pod is gone.
    await writeFileAtomic(join(this.#folder, `${uid}.json`), JSON.stringify(held));
    const devices = new Map<string, WireDevice[]>();
    for (const [driver, own] of Map.groupBy(held, (one) => one.driver))
      for (const [claim, more] of await this.#options.drivers.get(driver).prepare(own, signal))
        devices.set(claim, [...(devices.get(claim) ?? []), ...more]);
    const byName = [...claims].map(([name, { metadata }]) => [name, devices.get(metadata?.uid ?? '') ?? []] as const);
    this.#ready.set(uid, new Map(byName));
  }

  /** What the container gets: names that the runtime knows the devices by. */
  grant(pod: Pod, { resources }: Container): DeviceGrant {
    const ready = this.#ready.get(podUid(pod));
    const ids = (resources?.claims ?? []).flatMap(({ name, request }) => {
      const isMeant = ({ requestNames }: WireDevice): boolean =>
        request === undefined ||
        requestNames.length === 0 ||
        requestNames.some((one) => one === request || one.startsWith(`${request}/`));
      return (ready?.get(name) ?? []).filter(isMeant).flatMap(({ cdiDeviceIds }) => cdiDeviceIds);
    });
    return {
      envs: {},
      mounts: [],
      devices: [],
      annotations: {},
      cdiDevices: [...new Set(ids)].map((name) => ({ name })),
    };
  }

  /** Tells the drivers that the pod has ended; not for claims that other pods here use. @throws Error to be called again */
  async release(uid: string, signal: AbortSignal): Promise<void> {
    const held = await this.#heldBy(uid);
    if (held.length > 0) {
      const notes = (await readdir(this.#folder)).filter((file) => file.endsWith('.json'));
      const others = notes.map((file) => file.slice(0, -'.json'.length)).filter((other) => other !== uid);
      const inUse = new Set(
        (await Promise.all(others.map(async (other) => this.#heldBy(other)))).flat().map((one) => one.uid),
      );
      const free = held.filter((claim) => !inUse.has(claim.uid));
      for (const [driver, own] of Map.groupBy(free, (one) => one.driver))
        await this.#options.drivers.get(driver).unprepare(own, signal);
      await rm(join(this.#folder, `${uid}.json`), { force: true });
    }
    this.#ready.delete(uid);
  }

  get #folder(): string {
    return join(this.#options.rootDir, 'device-claims');
  }

  async #heldBy(uid: string): Promise<readonly HeldClaim[]> {
    const text = await readFileIfThere(join(this.#folder, `${uid}.json`));
    return text === undefined ? [] : (JSON.parse(text) as HeldClaim[]);
  }

  /** By the pod's names for them. */
  async #claimsOf(pod: Pod, signal: AbortSignal): Promise<ReadonlyMap<string, ResourceClaim>> {
    const claims = new Map<string, ResourceClaim>();
    for (const { podClaim, name, template } of deviceClaimsOf(pod)) {
      if (name === undefined) throw new Error(`pod ${describePod(pod)}: ResourceClaim not created yet`);
      const claim = await this.#options.client.get(resourceClaims, podNamespace(pod), name, { signal });
      const why = template === undefined ? undefined : whyNotOwn(pod, claim);
      if (why !== undefined) throw new Error(why);
      if (!isReservedFor(pod, claim))
        throw new Error(`pod ${describePod(pod)} is not allowed to use resource claim ${podNamespace(pod)}/${name}`);
      claims.set(podClaim, claim);
    }
    return claims;
  }
}

/** The drivers of a claim's devices. */
function heldBy({ metadata, status }: ResourceClaim): HeldClaim[] {
  const { namespace = '', name = '', uid = '' } = metadata ?? {};
  const drivers = new Set((status?.allocation?.devices?.results ?? []).map(({ driver }) => driver));
  return [...drivers].map((driver) => ({ driver, namespace, name, uid }));
}
