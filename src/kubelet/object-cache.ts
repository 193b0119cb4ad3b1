import type { ConfigMap, Pod, Secret } from '../api/objects.ts';
import { isReason, StatusError } from '../api/status.ts';
import type { ApiClient, ObjectKey, Resource } from '../client/api-client.ts';
import { configMaps, secrets } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import { unlessAborted } from '../process/until-aborted.ts';
import { podNamespace, podUid } from './pod-identity.ts';

/** Position in the order of all arrivals of pods and beginnings of reads. */
type Order = number;

interface Answer<T> {
  readonly object: T;
  /** When the read began that gave the object. */
  readonly order: Order;
}

interface Entry {
  readonly atMs: number;
  readonly order: Order;
  readonly answer: Promise<Answer<ConfigMap | Secret>>;
  /** Size of the object's data, once it is read. */
  bytes: number;
}

/** When a pod reached the kubelet, and when its latest version did. */
interface Arrival {
  readonly first: Order;
  readonly latest: Order;
}

/** Long enough that the containers of one pod share a read, short enough that a change is seen at the next start. */
const FRESH_MS = 2000;
/** A container that waits to be started again gets the old object when the API takes longer than this. */
const PATIENCE_MS = 3000;
/** Most objects kept; those asked for longest ago go first. Pods that live here ask for theirs all the time. */
const ENTRIES_MAX = 500;
const BYTES_MAX = 16 << 20;

/**
 * ConfigMaps and Secrets for pods. Pods that ask at the same time share a read, but a pod is only given what was read
 * after its latest version arrived: whoever changes a ConfigMap and then makes a pod finds the change in the pod.
 * While the API cannot be read, a pod keeps what was read since it first arrived, so that its containers start again.
 */
export class ObjectCache {
  readonly #client: ApiClient;
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  readonly #arrivals = new Map<string, Arrival>();
  #order: Order = 0;

  constructor(client: ApiClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** The pod is new or has changed: what was read before is too old for it. */
  podArrived(uid: string): void {
    const latest = this.#next();
    this.#arrivals.set(uid, { first: this.#arrivals.get(uid)?.first ?? latest, latest });
  }

  podGone(uid: string): void {
    this.#arrivals.delete(uid);
  }

  /** The ConfigMap from the pod's namespace. @throws StatusError NotFound, Forbidden, ... */
  async getConfigMap(pod: Pod, name: string, signal: AbortSignal): Promise<ConfigMap> {
    return this.#get(configMaps, pod, { namespace: podNamespace(pod), name }, signal);
  }

  /** The Secret, from the pod's namespace unless another is named. @throws StatusError NotFound, Forbidden, ... */
  async getSecret(pod: Pod, name: string, signal: AbortSignal, namespace = podNamespace(pod)): Promise<Secret> {
    return this.#get(secrets, pod, { namespace, name }, signal);
  }

  async #get<T extends ConfigMap | Secret>(
    resource: Resource<T>,
    pod: Pod,
    key: ObjectKey,
    signal: AbortSignal,
  ): Promise<T> {
    signal.throwIfAborted();
    const now = this.#next();
    const { first, latest } = this.#arrivals.get(podUid(pod)) ?? { first: now, latest: now };
    const path = `${resource.plural}/${key.namespace}/${key.name}`;
    const found = this.#entries.get(path);
    const isFresh = found !== undefined && found.order > latest && this.#clock.monotonicMs() - found.atMs < FRESH_MS;
    const entry = isFresh ? found : this.#begin(resource, key, path, found);
    const { object, order } = await unlessAborted(entry.answer as Promise<Answer<T>>, signal);
    if (order >= first) return object;
    // The read failed or took too long, and what is left is older than the pod: the pod waits for its own.
    return (await unlessAborted(this.#read(resource, key, now, undefined), signal)).object;
  }

  #begin<T extends ConfigMap | Secret>(
    resource: Resource<T>,
    key: ObjectKey,
    path: string,
    before: Entry | undefined,
  ): Entry {
    const order = this.#next();
    const answer = this.#read(resource, key, order, before?.answer as Promise<Answer<T>> | undefined);
    const entry: Entry = { atMs: this.#clock.monotonicMs(), order, answer, bytes: 0 };
    this.#entries.delete(path);
    this.#entries.set(path, entry);
    void this.#note(path, entry);
    return entry;
  }

  #next(): Order {
    this.#order += 1;
    return this.#order;
  }

  /** Counts the bytes when they are read. A failed read is forgotten: the next to ask reads anew. */
  async #note(path: string, entry: Entry): Promise<void> {
    try {
      entry.bytes = dataBytes((await entry.answer).object);
      this.#trim();
    } catch {
      if (this.#entries.get(path) === entry) this.#entries.delete(path);
    }
  }

  #trim(): void {
    let bytes = this.#entries.values().reduce((sum, entry) => sum + entry.bytes, 0);
    for (const [path, entry] of this.#entries) {
      if (this.#entries.size <= ENTRIES_MAX && bytes <= BYTES_MAX) return;
      this.#entries.delete(path);
      bytes -= entry.bytes;
    }
  }

  /** @param before what the last read gave: the answer when this one fails */
  async #read<T extends ConfigMap | Secret>(
    resource: Resource<T>,
    { namespace, name }: ObjectKey,
    order: Order,
    before: Promise<Answer<T>> | undefined,
  ): Promise<Answer<T>> {
    try {
      const limit = before === undefined ? {} : { signal: AbortSignal.timeout(PATIENCE_MS) };
      return { object: await this.#client.get(resource, namespace, name, limit), order };
    } catch (error) {
      // In the words of upstream's kubelet, which asks its cache: people search for them.
      if (isReason(error, 'NotFound'))
        throw new StatusError('NotFound', `${resource.kind.toLowerCase()} "${name}" not found`, { cause: error });
      if (before === undefined) throw error;
      return before;
    }
  }
}

function dataBytes(object: ConfigMap | Secret): number {
  const binary = 'binaryData' in object ? object.binaryData : {};
  return [...Object.values(object.data ?? {}), ...Object.values(binary ?? {})].reduce(
    (sum, { length }) => sum + length,
    0,
  );
}
