import { readdir } from 'node:fs/promises';
import { errorText } from '../../api/error-text.ts';
import { NETWORKS } from '../../api/network-attachment.ts';
import type { Node, Pod } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import type { Lister } from '../../client/informer.ts';
import type { Clock } from '../../process/clock.ts';
import { Doorbell } from '../../process/doorbell.ts';
import type { Log } from '../../process/log.ts';
import type { LinkKeeper } from './link-keeper.ts';
import type { DhcpDaemon } from './pod-link.ts';

/** A pod's sandbox, and its addresses in the cluster. */
export interface PodSandbox {
  readonly id: string;
  readonly addresses: readonly string[];
}

export interface HomeLinkOptions {
  /** The setting `homeLinkNamespaces`. */
  readonly namespaces: readonly string[];
  readonly client: ApiClient;
  readonly nodes: Lister<Node>;
  readonly runtime: {
    listSandboxes(signal: AbortSignal, podUid: string): Promise<readonly { id: string; state: 'ready' | 'notready' }[]>;
    /** The path of the sandbox's network namespace. */
    sandboxNetwork(id: string, signal: AbortSignal): Promise<string>;
  };
  readonly uplink: string;
  readonly nodeAddress: string;
  /** The ranges of pods and Services, and the API's address as a range of one. */
  readonly clusterRanges: readonly string[];
  /** Holds a file for each pod that has a link. */
  readonly folder: string;
  readonly recorder: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly dhcp?: DhcpDaemon;
  /** Put before each plugin, to work in another network namespace. */
  readonly commandPrefix?: readonly string[];
}

const CNI_FOLDER = '/etc/cni/net.d';
const REPAIR_MS = 60_000;
const REST_MS = 2 ** 30;

/** Gives pods interfaces on the home's link, by Multus's annotation. The code that does it is loaded for the first such pod. */
export class HomeLinks {
  readonly #options: HomeLinkOptions;
  readonly #attached = new Doorbell();
  #keeper: Promise<LinkKeeper> | undefined;

  constructor(options: HomeLinkOptions) {
    this.#options = options;
  }

  /** Settles when the pod has the interfaces that it asks for. @throws Error, which is also an Event of the pod */
  async attach(pod: Pod, sandbox: PodSandbox, signal: AbortSignal): Promise<void> {
    const { namespaces, recorder } = this.#options;
    const { namespace = '', annotations } = pod.metadata ?? {};
    if ((annotations?.[NETWORKS] ?? '').trim() === '') return;
    // The real Multus has done it already.
    if ((await readdir(CNI_FOLDER).catch(() => [])).some((name) => /multus.*\.conf/.test(name))) return;
    const warn = (why: string): void =>
      recorder.record(
        referenceTo(pod, 'v1', 'Pod'),
        'Warning',
        'NoHomeLink',
        `No interface on the home's link: ${why}`,
      );
    const refusal = `an administrator must add ${namespace} to the setting homeLinkNamespaces`;
    // Without the setting such a pod starts all the same, as it did before there was one.
    if (namespaces.length === 0) return warn(refusal);
    try {
      if (!namespaces.includes(namespace)) throw new Error(refusal);
      const keeper = await this.#open();
      const wasEmpty = keeper.isEmpty;
      await keeper.attach(pod, sandbox, signal).finally(() => wasEmpty && this.#attached.ring());
    } catch (error) {
      if (!signal.aborted) warn(errorText(error));
      throw error;
    }
  }

  /** Takes the interfaces from a sandbox that is about to stop. */
  async release(sandboxId: string, signal: AbortSignal): Promise<void> {
    await (await this.#keeper)?.release(sandboxId, signal);
  }

  /** Repairs each minute while any pod here has a link. The interfaces stay when it ends. */
  async run(signal: AbortSignal): Promise<void> {
    const { folder, clock } = this.#options;
    if ((await readdir(folder).catch(() => [])).length > 0) await this.#open();
    while (!signal.aborted) {
      const keeper = await this.#keeper;
      await keeper?.repairAll(signal);
      await this.#attached.wait({ ms: keeper?.isEmpty === false ? REPAIR_MS : REST_MS, settleMs: 0, clock }, signal);
    }
  }

  async #open(): Promise<LinkKeeper> {
    this.#keeper ??= import('./link-keeper.ts').then(async ({ LinkKeeper }) => LinkKeeper.open(this.#options));
    return this.#keeper;
  }
}
