import type { KubeObject } from '../../api/objects.ts';
import type { ApiClient, Resource } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';

interface Watched<T extends KubeObject> {
  readonly informer: Informer<T>;
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/** For each namespace, so that one cannot use up the watches of all. An object beyond it counts as missing. */
const WATCHES_MAX = 50;

/** Watches single Secrets or ConfigMaps by name. A cache of all Secrets would hold every Helm release of the cluster. */
export class NamedObjects<T extends KubeObject> {
  readonly #resource: Resource<T>;
  readonly #options: { client: ApiClient; clock: Clock; log: Log; onChange: () => void };
  readonly #watched = new Map<string, Watched<T>>();

  constructor(resource: Resource<T>, options: { client: ApiClient; clock: Clock; log: Log; onChange: () => void }) {
    this.#resource = resource;
    this.#options = options;
  }

  get(namespace: string, name: string): T | undefined {
    return this.#watched.get(`${namespace}/${name}`)?.informer.lister.get(namespace, name);
  }

  /** Watches exactly these `namespace/name` from now on. Settles when each is known, with whether any was new. */
  async follow(keys: ReadonlySet<string>, signal: AbortSignal): Promise<boolean> {
    const wanted = new Set(
      Map.groupBy(keys, (key) => key.split('/')[0])
        .values()
        .flatMap((own) => own.slice(0, WATCHES_MAX)),
    );
    for (const [key, { stop, ended }] of this.#watched) {
      if (wanted.has(key)) continue;
      this.#watched.delete(key);
      stop.abort();
      await ended;
    }
    const fresh = [...wanted].filter((key) => !this.#watched.has(key));
    for (const key of fresh) this.#watched.set(key, this.#watch(key));
    await Promise.all(Array.from(this.#watched.values(), async ({ informer }) => informer.synced(signal)));
    return fresh.length > 0;
  }

  #watch(key: string): Watched<T> {
    const { client, clock, log, onChange } = this.#options;
    const [namespace = '', name = ''] = key.split('/');
    const informer = createInformer(client, this.#resource, {
      clock,
      log,
      namespace,
      fieldSelector: `metadata.name=${name}`,
    });
    informer.onChange(onChange);
    const stop = new AbortController();
    return { informer, stop, ended: informer.run(stop.signal) };
  }
}
