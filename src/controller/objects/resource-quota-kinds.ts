import type { KubeObject, UnknownObject } from '../../api/objects.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { persistentVolumeClaims, pods, resourceQuotas, services } from '../../client/resources.ts';
import type { ControllerContext } from '../controller.ts';
import { discoverResources } from './discover-resources.ts';

type Changed = (resource: string, before: UnknownObject | undefined, now: UnknownObject | undefined) => void;

/**
 * Caches of the kinds that quotas count. Pods, Services, claims and quotas are kept anyway; any other kind is
 * watched once a quota names it, and of its objects only the names are kept.
 */
export class QuotaKinds {
  readonly #context: ControllerContext;
  readonly #onChange: Changed;
  readonly #informers = new Map<string, Informer<KubeObject>>();
  readonly #running = new Set<Promise<void>>();
  readonly #shared: readonly Informer<KubeObject>[];

  constructor(context: ControllerContext, onChange: Changed) {
    this.#context = context;
    this.#onChange = onChange;
    const { informers } = context;
    this.#add('pods', informers.of(pods) as Informer<KubeObject>);
    this.#add('services', informers.of(services) as Informer<KubeObject>);
    this.#add('persistentvolumeclaims', informers.of(persistentVolumeClaims) as Informer<KubeObject>);
    // The controller finds quotas in this cache too. In another one a new quota might be missing, and would not count itself.
    this.#add('resourcequotas', informers.of(resourceQuotas) as Informer<KubeObject>);
    this.#shared = [...this.#informers.values()];
  }

  async synced(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#shared.map(async (informer) => informer.synced(signal)));
  }

  /**
   * The objects of a kind in a namespace; none of a kind that is not served.
   * @param resource the plural with its group
   * @param life how long a watch that begins here lasts
   */
  async list(resource: string, namespace: string, life: AbortSignal): Promise<readonly UnknownObject[]> {
    const informer = this.#informers.get(resource) ?? (await this.#watch(resource, life));
    if (informer === undefined) return [];
    await informer.synced(life);
    return informer.lister.list(namespace) as readonly UnknownObject[];
  }

  /** Settles when the watches that began here have ended. */
  async ended(): Promise<void> {
    await Promise.all(this.#running);
  }

  async #watch(resource: string, life: AbortSignal): Promise<Informer<KubeObject> | undefined> {
    const { reader, clock, log } = this.#context;
    const [plural, ...group] = resource.split('.');
    const { resources } = await discoverResources(reader, life);
    const found = resources.find((one) => one.resource.plural === plural && one.resource.group === group.join('.'));
    if (found === undefined || !found.resource.namespaced || !found.verbs.includes('watch')) return undefined;
    const known = this.#informers.get(resource);
    if (known !== undefined) return known; // another quota was faster
    const informer = createInformer(reader, found.resource, { transform: onlyNames, clock, log });
    this.#add(resource, informer);
    this.#running.add(informer.run(life));
    return informer;
  }

  #add(resource: string, informer: Informer<KubeObject>): void {
    this.#informers.set(resource, informer);
    informer.onChange((before, now) => {
      this.#onChange(resource, before as UnknownObject | undefined, now as UnknownObject | undefined);
    });
  }
}

function onlyNames({ metadata }: KubeObject): KubeObject {
  const { name = '', namespace = '', uid = '', resourceVersion = '' } = metadata ?? {};
  return { metadata: { name, namespace, uid, resourceVersion } };
}
