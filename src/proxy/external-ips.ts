import { externalIpRefusal } from '../api/external-addresses.ts';
import type { Service } from '../api/objects.ts';
import type { ProxyOptions } from './run-proxy.ts';

/** Keeps Services' externalIPs off the addresses of others. */
export interface ExternalIpGuard {
  readonly isRefused: (service: Service, address: string) => boolean;
  /** Calls `again` for each Service with externalIPs when an address has changed hands. Gives how to stop that. */
  readonly watch: (again: (service: Service) => void) => (() => void)[];
}

const INDEX = 'has-external-ips';

/** A cluster without externalIPs pays one look at an empty index for each change. */
export function guardExternalIps(
  options: Pick<ProxyOptions, 'services' | 'nodes' | 'serviceCidrs' | 'clusterCidr' | 'serviceCidr' | 'apiAddress'>,
): ExternalIpGuard {
  const { services, nodes, serviceCidrs, clusterCidr, serviceCidr = '', apiAddress } = options;
  services.addIndex(INDEX, ({ spec }) => ((spec?.externalIPs ?? []).length > 0 ? ['yes'] : []));
  return {
    isRefused: (service, address) => {
      const more = (serviceCidrs?.lister.list() ?? []).flatMap(({ spec }) => spec?.cidrs ?? []);
      const ranges = [clusterCidr, serviceCidr, ...more, ...(apiAddress === undefined ? [] : [`${apiAddress}/32`])];
      return (
        externalIpRefusal(service, address, {
          ranges,
          nodes: nodes.lister.list(),
          services: services.lister.list(),
        }) !== undefined
      );
    },
    watch: (again) => {
      const onChange = (before: unknown, now: unknown): void => {
        const users = services.lister.byIndex(INDEX, 'yes');
        if (users.length > 0 && JSON.stringify(before) !== JSON.stringify(now))
          for (const service of users) again(service);
      };
      const claims = (one?: Service): unknown => [
        one?.status?.loadBalancer?.ingress,
        one?.spec?.externalIPs,
        one?.spec?.externalIPs && one.spec.ports,
      ];
      return [
        services.onChange((before, now) => onChange(claims(before), claims(now))),
        nodes.onChange((before, now) => onChange(before?.status?.addresses, now?.status?.addresses)),
      ];
    },
  };
}
