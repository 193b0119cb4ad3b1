import { HOME_DOMAINS } from '../../api/home-authority.ts';
import { isInDomains } from '../../pki/name-constraints.ts';
import type { RoutePlan } from '../plan/route-plan.ts';

/** One certificate that is asked for by the name of a Secret. */
export interface WantedCertificate {
  /** `namespace/name` of the Secret. */
  readonly secret: string;
  readonly hosts: readonly string[];
}

/** What the Secret has now. */
export interface PresentCertificate {
  readonly hosts: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Whether it came from an ACME authority by us; what a person or cert-manager put there is theirs. */
  readonly isOurs: boolean;
}

/** The certificates that are wanted for names that the world can know. */
export function wantedCertificates({ certificates }: RoutePlan): readonly WantedCertificate[] {
  const isPublic = (host: string): boolean => host.includes('.') && !isInDomains(host, [...HOME_DOMAINS, 'localhost']);
  const asked = certificates.filter(({ secret, host, mayBeOrdered }) => secret !== '' && host !== '' && mayBeOrdered);
  return Array.from(
    Map.groupBy(asked, ({ secret }) => secret),
    ([secret, own]) => ({ secret, hosts: [...new Set(own.map(({ host }) => host))] }),
  ).filter(({ hosts }) => hosts.every(isPublic));
}

/** Whether to ask for a new one: there is none, it is for other hosts, or its last third has begun. */
export function isDue(wanted: WantedCertificate, present: PresentCertificate | undefined, nowMs: number): boolean {
  if (present === undefined) return true;
  if (!present.isOurs) return false;
  if (wanted.hosts.some((host) => !present.hosts.includes(host))) return true;
  return nowMs > present.notAfterMs - (present.notAfterMs - present.notBeforeMs) / 3;
}
