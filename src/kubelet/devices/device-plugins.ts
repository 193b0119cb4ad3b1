import { mkdir, readdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Container, Pod } from '../../api/objects.ts';
import { parseUnits } from '../../api/quantity.ts';
import { StatusError } from '../../api/status.ts';
import type { Clock } from '../../process/clock.ts';
import { connectDevicePlugin, serveRegistrations } from '../../host/device-plugin.ts';
import type { Device, DeviceGrant, DevicePlugin, PluginRegistration } from '../../host/device-plugin.ts';
import type { Log } from '../../process/log.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { isSidecar, podUid } from '../pod-identity.ts';
import { DeviceGrants } from './device-grants.ts';
import type { HeldDevices } from './device-grants.ts';

/** What DevicePlugins works with. */
export interface DevicePluginsOptions {
  /** `/var/lib/kubelet` */
  readonly rootDir: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly pods: () => readonly Pod[];
  /** The Node has other devices now. */
  readonly onChange: () => void;
}

/** How many devices there are of a resource, and how many of them work. */
export interface DeviceCount {
  readonly all: number;
  readonly healthy: number;
}

interface Registered {
  readonly plugin: DevicePlugin;
  readonly preStartRequired: boolean;
  readonly hasPreferences: boolean;
  devices: readonly Device[];
  /** When the plugin went away; its devices are not counted any more after a while. */
  goneMs: number | undefined;
}

const VERSION = 'v1beta1';
const SOCKET = 'kubelet.sock';
const STATE = 'grants.json';
/** A plugin that is updated is back by then (upstream endpointStopGracePeriod). */
const GONE_MS = 300_000;

/** Devices that plugins bring to the board, such as a Zigbee stick: tells of them, and gives them to containers. */
export class DevicePlugins {
  readonly #options: DevicePluginsOptions;
  readonly #folder: string;
  readonly #grants: DeviceGrants;
  readonly #plugins = new Map<string, Registered>();
  /** One allocation at a time: two containers must not choose the same device. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: DevicePluginsOptions) {
    this.#options = options;
    this.#folder = join(options.rootDir, 'device-plugins');
    this.#grants = new DeviceGrants(join(this.#folder, STATE));
  }

  /** By the resource's name; none of one whose plugin has not come back. */
  counts(): ReadonlyMap<string, DeviceCount> {
    const nowMs = this.#options.clock.monotonicMs();
    const counts = new Map<string, DeviceCount>();
    for (const resource of this.#grants.resources) {
      const { devices = [], goneMs } = this.#plugins.get(resource) ?? {};
      const all = goneMs !== undefined && nowMs - goneMs > GONE_MS ? 0 : devices.length;
      counts.set(resource, { all, healthy: goneMs === undefined ? healthyOf(devices).length : 0 });
    }
    return counts;
  }

  /** Takes plugins in until aborted. Those of before see a new socket, and come again. */
  async run(signal: AbortSignal): Promise<void> {
    const { log } = this.#options;
    try {
      await mkdir(this.#folder, { recursive: true, mode: 0o750 });
      for (const name of await readdir(this.#folder))
        if (name !== STATE) await rm(join(this.#folder, name), { recursive: true, force: true });
      await this.#grants.load();
      const server = await serveRegistrations(join(this.#folder, SOCKET), (request) => this.#register(request, signal));
      await untilAborted(signal);
      await server.close();
    } catch (error) {
      log.error('no device plugins can be taken in', { folder: this.#folder, error });
      await untilAborted(signal);
    }
  }

  /** What the container gets with the devices that it asks for. @throws StatusError while too few can be given */
  async give(pod: Pod, container: Container, signal: AbortSignal): Promise<readonly DeviceGrant[]> {
    const wanted = Object.entries(container.resources?.limits ?? {}).filter(([name]) =>
      this.#grants.resources.has(name),
    );
    const grants: DeviceGrant[] = [];
    for (const [resource, quantity] of wanted) {
      const work = this.#turn.then(async () =>
        this.#giveResource(pod, container, { resource, count: parseUnits(quantity) }, signal),
      );
      this.#turn = work.catch(() => undefined);
      grants.push(await work);
    }
    return grants;
  }

  #register({ version, endpoint, resourceName, options }: PluginRegistration, signal: AbortSignal): void {
    if (version !== VERSION)
      throw new Error(
        `requested API version "${version}" is not supported by kubelet. Supported version is ["${VERSION}"]`,
      );
    if (!/^[^/]+\/[^/]+$/.test(resourceName) || /(^|\.)kubernetes\.io\//.test(resourceName))
      throw new Error(`the ResourceName "${resourceName}" is invalid`);
    this.#plugins.get(resourceName)?.plugin.close();
    const registered: Registered = {
      plugin: connectDevicePlugin(join(this.#folder, basename(endpoint))),
      preStartRequired: options?.preStartRequired === true,
      hasPreferences: options?.getPreferredAllocationAvailable === true,
      devices: [],
      goneMs: undefined,
    };
    this.#plugins.set(resourceName, registered);
    this.#options.log.info('a device plugin has come', { resource: resourceName });
    void this.#follow(resourceName, registered, signal);
  }

  async #follow(resource: string, registered: Registered, signal: AbortSignal): Promise<void> {
    const { log, clock, onChange } = this.#options;
    const onDevices = (devices: readonly Device[]): void => {
      registered.devices = devices;
      onChange();
    };
    try {
      await this.#grants.know(resource);
      await registered.plugin.follow(onDevices, signal);
    } catch (error) {
      if (!signal.aborted) log.debug('a device plugin cannot be heard any more', { resource, error });
    }
    registered.goneMs = clock.monotonicMs();
    registered.plugin.close();
    onChange();
  }

  async #giveResource(
    pod: Pod,
    container: Container,
    { resource, count }: { readonly resource: string; readonly count: number },
    signal: AbortSignal,
  ): Promise<DeviceGrant> {
    const uid = podUid(pod);
    const registered = this.#plugins.get(resource);
    if (registered === undefined || registered.goneMs !== undefined)
      throw new StatusError('ServiceUnavailable', `cannot allocate unregistered device ${resource}`);
    const healthy = healthyOf(registered.devices);
    let held = this.#grants.of(uid, container.name, resource);
    if (held?.ids.every((id) => healthy.includes(id)) === false)
      throw new StatusError(
        'ServiceUnavailable',
        `previously allocated devices are no longer healthy; cannot allocate unhealthy devices ${resource}`,
      );
    if (held === undefined) {
      const ids = await this.#choose(pod, registered, { resource, count }, signal);
      const grant = await registered.plugin.allocate(ids, signal);
      held = { podUid: uid, container: container.name, resource, ids, grant };
      await this.#grants.add(held, (one) => !this.#options.pods().some((other) => podUid(other) === one));
    }
    if (registered.preStartRequired) await registered.plugin.preStart(held.ids, signal);
    return held.grant;
  }

  async #choose(
    pod: Pod,
    { plugin, devices, hasPreferences }: Registered,
    { resource, count }: { readonly resource: string; readonly count: number },
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const running = new Set(this.#options.pods().map(podUid));
    // Init containers are over when the next one starts, and hand theirs on.
    const passing = new Set((pod.spec?.initContainers ?? []).filter((one) => !isSidecar(one)).map(({ name }) => name));
    const isFree = (holder: HeldDevices): boolean =>
      !running.has(holder.podUid) || (holder.podUid === podUid(pod) && passing.has(holder.container));
    const taken = this.#grants.taken(resource, isFree);
    const free = healthyOf(devices).filter((id) => !taken.has(id));
    if (free.length < count)
      throw new StatusError(
        'ServiceUnavailable',
        `requested number of devices unavailable for ${resource}. Requested: ${count}, Available: ${free.length}`,
      );
    const preferred = hasPreferences && free.length > count ? await plugin.prefer(free, count, signal) : [];
    return [...new Set([...preferred.filter((id) => free.includes(id)), ...free])].slice(0, count);
  }
}

function healthyOf(devices: readonly Device[]): readonly string[] {
  return devices.filter(({ health }) => health === 'Healthy').map(({ id }) => id);
}
