import type { KubeObject, PersistentVolume, PersistentVolumeClaim, Pod, TokenRequest } from '../api/objects.ts';
import { referencesOf } from '../api/pod-references.ts';
import { isReason, StatusError } from '../api/status.ts';
import type { ApiClient, GetOptions, Resource } from '../client/api-client.ts';
import { configMaps, persistentVolumeClaims, persistentVolumes, runtimeClasses, secrets } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import type { ApiContact } from './api-contact.ts';
import type { GatheredWrites } from './gathered-writes.ts';
import { needsNoAttaching, withoutVersion } from './saved-kinds.ts';
import { sealedName } from './sealed-folder.ts';

interface SavedObjectsOptions {
  readonly client: ApiClient;
  readonly files: GatheredWrites;
  readonly contact: ApiContact;
  /** False keeps Secrets and tokens off the disk. */
  readonly savesSecrets: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

interface Need {
  readonly resource: Resource<KubeObject>;
  readonly namespace: string;
  readonly name: string;
}

const OBJECT = 'object';
const TOKEN = 'token-';
/** Tokens are renewed each hour, and those that pods get unasked hold for a year: two a day are saved. */
const TOKEN_MS = 12 * 3_600_000;
const SETTLE_MS = 1_000;
const RETRY_MS = 15_000;
const REST_MS = 2 ** 30;

/** Saves the objects and tokens that the board's saved pods need, and answers from the disk while the API is away. */
export class SavedObjects {
  readonly #options: SavedObjectsOptions;
  readonly #changed = new Doorbell();
  /** Undefined until the API has listed them. */
  #pods: (() => readonly Pod[]) | undefined;
  /** By file name; made when asked for. */
  #needs: Map<string, Need> | undefined;
  /** Files whose objects this process has read from the API; for a claim, the name of its volume. */
  readonly #read = new Map<string, string | undefined>();

  constructor(options: SavedObjectsOptions) {
    this.#options = options;
  }

  /** The saved pods have changed. */
  follow(pods: () => readonly Pod[]): void {
    this.#pods = pods;
    this.#needs = undefined;
    this.#changed.ring();
  }

  /** As ApiClient.get(). */
  async get<T extends KubeObject>(resource: Resource<T>, namespace: string, name: string, options?: GetOptions) {
    const { client, files } = this.#options;
    const file = fileOf({ resource, namespace, name });
    const saved = this.#isFromDisk(resource) ? await files.read<T | null>(file) : undefined;
    if (saved?.value === null) throw new StatusError('NotFound', `${resource.plural} "${name}" not found`);
    if (saved !== undefined) return saved.value;
    try {
      const object = await client.get(resource, namespace, name, options);
      this.#save(file, object);
      return object;
    } catch (error) {
      // A pod starts without an optional ConfigMap only if it knows that there is none.
      if (isReason(error, 'NotFound')) this.#save(file, null);
      throw error;
    }
  }

  /** A pod's token: from `ask`, or while the API is away the saved one, however old. Without one the token is empty. */
  async token(request: TokenRequest, ask: () => Promise<TokenRequest>): Promise<TokenRequest> {
    const { files, contact, clock, savesSecrets } = this.#options;
    const { audiences, expirationSeconds, boundObjectRef } = request.spec ?? {};
    const uid = boundObjectRef?.uid ?? '';
    const file = sealedName(`${TOKEN}${uid}`, JSON.stringify([audiences, expirationSeconds]));
    if (contact.isAway && this.#pods === undefined) {
      const token = savesSecrets ? (await files.read<string>(file))?.value : undefined;
      // Due at once: the kubelet asks again with each refresh of the volume.
      return { ...request, status: { token: token ?? '', expirationTimestamp: '' } };
    }
    const answer = await ask();
    if (savesSecrets && this.#pods?.().some(({ metadata }) => metadata?.uid === uid) === true)
      files.put(file, { mark: `${Math.floor(clock.nowMs() / TOKEN_MS)}`, value: answer.status?.token ?? '' });
    return answer;
  }

  /** Reads what the kubelet has had no reason to read yet, and removes what no pod needs, until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, files, savesSecrets } = this.#options;
    if (!savesSecrets) await files.prune((name) => !name.startsWith(TOKEN)).catch(() => undefined);
    while (!signal.aborted) {
      const isDone = await this.#complete(signal).catch((error: unknown) => {
        log.debug('cannot read all that the pods of this board need', { error });
        return false;
      });
      await this.#changed.wait({ ms: isDone ? REST_MS : RETRY_MS, settleMs: SETTLE_MS, clock }, signal);
    }
  }

  async #complete(signal: AbortSignal): Promise<boolean> {
    const { files, contact } = this.#options;
    if (this.#pods === undefined || contact.isAway) return false;
    let isDone = true;
    // The second round finds the volumes of the claims that the first has read.
    for (let round = 0; round < 2; round += 1)
      for (const [file, { resource, namespace, name }] of this.#needed()) {
        if (!this.#read.has(file)) await this.get(resource, namespace, name, { signal }).catch(() => undefined);
        isDone &&= this.#read.has(file) || !this.#needed().has(file);
      }
    if (!isDone) return false;
    for (const file of this.#read.keys()) if (!this.#needed().has(file)) this.#read.delete(file);
    await files.prune((file) => {
      if (file.startsWith(OBJECT)) return this.#needed().has(file);
      return !file.startsWith(TOKEN) || this.#pods?.().some((pod) => file.includes(pod.metadata?.uid ?? '')) === true;
    });
    return true;
  }

  /** Once the API has listed pods, claims come from it alone: a new pod's claim may have the name of a saved one. */
  #isFromDisk(resource: Resource<KubeObject>): boolean {
    const isStorage = resource === persistentVolumeClaims || resource === persistentVolumes;
    return this.#options.contact.isAway && this.#isSaved(resource) && !(isStorage && this.#pods !== undefined);
  }

  #isSaved({ plural }: Resource<KubeObject>): boolean {
    return plural === secrets.plural ? this.#options.savesSecrets : KINDS.some((kind) => kind.plural === plural);
  }

  #save(file: string, object: KubeObject | null): void {
    const need = this.#needed().get(file);
    if (need === undefined) return;
    const isClaim = need.resource === persistentVolumeClaims;
    const volumeName = isClaim ? (object as PersistentVolumeClaim | null)?.spec?.volumeName : undefined;
    if (volumeName !== this.#read.get(file)) {
      this.#needs = undefined;
      this.#changed.ring();
    }
    this.#read.set(file, volumeName);
    const isBarred =
      need.resource === persistentVolumes && object !== null && !needsNoAttaching(object as PersistentVolume);
    // Saved as missing, so that no older file of that name stays in use.
    const kept = isBarred ? null : object;
    const mark = `${kept?.metadata?.uid} ${kept?.metadata?.resourceVersion}`;
    this.#options.files.put(file, { mark, value: kept && withoutVersion(kept) });
  }

  #needed(): ReadonlyMap<string, Need> {
    if (this.#needs !== undefined) return this.#needs;
    const needs = (this.#pods?.() ?? []).flatMap(needsOf).filter(({ resource }) => this.#isSaved(resource));
    const volumes = needs.flatMap((need): Need[] => {
      const name = this.#read.get(fileOf(need));
      return name ? [{ resource: persistentVolumes, namespace: '', name }] : [];
    });
    return (this.#needs = new Map([...needs, ...volumes].map((need) => [fileOf(need), need])));
  }
}

const KINDS: readonly Resource<KubeObject>[] = [
  configMaps,
  secrets,
  persistentVolumeClaims,
  persistentVolumes,
  runtimeClasses,
];

function needsOf(pod: Pod): Need[] {
  const namespace = pod.metadata?.namespace ?? '';
  const className = pod.spec?.runtimeClassName;
  const named = [...referencesOf(pod)].flatMap((reference): Need[] => {
    const [plural, name = ''] = reference.split('/');
    const resource = KINDS.find((kind) => kind.plural === plural);
    return resource === undefined ? [] : [{ resource, namespace, name }];
  });
  return className ? [...named, { resource: runtimeClasses, namespace: '', name: className }] : named;
}

function fileOf({ resource, namespace, name }: Need): string {
  return sealedName(OBJECT, `${resource.plural}/${namespace}/${name}`);
}
