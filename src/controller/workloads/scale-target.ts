import type { KubeObject } from '../../api/objects.ts';
import { StatusError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';

/** Anything that has replicas, by name: of a kind that this program may never have heard of. */
export interface ScaleTarget {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** autoscaling/v1 Scale. */
export interface Scale extends KubeObject {
  readonly spec?: { readonly replicas?: number };
  readonly status?: { readonly replicas?: number; readonly selector?: string };
}

interface ResourceList {
  readonly resources: readonly { readonly name: string; readonly kind: string; readonly namespaced: boolean }[];
}

/** Reads and writes the scale of objects of any kind that has one. */
export class ScaleClient {
  readonly #client: ApiClient;
  /** Plural by group version and kind. */
  readonly #plurals = new Map<string, { readonly name: string; readonly hasScale: boolean }>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** @throws StatusError NotFound when the object, or its kind's scale, is not there */
  async get(target: ScaleTarget, signal: AbortSignal): Promise<Scale> {
    return (await this.#client.request('GET', await this.#pathOf(target, signal), undefined, signal)) as Scale;
  }

  /** Writes the scale as it was read, with other replicas. @throws StatusError Conflict when it has changed since */
  async resize(target: ScaleTarget, scale: Scale, replicas: number, signal: AbortSignal): Promise<void> {
    const body = { ...scale, spec: { ...scale.spec, replicas } };
    await this.#client.request('PUT', await this.#pathOf(target, signal), body, signal);
  }

  /** How metrics APIs call a kind: `services`, `ingresses.networking.k8s.io`. */
  async qualifiedPlural(kind: Pick<ScaleTarget, 'apiVersion' | 'kind'>, signal: AbortSignal): Promise<string> {
    const { name } = await this.#find(kind, signal);
    const [version, group] = kind.apiVersion.split('/').toReversed();
    return group === undefined || version === undefined ? name : `${name}.${group}`;
  }

  async #pathOf(target: ScaleTarget, signal: AbortSignal): Promise<string> {
    const { apiVersion, kind, namespace, name } = target;
    const found = await this.#find(target, signal);
    if (!found.hasScale) throw new StatusError('NotFound', `the kind ${kind} of ${apiVersion} has no scale`);
    return `${baseOf(apiVersion)}/namespaces/${namespace}/${found.name}/${name}/scale`;
  }

  async #find(
    { apiVersion, kind }: Pick<ScaleTarget, 'apiVersion' | 'kind'>,
    signal: AbortSignal,
  ): Promise<{ readonly name: string; readonly hasScale: boolean }> {
    const key = `${apiVersion}/${kind}`;
    const known = this.#plurals.get(key);
    if (known !== undefined) return known;
    const { resources } = (await this.#client.request('GET', baseOf(apiVersion), undefined, signal)) as ResourceList;
    const found = resources.find((one) => one.kind === kind && !one.name.includes('/'));
    if (found === undefined)
      throw new StatusError('NotFound', `no matches for kind "${kind}" in group "${apiVersion}"`);
    const entry = { name: found.name, hasScale: resources.some(({ name }) => name === `${found.name}/scale`) };
    this.#plurals.set(key, entry);
    return entry;
  }
}

function baseOf(apiVersion: string): string {
  return apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
}
