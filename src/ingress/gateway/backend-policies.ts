import type { ClusterView } from '../plan/cluster-view.ts';
import { byAge, type ServerCheck } from '../plan/route-plan.ts';
import type { BackendTlsPolicy, Fault, ParentReference } from './gateway-objects.ts';
import { readAuthorities } from './tls-references.ts';

/** A BackendTLSPolicy that some route has met. */
export interface ReadPolicy {
  readonly policy: BackendTlsPolicy;
  /** Undefined when the policy cannot be followed: its backends then take no requests. */
  readonly check: ServerCheck | undefined;
  readonly refusal: Fault | undefined;
  readonly unresolved: Fault | undefined;
}

/** Finds the policies of backends. A policy is read when the first route needs it, so that no other's ConfigMap is watched. */
export class BackendPolicies {
  /** Oldest first. */
  readonly #policies: readonly BackendTlsPolicy[];
  readonly #cluster: ClusterView;
  readonly #read = new Map<BackendTlsPolicy, ReadPolicy>();

  constructor(policies: readonly BackendTlsPolicy[], cluster: ClusterView) {
    this.#policies = policies.toSorted(byAge);
    this.#cluster = cluster;
  }

  /** All policies that name this port of a Service. The first counts: one for the port goes before one for the whole Service. */
  of(namespace: string, name: string, portName: string | undefined): ReadPolicy[] {
    const sections = portName === undefined ? [undefined] : [portName, undefined];
    const found = sections.flatMap((sectionName) =>
      this.#naming(namespace, { name, ...(sectionName === undefined ? {} : { sectionName }) }),
    );
    return found.map((policy) => {
      const read = this.#read.get(policy) ?? this.#judge(policy);
      this.#read.set(policy, read);
      return read;
    });
  }

  #naming(namespace: string | undefined, { name, sectionName }: ParentReference): BackendTlsPolicy[] {
    return this.#policies.filter(
      ({ metadata, spec }) =>
        metadata?.namespace === namespace &&
        spec.targetRefs.some(
          (one) => one.group === '' && one.kind === 'Service' && one.name === name && one.sectionName === sectionName,
        ),
    );
  }

  #judge(policy: BackendTlsPolicy): ReadPolicy {
    const { targetRefs, validation } = policy.spec;
    const { hostname, caCertificateRefs = [], wellKnownCACertificates: known, subjectAltNames = [] } = validation;
    const own = known === undefined ? readAuthorities(policy, caCertificateRefs, [], this.#cluster) : undefined;
    const faults = [
      own?.refusal,
      known !== undefined &&
        known !== 'System' && { reason: 'Invalid', message: 'The only well-known authorities are "System"' },
      subjectAltNames.length > 0 &&
        !subjectAltNames.some((one) => one.hostname === hostname) && {
          reason: 'Invalid',
          message: 'A certificate can be checked for the hostname alone, so subjectAltNames must include it',
        },
    ];
    const fault = faults.find((one) => typeof one === 'object');
    const hasLost = targetRefs.every(
      (target) => ![policy, undefined].includes(this.#naming(policy.metadata?.namespace, target)[0]),
    );
    return {
      policy,
      check: fault === undefined ? { hostname, ...(own === undefined ? {} : { authorities: own.pem }) } : undefined,
      refusal: hasLost ? { reason: 'Conflicted', message: 'An older policy has the same target' } : fault,
      unresolved:
        own?.fault?.reason === 'InvalidCACertificateKind' ? { ...own.fault, reason: 'InvalidKind' } : own?.fault,
    };
  }
}
