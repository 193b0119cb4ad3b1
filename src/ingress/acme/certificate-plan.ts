import type { Ingress } from '../../api/objects.ts';
import type { RoutePlan } from '../route-plan.ts';

/** One certificate that an Ingress asks for by the name of a Secret. */
export interface WantedCertificate {
  /** `namespace/name` of the Secret. */
  readonly secret: string;
  readonly hosts: readonly string[];
  readonly ingress: Ingress;
}

/** What the Secret has now. */
export interface PresentCertificate {
  readonly hosts: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Whether it came from an ACME authority by us; what a person or cert-manager put there is theirs. */
  readonly isOurs: boolean;
}

/** Names that no public authority signs: of the home, or of one word. */
const PRIVATE = /^[^.]*$|\.(local|localhost|lan|home|internal|home\.arpa|test|example)$/;

/** The certificates that Ingresses want for names that the world can know. */
export function wantedCertificates({ certificates }: RoutePlan): readonly WantedCertificate[] {
  const found = new Map<string, { hosts: string[]; ingress: Ingress }>();
  for (const { secret, host, ingress } of certificates) {
    if (secret === '' || isOthers(ingress)) continue;
    const one = found.get(secret) ?? { hosts: [], ingress };
    if (!one.hosts.includes(host)) one.hosts.push(host);
    found.set(secret, one);
  }
  return [...found]
    .map(([secret, one]) => ({ secret, ...one }))
    .filter(({ hosts }) => hosts.every((host) => !PRIVATE.test(host)));
}

/** cert-manager, asked for by its annotations, sees to the Secret itself. */
function isOthers({ metadata }: Ingress): boolean {
  return Object.keys(metadata?.annotations ?? {}).some((name) => name.startsWith('cert-manager.io/'));
}

/** Whether to ask for a new one: there is none, it is for other hosts, or its last third has begun. */
export function isDue(wanted: WantedCertificate, present: PresentCertificate | undefined, nowMs: number): boolean {
  if (present === undefined) return true;
  if (!present.isOurs) return false;
  if (wanted.hosts.some((host) => !present.hosts.includes(host))) return true;
  return nowMs > present.notAfterMs - (present.notAfterMs - present.notBeforeMs) / 3;
}
