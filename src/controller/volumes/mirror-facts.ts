import type { MirrorFacts } from '../../api/mirror-volume-plan.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import type { Informer } from '../../client/informer.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.ts';
import { WrittenCache } from '../../client/written-cache.ts';
import type { ControllerContext } from '../controller.ts';

/** The caches from which both controllers of mirrored volumes gather their facts. */
export class MirrorCaches {
  readonly claims: Informer<PersistentVolumeClaim>;
  readonly volumes: Informer<PersistentVolume>;
  readonly pods: Informer<Pod>;
  readonly nodes;
  /** With the volumes that were made a moment ago: a pod's second claim must find its first. */
  readonly written: WrittenCache<PersistentVolume>;
  readonly #context: ControllerContext;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.claims = context.informers.of(persistentVolumeClaims);
    this.volumes = context.informers.of(persistentVolumes);
    this.pods = context.informers.of(pods);
    this.nodes = context.informers.of(nodes);
    this.written = new WrittenCache(this.volumes);
  }

  get all(): readonly { synced(signal: AbortSignal): Promise<void> }[] {
    return [this.claims, this.volumes, this.pods, this.nodes];
  }

  /** The volumes of a pod's claims, bound or about to be; undefined for a claim that has none. */
  volumesOf(pod: Pod): readonly (PersistentVolume | undefined)[] {
    return [...claimNamesOf(pod).values()].map((name) => {
      const claim = this.claims.lister.get(pod.metadata?.namespace ?? '', name);
      return this.written.get('', claim?.spec?.volumeName || `pvc-${claim?.metadata?.uid}`);
    });
  }

  factsOf({ namespace = '', name = '' }: { readonly namespace?: string; readonly name?: string } = {}): MirrorFacts {
    const users = this.pods.lister.list(namespace).filter((pod) => [...claimNamesOf(pod).values()].includes(name));
    return {
      nodes: this.nodes.lister.list(),
      volumes: this.written.list(),
      users,
      siblings: users.flatMap((pod) => this.volumesOf(pod).flatMap((volume) => volume ?? [])),
      nowMs: this.#context.clock.nowMs(),
    };
  }
}
