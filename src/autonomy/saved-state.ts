import { hash } from 'node:crypto';
import type { KubeObject, Pod, TokenRequest } from '../api/objects.ts';
import type { ApiClient, ListScope, Resource, SavedList } from '../client/api-client.ts';
import { leases, nodes, pods } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';
import type { ApiContact } from './api-contact.ts';
import { GatheredWrites, type Marked } from './gathered-writes.ts';
import { OWN_PODS, SAVED_LISTS, type SavedKind, withoutVersion } from './saved-kinds.ts';
import { SavedObjects } from './saved-objects.ts';
import { type SealedFolder, sealedName } from './sealed-folder.ts';

export interface SavedStateOptions {
  readonly client: ApiClient;
  readonly folder: SealedFolder;
  readonly contact: ApiContact;
  readonly nodeName: string;
  /** False keeps Secrets and tokens off the disk. */
  readonly savesSecrets: boolean;
  /** Settles when no other board has the API either. If one has, the cluster has replaced this board's pods or soon will. */
  readonly nobodyHasApi: (signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly log: Log;
}

/** How long a start waits for the API before it goes by the disk. */
export const START_PATIENCE_MS = 2_000;
/** How much longer Services and policies wait while another board has the API: the saved ones may be a month old. */
const OTHERS_HAVE_API_MS = 15_000;

/** Keeps on the disk what a board needs to start without the API. README.md says what, and when it is used. */
export class SavedState {
  /** The API for kubelet, proxy and network: its informers and reads fall back on the disk. */
  readonly client: ApiClient;
  readonly #options: SavedStateOptions;
  readonly #files: GatheredWrites;
  readonly #objects: SavedObjects;
  readonly #startMs: number;

  constructor(options: SavedStateOptions) {
    const { client, folder, contact, clock, log } = options;
    this.#options = options;
    this.#startMs = clock.monotonicMs();
    this.#files = new GatheredWrites(folder, clock, log);
    this.#objects = new SavedObjects({ ...options, files: this.#files });
    const noting = <T>(resource: Resource<KubeObject>, answer: T): T => {
      if (resource === leases || resource === pods) contact.heard();
      return answer;
    };
    this.client = {
      savedList: (resource, scope) => this.#savedList(resource, scope),
      get: async (...args) => this.#objects.get(...args),
      list: async (resource, given) => noting(resource, await client.list(resource, given)),
      watch: (...args) => client.watch(...args),
      create: async <T extends KubeObject>(...[resource, object, given]: Parameters<typeof client.create<T>>) => {
        const create = async (): Promise<T> => noting(resource, await client.create(resource, object, given));
        if (given?.subresource !== 'token') return create();
        return (await this.#objects.token(object as TokenRequest, create as () => Promise<TokenRequest>)) as T;
      },
      update: async (resource, object, given) => noting(resource, await client.update(resource, object, given)),
      patch: async (...args) => client.patch(...args),
      delete: async (...args) => client.delete(...args),
      request: async (...args) => client.request(...args),
    };
  }

  /** Writes until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    await runTogether([this.#files, this.#objects], signal);
  }

  #savedList<T extends KubeObject>({ plural }: Resource<T>, scope: ListScope): SavedList<T> | undefined {
    const { nodeName, nobodyHasApi, clock, log } = this.#options;
    const isOwnPods = plural === pods.plural && scope.fieldSelector === `spec.nodeName=${nodeName}`;
    const kind = isOwnPods ? OWN_PODS : SAVED_LISTS[plural];
    if (kind === undefined) return undefined;
    const file = sealedName(plural, JSON.stringify(scope));
    const hashes = new WeakMap<KubeObject, string>();
    return {
      recall: async (signal) => {
        await clock.sleepMs(Math.max(0, this.#startMs + START_PATIENCE_MS - clock.monotonicMs()), signal);
        const saved = (await this.#files.read<T[]>(file))?.value;
        // The Nodes say whom to ask.
        if (saved === undefined || plural === nodes.plural) return saved;
        await Promise.race([nobodyHasApi(signal), ...(isOwnPods ? [] : [clock.sleepMs(OTHERS_HAVE_API_MS, signal)])]);
        if (isOwnPods) log.warn('the API is away: pods start as they were saved', { pods: saved.length });
        return saved;
      },
      keep: (all) => {
        const chosen = (): readonly T[] => all().filter((object) => kind.isSaved?.(object) ?? true);
        this.#files.putLazily(file, () => marked(chosen(), kind, hashes));
        if (isOwnPods) this.#objects.follow(chosen as () => readonly Pod[]);
      },
    };
  }
}

/** @param known the hashes of earlier calls: a list is looked at every 2 s while any of its objects changes */
function marked(objects: readonly KubeObject[], { essence }: SavedKind, known: WeakMap<KubeObject, string>): Marked {
  const hashes = objects.map((object) => {
    const own = known.get(object) ?? hash('sha256', JSON.stringify(essence(object)), 'base64');
    known.set(object, own);
    return own;
  });
  const mark = hash('sha256', hashes.toSorted().join(), 'base64');
  return { mark, value: objects.map(withoutVersion) };
}
