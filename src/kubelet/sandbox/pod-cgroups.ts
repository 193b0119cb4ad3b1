import { existsSync, readdirSync } from 'node:fs';
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Pod } from '../../api/objects.ts';
import { podRequests } from '../../api/pod-requests.ts';
import { qosClass } from '../../api/qos-class.ts';
import { memoryLimit, neededBytes } from '../../host/board-cgroup.ts';
import { type CgroupCounters, readCgroupCounters } from '../../host/cgroup-counters.ts';
import type { Log } from '../../process/log.ts';
import { cpuShares, cpuWeight, PERIOD_US, podLimits } from '../container/container-resources.ts';
import type { PodLimits } from '../container/container-resources.ts';
import { cgroupParent, podCgroupPath, qosCgroupPath } from './pod-cgroup-name.ts';
import type { CgroupDriver } from './pod-cgroup-name.ts';
import type { Slices } from '../../host/systemd-slices.ts';

interface PodCgroupsOptions {
  readonly version: 1 | 2;
  readonly driver: CgroupDriver;
  /** For the systemd driver. */
  readonly slices?: Slices | undefined;
  /** Above `kubepods`; `/` on a board. */
  readonly root: string;
  /** `/sys/fs/cgroup` */
  readonly mount: string;
  /** What all pods together may use, in bytes. */
  readonly allocatableBytes: number;
  readonly allocatableCpuMilli: number;
  /** Processes and threads that the board's kernel allows. */
  readonly pidsMax?: number;
  readonly log: Log;
}

interface Limits extends PodLimits {
  /** Absent: no limit. */
  readonly pids?: number | undefined;
}

/** Shares of the board's processes. A pod that forks without end leaves some to other pods, and all pods some to the services. */
const PIDS = { allPods: 3 / 4, onePod: 1 / 2 } as const;
/** Controllers of cgroup v1 in which each pod gets a group of its own. */
const V1_CONTROLLERS = ['cpu', 'cpuacct', 'cpuset', 'memory', 'pids', 'freezer', 'blkio', 'devices'];
const V2_CONTROLLERS = '+cpu +cpuset +memory +pids +io +hugetlb';

/**
 * The cgroups of pods and of their classes of service. A board that lets us make none runs its pods all the same:
 * containers have their own limits from the runtime.
 */
export class PodCgroups {
  readonly #options: PodCgroupsOptions;
  /** The properties that each slice was given last: systemctl is not started for each sync of a pod. */
  readonly #sliceProperties = new Map<string, string>();
  #burstableShares: number | undefined;

  constructor(options: PodCgroupsOptions) {
    this.#options = options;
  }

  /** The cgroup_parent of the pod's sandbox and containers. */
  parentOf(pod: Pod): string {
    const { driver, root } = this.#options;
    return cgroupParent(podCgroupPath(pod), driver, root);
  }

  /** What the kernel has counted for a container, in the group that containerd gives it. */
  async countersOf(pod: Pod, containerId: string): Promise<CgroupCounters> {
    const { driver, version, mount } = this.#options;
    const own = driver === 'systemd' ? `cri-containerd-${containerId}.scope` : containerId;
    return readCgroupCounters({ sys: join(mount, '../..'), version }, join(this.parentOf(pod), own));
  }

  /** Makes `kubepods` and the classes below it, with the limit of all pods together. */
  async ensureRoot(): Promise<void> {
    const { allocatableBytes, allocatableCpuMilli } = this.#options;
    const all = { cpuShares: cpuShares(allocatableCpuMilli), cpuQuotaUs: 0, memoryBytes: allocatableBytes };
    await this.#ensure(qosCgroupPath('Guaranteed'), { ...all, pids: this.#pids(PIDS.allPods) });
    // Best-effort pods get what others leave; balance() sets the share of burstable pods once they are known.
    await this.#ensure(qosCgroupPath('BestEffort'), { cpuShares: cpuShares(0), cpuQuotaUs: 0, memoryBytes: 0 });
    await this.#ensure(qosCgroupPath('Burstable'), all);
  }

  /**
   * Gives the burstable pods together the weight that they asked for: with more, a guaranteed pod beside them would not
   * get what it was promised (upstream qos_container_manager_linux.go). Writes only what changed.
   *
   * @param pods all that run
   */
  async balance(pods: readonly Pod[]): Promise<void> {
    const burstable = pods.filter((pod) => qosClass(pod) === 'Burstable');
    const milli = burstable.reduce((sum, pod) => sum + (podRequests(pod).get('cpu') ?? 0), 0);
    const shares = cpuShares(milli);
    if (shares === this.#burstableShares) return;
    const limits = { cpuShares: shares, cpuQuotaUs: 0, memoryBytes: this.#options.allocatableBytes };
    await this.#ensure(qosCgroupPath('Burstable'), limits);
    this.#burstableShares = shares;
  }

  /** Makes the pod's cgroup with its limits. */
  async ensure(pod: Pod): Promise<void> {
    await this.#ensure(podCgroupPath(pod), { ...podLimits(pod), pids: this.#pids(PIDS.onePod) });
  }

  /** What all pods together may use of the memory and what is left of it; undefined where they have no limit. */
  async podsMemory(): Promise<{ readonly available: number; readonly capacity: number } | undefined> {
    const { mount, root, driver } = this.#options;
    if (driver === 'systemd' && this.#options.slices === undefined) return undefined;
    const group = cgroupParent(qosCgroupPath('Guaranteed'), driver, root);
    const [capacity, needed] = [await memoryLimit(mount, group), await neededBytes(mount, group)];
    if (capacity === undefined || needed === undefined) return undefined;
    return { capacity, available: Math.max(0, capacity - needed) };
  }

  /** Removes the pod's cgroup; one that still has processes stays for the next time. */
  async remove(pod: Pod): Promise<void> {
    await this.#remove(podCgroupPath(pod));
  }

  /** Removes the cgroups of pods that are gone: what was busy when they ended, or ended while no kubelet ran. */
  async removeOrphans(isGone: (podUid: string) => boolean): Promise<void> {
    if (this.#options.driver === 'systemd' && this.#options.slices === undefined) return;
    for (const qos of ['Guaranteed', 'Burstable', 'BestEffort'] as const)
      for (const folder of this.#allFolders(qosCgroupPath(qos)))
        for (const name of await readdir(folder).catch(() => [])) {
          const uid = /^(?:kubepods-(?:[a-z]+-)?)?pod([^.]+)(?:\.slice)?$/.exec(name)?.[1]?.replaceAll('_', '-');
          if (uid !== undefined && isGone(uid)) await this.#remove([...qosCgroupPath(qos), `pod${uid}`]);
        }
  }

  #pids(share: number): number | undefined {
    const { pidsMax = Infinity } = this.#options;
    return Number.isFinite(pidsMax) ? Math.floor(pidsMax * share) : undefined;
  }

  async #remove(path: readonly string[]): Promise<void> {
    const { driver, slices, log } = this.#options;
    if (driver === 'systemd') {
      if (slices === undefined) return;
      this.#sliceProperties.delete(sliceOf(path));
      await slices.remove(sliceOf(path)).catch((error: unknown) => log.debug('a slice cannot be stopped', { error }));
    }
    for (const folder of this.#allFolders(path)) await removeTree(folder);
  }

  async #ensure(path: readonly string[], limits: Limits): Promise<void> {
    const { driver, version, slices } = this.#options;
    try {
      if (driver === 'cgroupfs') await (version === 1 ? this.#ensureV1(path, limits) : this.#ensureV2(path, limits));
      else if (slices !== undefined) {
        await this.#ensureSlice(sliceOf(path), limits);
        // systemd need not manage the controllers of cgroup v1: like runc, we write those as well.
        if (version === 1) await this.#ensureV1(path, limits);
      }
    } catch (error) {
      this.#options.log.debug('a cgroup cannot be made', { path: path.join('/'), error });
    }
  }

  async #ensureSlice(unit: string, { cpuShares: shares, cpuQuotaUs, memoryBytes, pids }: Limits): Promise<void> {
    const properties = [
      `CPUWeight=${cpuWeight(shares)}`,
      `CPUQuota=${cpuQuotaUs > 0 ? `${Math.ceil((cpuQuotaUs * 100) / PERIOD_US)}%` : ''}`,
      `MemoryMax=${memoryBytes > 0 ? memoryBytes : 'infinity'}`,
      ...(pids === undefined ? [] : [`TasksMax=${pids}`]),
    ];
    if (this.#sliceProperties.get(unit) === properties.join()) return;
    await this.#options.slices?.ensure(unit, properties);
    this.#sliceProperties.set(unit, properties.join());
  }

  async #ensureV1(path: readonly string[], limits: Limits): Promise<void> {
    for (const folder of this.#v1Folders(path)) {
      await mkdir(folder, { recursive: true });
      const controller = folder.slice(this.#options.mount.length + 1).split('/')[0];
      if (controller === 'cpu') {
        await write(folder, 'cpu.shares', limits.cpuShares);
        if (limits.cpuQuotaUs > 0) {
          await write(folder, 'cpu.cfs_period_us', PERIOD_US);
          await write(folder, 'cpu.cfs_quota_us', limits.cpuQuotaUs);
        }
      }
      if (controller === 'memory' && limits.memoryBytes > 0)
        await write(folder, 'memory.limit_in_bytes', limits.memoryBytes);
      if (controller === 'pids' && limits.pids !== undefined) await write(folder, 'pids.max', limits.pids);
      if (controller === 'cpuset') await inheritCpuset(this.#options.mount, folder);
    }
  }

  async #ensureV2(path: readonly string[], limits: Limits): Promise<void> {
    const { mount, root } = this.#options;
    let folder = join(mount, root);
    await mkdir(folder, { recursive: true });
    for (const part of path) {
      await enableControllers(folder);
      folder = join(folder, part);
      await mkdir(folder, { recursive: true });
    }
    await write(folder, 'cpu.weight', cpuWeight(limits.cpuShares));
    await write(folder, 'cpu.max', limits.cpuQuotaUs > 0 ? `${limits.cpuQuotaUs} ${PERIOD_US}` : `max ${PERIOD_US}`);
    if (limits.memoryBytes > 0) await write(folder, 'memory.max', limits.memoryBytes);
    if (limits.pids !== undefined) await write(folder, 'pids.max', limits.pids);
  }

  #v1Folders(path: readonly string[]): readonly string[] {
    const { mount, root, driver } = this.#options;
    const there = V1_CONTROLLERS.filter((controller) => existsSync(join(mount, controller)));
    return there.map((controller) => join(mount, controller, cgroupParent(path, driver, root)));
  }

  /** Also removes groups that the runtime made: it uses every hierarchy, systemd's too, and removes only its containers' groups. */
  #allFolders(path: readonly string[]): readonly string[] {
    const { version, mount, root, driver } = this.#options;
    const group = cgroupParent(path, driver, root);
    return (version === 2 ? [''] : readdirSync(mount)).map((hierarchy) => join(mount, hierarchy, group));
  }
}

function sliceOf(path: readonly string[]): string {
  return basename(cgroupParent(path, 'systemd'));
}

async function write(folder: string, file: string, value: number | string): Promise<void> {
  await writeFile(join(folder, file), String(value));
}

/** A v1 cpuset without CPUs takes no process: each folder on the way gets those of the one above. */
async function inheritCpuset(mount: string, folder: string): Promise<void> {
  const top = join(mount, 'cpuset');
  const way = folder
    .slice(top.length + 1)
    .split('/')
    .filter((part) => part !== '');
  let above = top;
  for (const part of way) {
    const here = join(above, part);
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      const own = await readFile(join(here, file), 'utf8');
      if (own.trim() === '') await write(here, file, (await readFile(join(above, file), 'utf8')).trim());
    }
    above = here;
  }
}

/** Written one by one, so that a controller that the kernel lacks does not stop the others. */
async function enableControllers(folder: string): Promise<void> {
  for (const controller of V2_CONTROLLERS.split(' '))
    await writeFile(join(folder, 'cgroup.subtree_control'), controller).catch(() => undefined);
}

async function removeTree(folder: string): Promise<void> {
  if (!existsSync(folder)) return;
  const entries = await readdir(folder, { withFileTypes: true });
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(folder, entry.name));
  await rmdir(folder).catch(() => undefined); // busy: its last process is still on its way out
}
