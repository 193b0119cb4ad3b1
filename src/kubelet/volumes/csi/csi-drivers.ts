import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { CSIDriver, CSINode } from '../../../api/objects.ts';
import { ignoring, isReason, StatusError } from '../../../api/status.ts';
import { csiDrivers, csiNodes, nodes } from '../../../client/resources.ts';
import { connectCsiNode, type CsiNode, registerPlugin } from '../../../host/csi/csi-node.ts';
import { pauseInStep } from '../../../process/pause.ts';
import type { VolumeHost } from '../volume-plugin.ts';
import { newCsiNode, nodePatch, withDriver, withLimit } from './csi-node-object.ts';

/** How soon a driver that has come or gone is noticed. */
const LOOK_MS = 1_000;
/** Looks after which a driver that could not be registered is tried again. */
const RETRY_LOOKS = 10;
/** How soon it is noticed that a driver wants to be asked for its limit of volumes now and then. */
const PERIOD_LOOK_MS = 300_000;

interface Registered {
  readonly name: string;
  readonly node: CsiNode;
  readonly capabilities: ReadonlySet<number>;
}

/** A driver that serves volumes on this node. */
export type CsiDriverHere = Omit<Registered, 'name'>;

/** The storage drivers on this node: found by their sockets in `plugins_registry`, told to the cluster in the CSINode. */
export class CsiDrivers {
  readonly #host: VolumeHost;
  /** By registration socket. */
  readonly #bySocket = new Map<string, Registered>();
  readonly #failed = new Map<string, number>();
  /** Registration sockets of drivers of devices. */
  readonly #ofDevices = new Set<string>();
  /** When each driver's limit of volumes is next looked at, by name. */
  readonly #limitDueMs = new Map<string, number>();

  constructor(host: VolumeHost) {
    this.#host = host;
  }

  /** @throws StatusError NotFound in upstream's words while there is no such driver */
  get(name: string): CsiDriverHere {
    const found = [...this.#bySocket.values()].findLast((one) => one.name === name);
    if (found !== undefined) return found;
    const message = `driver name ${name} not found in the list of registered CSI drivers`;
    throw new StatusError('NotFound', message);
  }

  /** What the cluster says of a driver. */
  async objectOf(name: string, signal: AbortSignal): Promise<CSIDriver | undefined> {
    return this.#host.client.get(csiDrivers, '', name, { signal, resourceVersion: '0' }).catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    });
  }

  /** Asks a driver how many volumes this node can have now, and tells the scheduler (KEP-4876). */
  async tellLimit(name: string, signal: AbortSignal): Promise<void> {
    const info = await this.get(name).node.info(signal);
    await this.#update((csiNode) => withLimit(csiNode, name, info.volumesMax), signal);
  }

  /** Follows the sockets until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#host;
    let hasObject = false;
    while (!signal.aborted) {
      try {
        // Schedulers and upstream's controllers look for it, drivers or not.
        if (!hasObject) await this.#update((csiNode) => csiNode, signal);
        hasObject = true;
        await this.#look(signal);
        await this.#tellDueLimits(signal);
      } catch (error) {
        if (!signal.aborted) log.debug('storage drivers cannot be told yet', { error });
      }
      await pauseInStep(clock, LOOK_MS, signal);
    }
    for (const { node } of this.#bySocket.values()) node.close();
  }

  async #look(signal: AbortSignal): Promise<void> {
    const folder = join(this.#host.rootDir, 'plugins_registry');
    const there = (await readdir(folder).catch(() => [])).filter((name) => name.endsWith('.sock'));
    const sockets = new Set(there.map((name) => join(folder, name)));
    for (const socket of this.#ofDevices.difference(sockets)) {
      this.#ofDevices.delete(socket);
      this.#host.deviceDrivers?.drop(socket);
    }
    for (const [socket, { name, node }] of this.#bySocket) {
      if (sockets.has(socket)) continue;
      this.#bySocket.delete(socket);
      this.#limitDueMs.delete(name);
      node.close();
      this.#host.log.info('a storage driver is gone', { driver: name });
      if (![...this.#bySocket.values()].some((other) => other.name === name))
        await this.#update((csiNode) => withDriver(csiNode, name, undefined), signal);
    }
    for (const socket of sockets) {
      const looks = this.#failed.get(socket) ?? 0;
      if (this.#bySocket.has(socket) || this.#ofDevices.has(socket)) continue;
      if (looks > 0) this.#failed.set(socket, looks - 1);
      else await this.#register(socket, signal);
    }
  }

  async #tellDueLimits(signal: AbortSignal): Promise<void> {
    const nowMs = this.#host.clock.monotonicMs();
    for (const { name } of this.#bySocket.values()) {
      if (nowMs < (this.#limitDueMs.get(name) ?? 0)) continue;
      this.#limitDueMs.set(name, nowMs + PERIOD_LOOK_MS);
      const seconds = (await this.objectOf(name, signal))?.spec.nodeAllocatableUpdatePeriodSeconds;
      if (seconds === undefined) continue;
      this.#limitDueMs.set(name, nowMs + seconds * 1000);
      await this.tellLimit(name, signal);
    }
  }

  async #register(socket: string, signal: AbortSignal): Promise<void> {
    const { client, nodeName, log, deviceDrivers } = this.#host;
    try {
      await registerPlugin(
        socket,
        async (plugin) => {
          const { type, name, endpoint } = plugin;
          if (type === 'DRAPlugin' && deviceDrivers !== undefined) {
            deviceDrivers.add(socket, plugin);
            this.#ofDevices.add(socket);
            log.info('a driver of devices has come', { driver: name });
            return;
          }
          if (type !== 'CSIPlugin') throw new Error(`plugins of type ${type} are not supported by this kubelet`);
          const node = connectCsiNode(endpoint === '' ? socket : endpoint);
          try {
            const [info, capabilities] = [await node.info(signal), await node.capabilities(signal)];
            const body = nodePatch(await client.get(nodes, '', nodeName, { signal }), name, info);
            await client.patch(nodes, { namespace: '', name: nodeName }, { type: 'merge', body }, { signal });
            await this.#update((csiNode) => withDriver(csiNode, name, info), signal);
            this.#bySocket.set(socket, { name, node, capabilities });
            log.info('a storage driver has come', { driver: name });
          } catch (error) {
            node.close();
            throw error;
          }
        },
        signal,
      );
      this.#failed.delete(socket);
    } catch (error) {
      if (signal.aborted) return;
      this.#failed.set(socket, RETRY_LOOKS);
      log.warn('a plugin cannot be registered', { socket, error });
    }
  }

  /** Writes the CSINode, made when it is missing or of an earlier Node of this name. */
  async #update(change: (csiNode: CSINode) => CSINode, signal: AbortSignal): Promise<void> {
    const { client, nodeName } = this.#host;
    const node = await client.get(nodes, '', nodeName, { signal });
    const found = await client.get(csiNodes, '', nodeName, { signal }).catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    });
    const isOurs = found?.metadata?.ownerReferences?.some(({ uid }) => uid === node.metadata?.uid) ?? false;
    if (found !== undefined && isOurs) {
      const changed = change(found);
      if (changed !== found) await client.update(csiNodes, changed, { signal });
      return;
    }
    if (found !== undefined)
      await client.delete(csiNodes, { namespace: '', name: nodeName }, { signal }).catch(ignoring('NotFound'));
    await client.create(csiNodes, change(newCsiNode(node)), { signal });
  }
}
