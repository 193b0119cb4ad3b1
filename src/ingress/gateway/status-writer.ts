import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient, Resource } from '../../client/api-client.ts';

const REMEMBERED_MAX = 5000;

/**
 * Writes statuses that differ. Every control board does, and two may disagree, as two versions of HAProxy do about one route:
 * so a board does not write the very same thing twice in a row.
 */
export class StatusWriter {
  readonly #client: ApiClient;
  readonly #written = new Map<string, string>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** Gives whether it has asked the API. */
  async write<T extends KubeObject & { status?: object }>(
    resource: Resource<T>,
    object: T,
    status: object,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { uid = '' } = object.metadata ?? {};
    const text = JSON.stringify(status, (key, value: unknown) => (key === 'lastTransitionTime' ? undefined : value));
    const next = { ...object.status, ...status };
    if (this.#written.get(uid) === text) return false;
    const differs = !isDeepStrictEqual(next, object.status);
    try {
      if (differs) await this.#client.update(resource, { ...object, status: next }, { subresource: 'status', signal });
    } catch (error) {
      if (isReason(error, 'Conflict') || isReason(error, 'NotFound')) return true; // the change causes another round
      throw error;
    }
    if (this.#written.size >= REMEMBERED_MAX) this.#written.clear();
    this.#written.set(uid, text);
    return differs;
  }
}
