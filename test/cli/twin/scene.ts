import type { KubeObject } from '../../../src/api/objects.ts';
import { ignoring, isReason } from '../../../src/api/status.ts';
import type { ApiClient, Resource } from '../../../src/client/api-client.ts';
import { deployments } from '../../../src/client/resources.ts';
import { until } from '../../controller/real-cluster.ts';

const WITHIN_MS = 240_000;

/** What a scene does as a user, in a namespace of its own. */
export class Scene {
  readonly namespace: string;
  readonly #client: ApiClient;

  constructor(client: ApiClient, namespace: string) {
    this.#client = client;
    this.namespace = namespace;
  }

  async create<T extends KubeObject>(resource: Resource<T>, name: string, parts: object): Promise<void> {
    const { metadata } = parts as KubeObject;
    const object = {
      apiVersion: resource.group === '' ? resource.version : `${resource.group}/${resource.version}`,
      kind: resource.kind,
      ...parts,
      metadata: { ...metadata, ...this.#key(resource, name) },
    };
    await this.#client.create(resource, object as KubeObject as T);
  }

  async patch<T extends KubeObject>(resource: Resource<T>, name: string, body: object): Promise<void> {
    await this.#client.patch(resource, this.#key(resource, name), { type: 'merge', body });
  }

  async delete<T extends KubeObject>(
    resource: Resource<T>,
    name: string,
    propagationPolicy: 'Orphan' | 'Background' | 'Foreground',
  ): Promise<void> {
    await this.#client.delete(resource, this.#key(resource, name), { propagationPolicy });
  }

  /** Waits until an object that its controller has seen is as it should be. */
  async until<T extends KubeObject>(resource: Resource<T>, name: string, check: (object: T) => boolean): Promise<void> {
    let last: T | undefined;
    const isSo = async (): Promise<boolean> => {
      last = await this.#client.get(resource, this.namespace, name);
      const { status } = last as { status?: { observedGeneration?: number } };
      return (status?.observedGeneration ?? Infinity) >= (last.metadata?.generation ?? 0) && check(last);
    };
    await until(isSo, WITHIN_MS).catch((error: unknown) => {
      throw new Error(`${this.namespace}: ${resource.kind} ${name} is ${JSON.stringify(last)}`, { cause: error });
    });
  }

  /** Waits until the Deployment `web` runs its last template, and nothing else. */
  async rolledOut(replicas: number): Promise<void> {
    await this.until(
      deployments,
      'web',
      ({ status }) =>
        status?.replicas === replicas && status.updatedReplicas === replicas && status.availableReplicas === replicas,
    );
  }

  async gone<T extends KubeObject>(resource: Resource<T>, name: string): Promise<void> {
    await until(
      async () =>
        this.#client.get(resource, this.namespace, name).then(
          () => false,
          (error: unknown) => isReason(error, 'NotFound'),
        ),
      WITHIN_MS,
      `${this.namespace}: ${name}`,
    );
  }

  async noneLeft<T extends KubeObject>(resource: Resource<T>): Promise<void> {
    const isEmpty = async (): Promise<boolean> =>
      (await this.#client.list(resource, { namespace: this.namespace })).items.length === 0;
    await until(isEmpty, WITHIN_MS, `${this.namespace}: ${resource.plural}`);
  }

  /** Makes the namespace and what each has before anything can run in it. */
  async open(): Promise<void> {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.namespace } };
    await this.#client.request('POST', '/api/v1/namespaces', namespace).catch(ignoring('AlreadyExists'));
    const account = `/api/v1/namespaces/${this.namespace}/serviceaccounts/default`;
    const isThere = async (): Promise<boolean> =>
      this.#client.request('GET', account).then(
        () => true,
        () => false,
      );
    await until(isThere, WITHIN_MS, `${this.namespace}: its service account`);
  }

  #key({ namespaced }: Resource<KubeObject>, name: string): { namespace: string; name: string } {
    return { namespace: namespaced ? this.namespace : '', name };
  }
}
