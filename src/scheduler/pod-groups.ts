import type { KubeObject } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient, Resource } from '../client/api-client.ts';
import { createInformer, type Informer } from '../client/informer.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';
import type { PodInfo } from './pod-info.ts';

/** Pods that are placed together or not at all. */
export interface Gang {
  /** The same for all its pods. */
  readonly key: string;
  /** How many of them must have a node at once; Infinity while that is not known. */
  readonly minCount: number;
}

/** A PodGroup of Kubernetes' own API (KEP-4671), or of the sigs' that people have from scheduler-plugins. */
interface PodGroup extends KubeObject {
  readonly spec?: {
    readonly schedulingPolicy?: { readonly gang?: { readonly minCount?: number } };
    readonly minMember?: number;
  };
}

const KIND = { kind: 'PodGroup', plural: 'podgroups', namespaced: true };
const OWN: Resource<PodGroup> = { group: 'scheduling.k8s.io', version: 'v1alpha2', ...KIND };
const SIGS: Resource<PodGroup> = { group: 'scheduling.x-k8s.io', version: 'v1alpha1', ...KIND };
/** Names a pod's PodGroup of the sigs' API. */
const SIGS_LABEL = 'scheduling.x-k8s.io/pod-group';
/** How long the answer holds that a kind is not served: people may bring it at any time. */
const ABSENT_MS = 5000;

export interface PodGroupsOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  /** Told of each PodGroup that comes or changes; of undefined when it becomes known whether a kind is served. */
  readonly onChange: (group: KubeObject | undefined) => void;
}

/** The PodGroups of both APIs. Nothing is asked for before a pod names one: few clusters have any. */
export class PodGroups {
  readonly #own: MaybeKind;
  readonly #sigs: MaybeKind;

  constructor(options: PodGroupsOptions) {
    this.#own = new MaybeKind(OWN, options);
    this.#sigs = new MaybeKind(SIGS, options);
  }

  /** The pod's gang; undefined for a pod that is placed alone. */
  gangOf({ pod, namespace, labels }: PodInfo): Gang | undefined {
    const ownName = pod.spec?.schedulingGroup?.podGroupName ?? '';
    const name = ownName === '' ? (labels[SIGS_LABEL] ?? '') : ownName;
    if (name === '') return undefined;
    const kind = ownName === '' ? this.#sigs : this.#own;
    if (kind.isAbsent()) return undefined;
    const key = `${kind.group}/${namespace}/${name}`;
    const group = kind.get(namespace, name);
    if (group === undefined) return { key, minCount: Infinity };
    const minCount = group.spec?.minMember ?? group.spec?.schedulingPolicy?.gang?.minCount;
    return minCount === undefined ? undefined : { key, minCount };
  }

  async run(signal: AbortSignal): Promise<void> {
    await runTogether([this.#own, this.#sigs], signal);
  }
}

/** A kind that may be served or not. */
class MaybeKind {
  readonly group: string;
  readonly #resource: Resource<PodGroup>;
  readonly #options: PodGroupsOptions;
  readonly #informer: Informer<PodGroup>;
  #asked = Promise.withResolvers<void>();
  #absentUntilMs = 0;

  constructor(resource: Resource<PodGroup>, options: PodGroupsOptions) {
    this.group = resource.group;
    this.#resource = resource;
    this.#options = options;
    this.#informer = createInformer(options.client, resource, options);
    this.#informer.onChange((_before, now) => now !== undefined && options.onChange(now));
  }

  /** Whether the API server has said so; if it was not asked lately, it is now. */
  isAbsent(): boolean {
    if (this.#options.clock.monotonicMs() < this.#absentUntilMs) return true;
    this.#asked.resolve();
    return false;
  }

  get(namespace: string, name: string): PodGroup | undefined {
    return this.#informer.lister.get(namespace, name);
  }

  async run(signal: AbortSignal): Promise<void> {
    const aborted = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    while (!signal.aborted) {
      await Promise.race([this.#asked.promise, aborted]);
      if (signal.aborted) return;
      if (await this.#isServed(signal)) return this.#informer.run(signal);
      this.#asked = Promise.withResolvers();
      this.#absentUntilMs = this.#options.clock.monotonicMs() + ABSENT_MS;
      this.#options.onChange(undefined);
    }
  }

  async #isServed(signal: AbortSignal): Promise<boolean> {
    try {
      await this.#options.client.list(this.#resource, { limit: 1, signal });
    } catch (error) {
      // Without the right to read the kind, its groups are ignored.
      if (isReason(error, 'NotFound') || isReason(error, 'Forbidden')) return false;
    }
    return true; // the informer asks again after any other fault
  }
}
