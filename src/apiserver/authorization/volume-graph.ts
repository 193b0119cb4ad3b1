import { VOLUME_NODE } from '../../api/local-volume.ts';
import { copyBoards } from '../../api/mirror-record.ts';
import type { PersistentVolume } from '../../api/objects.ts';
import type { Observer } from '../registry/registry-access.ts';

interface Entry {
  /** `namespace/name` of the claim that has the volume. */
  readonly claim: string;
  /** `namespace/name` of the Secrets that its driver needs on a node. */
  readonly secrets: readonly string[];
  /** Nodes whose disks have its folder or its mirrored copies. */
  readonly homes: readonly (string | undefined)[];
}

/** Which claim has which volume, and what that volume needs (plugin/pkg/auth/authorizer/node, AddPV). */
export class VolumeGraph implements Observer<PersistentVolume> {
  readonly #volumes = new Map<string, Entry>();
  /** By Secret `namespace/name`: names of the volumes that need it. */
  readonly #bySecret = new Map<string, Set<string>>();

  /** The claim that has the volume, as namespace and name. */
  claimOf(volume: string): readonly [namespace: string, name: string] | undefined {
    const claim = this.#volumes.get(volume)?.claim;
    if (claim === undefined) return undefined;
    const slash = claim.indexOf('/');
    return [claim.slice(0, slash), claim.slice(slash + 1)];
  }

  /** Whether the volume is a folder on this node's disk, or has a mirrored copy there. */
  isAtHome(volume: string, node: string): boolean {
    return this.#volumes.get(volume)?.homes.includes(node) === true;
  }

  /** Names of the volumes that need the Secret. */
  needing(namespace: string, secret: string): ReadonlySet<string> {
    return this.#bySecret.get(`${namespace}/${secret}`) ?? new Set();
  }

  onReplace(volumes: Iterable<PersistentVolume>): void {
    this.#volumes.clear();
    this.#bySecret.clear();
    for (const volume of volumes) this.onUpsert(volume);
  }

  onUpsert(volume: PersistentVolume): void {
    this.onDelete(volume);
    const name = volume.metadata?.name ?? '';
    const { claimRef } = volume.spec ?? {};
    const entry: Entry = {
      claim: `${claimRef?.namespace ?? ''}/${claimRef?.name ?? ''}`,
      secrets: secretsOf(volume),
      homes: [volume.metadata?.labels?.[VOLUME_NODE], ...copyBoards(volume)],
    };
    this.#volumes.set(name, entry);
    for (const secret of entry.secrets)
      this.#bySecret.set(secret, (this.#bySecret.get(secret) ?? new Set<string>()).add(name));
  }

  onDelete({ metadata }: PersistentVolume): void {
    const name = metadata?.name ?? '';
    for (const secret of this.#volumes.get(name)?.secrets ?? []) {
      const users = this.#bySecret.get(secret);
      users?.delete(name);
      if (users?.size === 0) this.#bySecret.delete(secret);
    }
    this.#volumes.delete(name);
  }
}

function secretsOf({ spec }: PersistentVolume): readonly string[] {
  const { csi } = spec ?? {};
  const references = [csi?.nodeStageSecretRef, csi?.nodePublishSecretRef, csi?.nodeExpandSecretRef];
  return references.flatMap((one) => (one?.name ? [`${one.namespace ?? ''}/${one.name}`] : []));
}
