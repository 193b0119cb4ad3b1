import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { NETWORK_STATUS } from '../../api/network-attachment.ts';
import type { Pod } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { pods } from '../../client/resources.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { Turns } from '../../process/turns.ts';
import { CNI_NETWORK } from '../cni-config.ts';
import type { HomeLinkOptions, PodSandbox } from './home-links.ts';
import { type DhcpDaemon, PodLinks, systemDhcpDaemon } from './pod-link.ts';
import { type PodLinkPlans, readLinks } from './read-links.ts';

/** One pod's file, named by its uid. It is written before any plugin runs, so that a crash leaves nothing unknown. */
interface Attachment extends PodLinkPlans {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly sandbox: PodSandbox;
  readonly netns: string;
  readonly state: 'begun' | 'attached' | 'removed';
  /** The life of the DHCP daemon that holds the leases. */
  readonly daemon?: string | undefined;
  /** The annotation `network-status`, until the API has it. */
  readonly unreported?: string | undefined;
}

const REPORT_MS = 3000;

/** Keeps pods' interfaces on the home's link equal to its files. */
export class LinkKeeper {
  readonly #options: HomeLinkOptions;
  readonly #dhcp: DhcpDaemon;
  readonly #links: PodLinks;
  readonly #known = new Map<string, Attachment>();
  readonly #turns = new Turns();

  static async open(options: HomeLinkOptions): Promise<LinkKeeper> {
    const keeper = new LinkKeeper(options);
    for (const name of await readdir(options.folder).catch(() => [])) {
      const path = join(options.folder, name);
      try {
        const found = JSON.parse(await readFile(path, 'utf8')) as Attachment;
        if (name !== `${found.uid}.json`) throw new Error('it is not whole');
        keeper.#known.set(found.uid, found);
      } catch (error) {
        options.log.warn('a file of pod links is dropped', { path, error });
        await rm(path, { force: true });
      }
    }
    return keeper;
  }

  private constructor(options: HomeLinkOptions) {
    this.#options = options;
    this.#dhcp = options.dhcp ?? systemDhcpDaemon;
    this.#links = new PodLinks(this.#dhcp, options.commandPrefix);
  }

  get isEmpty(): boolean {
    return this.#known.size === 0;
  }

  async attach(pod: Pod, sandbox: PodSandbox, signal: AbortSignal): Promise<void> {
    const { uid = '', namespace = '', name = '' } = pod.metadata ?? {};
    const before = this.#known.get(uid);
    if (before?.state === 'attached' && before.sandbox.id === sandbox.id) return;
    const plans = await readLinks(pod, this.#options, before, signal);
    // A pod that has ended here may still hold the MAC.
    for (const other of this.#known.values())
      if (other.uid !== uid && other.links.some(({ mac }) => plans.links.some((link) => link.mac === mac)))
        await this.#turns.run(other.uid, async () => this.#repair(other.uid, signal));
    await this.#turns.run(uid, async () => {
      const netns = await this.#options.runtime.sandboxNetwork(sandbox.id, signal);
      await this.#remove(uid, signal);
      await this.#add({ ...plans, uid, namespace, name, sandbox, netns, state: 'begun' }, signal);
    });
  }

  async release(sandboxId: string, signal: AbortSignal): Promise<void> {
    const uid = this.#known.values().find(({ sandbox }) => sandbox.id === sandboxId)?.uid;
    if (uid !== undefined) await this.#turns.run(uid, async () => this.#remove(uid, signal));
  }

  /** Cleans up after pods that ended unseen, renews what a DHCP daemon has forgotten, and reports what the API has missed. */
  async repairAll(signal: AbortSignal): Promise<void> {
    const repairs = Array.from(this.#known.keys(), async (uid) =>
      this.#turns
        .run(uid, async () => this.#repair(uid, signal))
        .catch((error: unknown) => {
          if (!signal.aborted) this.#options.log.warn("a pod's link is not as it should be", { uid, error });
        }),
    );
    await Promise.all(repairs);
  }

  async #repair(uid: string, signal: AbortSignal): Promise<void> {
    const { runtime, namespaces } = this.#options;
    const known = this.#known.get(uid);
    if (known === undefined) return;
    const sandboxes = await runtime.listSandboxes(signal, uid);
    const isLive = sandboxes.some(({ id, state }) => id === known.sandbox.id && state === 'ready');
    if (!isLive || !namespaces.includes(known.namespace)) {
      await this.#remove(uid, signal);
      // Until then the pod may get a new sandbox, perhaps while the API is away.
      if (sandboxes.length > 0) return;
      await rm(this.#path(uid), { force: true });
      this.#known.delete(uid);
    } else if (
      known.daemon !== undefined &&
      known.state !== 'removed' &&
      known.daemon !== (await this.#dhcp.ensure(signal))
    ) {
      await this.#remove(uid, signal);
      await this.#add({ ...known, state: 'begun' }, signal);
    } else await this.#report(known, signal);
  }

  async #add(begun: Attachment, signal: AbortSignal): Promise<void> {
    const { links, netns, destinations, sandbox } = begun;
    await this.#save(begun);
    const daemon = links.some(({ ipam }) => ipam.type === 'dhcp') ? await this.#dhcp.ensure(signal) : undefined;
    const status: object[] = [{ name: CNI_NETWORK, interface: 'eth0', ips: sandbox.addresses, default: true, dns: {} }];
    for (const link of links) {
      const ips = await this.#links.add(link, netns, signal);
      status.push({ name: link.network, interface: link.device, ips, mac: link.mac, dns: {} });
    }
    await this.#links.keepClusterRoutes(netns, { addresses: sandbox.addresses, destinations }, signal);
    const attached: Attachment = { ...begun, state: 'attached', daemon, unreported: JSON.stringify(status) };
    await this.#save(attached);
    await this.#report(attached, signal).catch(() => signal.throwIfAborted()); // the next repair tries again
  }

  async #remove(uid: string, signal: AbortSignal): Promise<void> {
    const known = this.#known.get(uid);
    if (known === undefined || known.state === 'removed') return;
    const netns = existsSync(known.netns) ? known.netns : undefined;
    // Leases go by the MAC: one that another pod here has belongs to that pod.
    const others = [...this.#known.values()].filter((one) => one.uid !== uid && one.state === 'attached');
    for (const link of known.links)
      if (!others.some(({ links }) => links.some(({ mac, master }) => mac === link.mac && master === link.master)))
        await this.#links.remove(link, netns, signal);
    await this.#save({ ...known, state: 'removed', unreported: undefined });
  }

  async #report(known: Attachment, signal: AbortSignal): Promise<void> {
    const { uid, namespace, name, unreported } = known;
    if (unreported === undefined) return;
    const body = { metadata: { uid, annotations: { [NETWORK_STATUS]: unreported } } };
    const options = { subresource: 'status', signal: AbortSignal.any([signal, AbortSignal.timeout(REPORT_MS)]) };
    await this.#options.client
      .patch(pods, { namespace, name }, { type: 'merge', body }, options)
      .catch(ignoring('NotFound', 'Conflict', 'Invalid')); // a static pod, or one that has been replaced
    await this.#save({ ...known, unreported: undefined });
  }

  async #save(attachment: Attachment): Promise<void> {
    await mkdir(this.#options.folder, { recursive: true, mode: 0o700 });
    await writeFileAtomic(this.#path(attachment.uid), JSON.stringify(attachment));
    this.#known.set(attachment.uid, attachment);
  }

  #path(uid: string): string {
    return join(this.#options.folder, `${uid}.json`);
  }
}
