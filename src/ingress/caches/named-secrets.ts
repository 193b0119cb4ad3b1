import type { Secret } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { secrets } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';

interface Watched {
  readonly informer: Informer<Secret>;
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/** For each namespace, so that one cannot use up the watches of all. A Secret beyond it counts as missing. */
const WATCHES_MAX = 50;

/** Watches single Secrets by name. A cache of all Secrets would hold every Helm release of the cluster. */
export class NamedSecrets {
  readonly #options: { client: ApiClient; clock: Clock; log: Log; onChange: () => void };
  readonly #watched = new Map<string, Watched>();

  constructor(options: { client: ApiClient; clock: Clock; log: Log; onChange: () => void }) {
    this.#options = options;
  }

  get(namespace: string, name: string): Secret | undefined {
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

  #watch(key: string): Watched {
    const { client, clock, log, onChange } = this.#options;
    const [namespace = '', name = ''] = key.split('/');
    const informer = createInformer(client, secrets, { clock, log, namespace, fieldSelector: `metadata.name=${name}` });
    informer.onChange(onChange);
    const stop = new AbortController();
    return { informer, stop, ended: informer.run(stop.signal) };
  }
}
