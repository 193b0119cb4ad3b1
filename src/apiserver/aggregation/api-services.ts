import type { APIService } from '../../api/objects.ts';
import { isConditionTrue } from '../../api/condition.ts';
import type { Observer } from '../registry/registry-access.ts';
import type { ServiceReference } from '../webhook/service-address.ts';

export const API_SERVICES = 'apiservices.apiregistration.k8s.io';

/** A group version that an API server of the user's serves, as its APIService says. */
export interface RemoteVersion {
  /** The APIService's: `v1beta1.metrics.k8s.io`. */
  readonly name: string;
  readonly group: string;
  readonly version: string;
  readonly groupPriority: number;
  readonly versionPriority: number;
  readonly service: ServiceReference;
  /** PEM in base64; absent: the authorities that the system trusts. */
  readonly caBundle?: string;
  /** Whether any certificate will do. */
  readonly isInsecure: boolean;
  readonly isAvailable: boolean;
}

/** The APIServices that lead to servers of the user's; those that this server answers itself are left out. */
export class ApiServices implements Observer<APIService> {
  readonly #remotes = new Map<string, RemoteVersion>();
  #onChange: (() => void) | undefined;

  /** @param listener told of each change, the only one */
  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  all(): readonly RemoteVersion[] {
    return [...this.#remotes.values()];
  }

  find(group: string, version: string): RemoteVersion | undefined {
    return group === '' ? undefined : this.#remotes.get(`${version}.${group}`);
  }

  onReplace(services: Iterable<APIService>): void {
    this.#remotes.clear();
    for (const service of services) this.#set(service);
    this.#onChange?.();
  }

  onUpsert(service: APIService): void {
    this.#set(service);
    this.#onChange?.();
  }

  onDelete({ metadata }: APIService): void {
    if (this.#remotes.delete(metadata?.name ?? '')) this.#onChange?.();
  }

  #set({ metadata, spec, status }: APIService): void {
    const { name = '' } = metadata ?? {};
    const { group = '', version = '', service, caBundle } = spec ?? {};
    if (spec === undefined || service?.name === undefined || service.namespace === undefined) {
      this.#remotes.delete(name);
      return;
    }
    this.#remotes.set(name, {
      name,
      group,
      version,
      groupPriority: spec.groupPriorityMinimum,
      versionPriority: spec.versionPriority,
      service: { namespace: service.namespace, name: service.name, port: service.port ?? 443 },
      ...(caBundle === undefined || caBundle === '' ? {} : { caBundle }),
      isInsecure: spec.insecureSkipTLSVerify === true,
      isAvailable: isConditionTrue({ status }, 'Available'),
    });
  }
}
