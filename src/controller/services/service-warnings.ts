import { type AddressOwners, externalIpRefusal } from '../../api/external-addresses.ts';
import { assignedAddresses, isEngineService, localNames, nameHolders } from '../../api/load-balancer.ts';
import type { Service } from '../../api/objects.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import type { LastingFact } from '../../client/lasting-events.ts';

/** Whether the Service asks for an address or a name that another may have. */
export function mayConflict(service: Service): boolean {
  return (
    (service.spec?.externalIPs ?? []).length > 0 || (assignedAddresses(service).length > 0 && !isEngineService(service))
  );
}

/** Warnings about the addresses and names that a Service asks for and does not get. The boards apply the same rules. */
export function conflictWarnings(service: Service, owners: AddressOwners): LastingFact[] {
  const warning = (reason: string, message: string): LastingFact => ({
    about: referenceTo(service, 'v1', 'Service'),
    type: 'Warning',
    reason,
    message,
  });
  const addresses = (service.spec?.externalIPs ?? []).flatMap((address) => {
    const why = externalIpRefusal(service, address, owners);
    return why === undefined
      ? []
      : warning('ExternalIPRefused', `The external address ${address} has no effect: ${why}`);
  });
  const holders = nameHolders(owners.services, owners.nodes);
  const names = (assignedAddresses(service).length === 0 ? [] : localNames(service)).flatMap((name) => {
    const holder = holders.get(name);
    if (holder === service) return [];
    const { namespace, name: other } = holder?.metadata ?? {};
    const why =
      holder === undefined
        ? "it is the name of a board or of the cluster's page"
        : isEngineService(holder)
          ? 'a route had it first'
          : `the Service ${namespace}/${other} is older`;
    return warning('NameNotAnnounced', `${name} is not announced to the home: ${why}`);
  });
  return [...addresses, ...names];
}
