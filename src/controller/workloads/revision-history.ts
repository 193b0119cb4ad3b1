import { controllerRefOf } from '../../api/object-facts.ts';
import type { ControllerRevision } from '../../api/objects.ts';
import type { Selector } from '../../api/selector.ts';
import { ignoring, isReason } from '../../api/status.ts';
import type { Resource } from '../../client/api-client.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerRevisions } from '../../client/resources.ts';
import type { ControllerContext } from '../controller.ts';
import { byControllerUid, claimObjects } from './controller-ref.ts';
import type { OwnedPods } from './owned-pods.ts';
import { byRevision, keepsTemplate, newRevision, surplusRevisions, type Templated } from './revision-rules.ts';

/** The revisions of an owner's template, and which of them is the present one. */
export interface Revisions {
  /** Oldest first. */
  readonly all: readonly ControllerRevision[];
  readonly present: ControllerRevision;
  /** How often a revision's name was taken; to be kept in the owner's status. */
  readonly collisionCount: number;
}

/** Keeps the templates that an owner has had as ControllerRevisions. */
export class RevisionHistory<T extends Templated> {
  readonly informer: Informer<ControllerRevision>;
  readonly #context: ControllerContext;
  readonly #owned: OwnedPods<T>;
  readonly #resource: Resource<T>;

  constructor(context: ControllerContext, owned: OwnedPods<T>, resource: Resource<T>) {
    this.#context = context;
    this.#owned = owned;
    this.#resource = resource;
    this.informer = context.informers.of(controllerRevisions, { controller: byControllerUid });
  }

  /** The owner's revisions, one for its present template among them: a new one, or an old one that comes to the front. */
  async of(owner: T, selector: Selector, collisionCount: number, signal: AbortSignal): Promise<Revisions> {
    const all = (await this.#claim(owner, selector, signal)).toSorted(byRevision);
    const newest = all.at(-1);
    const equal = all.findLast((one) => keepsTemplate(one, owner.spec?.template));
    if (equal !== undefined && equal === newest) return { all, present: equal, collisionCount };
    const next = (newest?.revision ?? 0) + 1;
    if (equal === undefined) return this.#create(owner, all, { revision: next, collisionCount }, signal);
    const update = { ...equal, apiVersion: 'apps/v1', kind: 'ControllerRevision', revision: next } as const;
    const present = await this.#context.client.update(controllerRevisions, update, { signal });
    this.#owned.wrote(owner, present, this.informer);
    return { all: [...all.filter((one) => one !== equal), present], present, collisionCount };
  }

  async #claim(owner: T, selector: Selector, signal: AbortSignal): Promise<readonly ControllerRevision[]> {
    const { lister } = this.informer;
    const owned = lister.byIndex('controller', owner.metadata?.uid ?? '');
    const orphans = lister.list(owner.metadata?.namespace ?? '').filter((one) => controllerRefOf(one) === undefined);
    const claim = {
      client: this.#context.client,
      resource: controllerRevisions,
      owner,
      ownerResource: this.#resource,
      ownerRef: this.#owned.referenceFrom(owner),
      selector,
      candidates: [...owned, ...orphans],
    };
    return claimObjects(claim, signal);
  }

  async #create(
    owner: T,
    all: readonly ControllerRevision[],
    { revision, collisionCount }: { readonly revision: number; readonly collisionCount: number },
    signal: AbortSignal,
  ): Promise<Revisions> {
    const { client } = this.#context;
    const wanted = newRevision(owner, this.#owned.referenceFrom(owner), revision, collisionCount);
    const key = wanted.metadata ?? {};
    try {
      const present = await client.create(controllerRevisions, wanted, { signal });
      this.#owned.wrote(owner, present, this.informer);
      return { all: [...all, present], present, collisionCount };
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error;
      // Made by a sync whose answer was lost, or a stranger's.
      const found = await client.get(controllerRevisions, key.namespace ?? '', key.name ?? '', { signal });
      const isOurs = controllerRefOf(found)?.uid === owner.metadata?.uid && keepsTemplate(found, owner.spec?.template);
      if (isOurs) return { all: [...all, found], present: found, collisionCount };
      return this.#create(owner, all, { revision, collisionCount: collisionCount + 1 }, signal);
    }
  }

  /** Deletes the oldest revisions that are beyond the owner's limit and of which no pod is. */
  async truncate(
    owner: T,
    { all }: Pick<Revisions, 'all'>,
    isLive: (revision: ControllerRevision) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    for (const { metadata: { namespace = '', name = '', uid = '' } = {} } of surplusRevisions(owner, all, isLive))
      await this.#context.client
        .delete(controllerRevisions, { namespace, name }, { preconditions: { uid }, signal })
        .catch(ignoring('NotFound', 'Conflict'));
  }
}
