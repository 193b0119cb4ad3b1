import { type CertificateNote, endText } from '../../api/certificate-notes.ts';
import { HOME_AUTHORITY } from '../../api/home-authority.ts';
import type { OfferedCertificate } from '../haproxy/admission.ts';
import type { Certificate, Problem, RoutePlan } from '../plan/route-plan.ts';
import type { Bundle } from './certificate-bundle.ts';
import type { HomeAuthority } from './home-authority.ts';

/** Where certificates come from. */
export interface CertificateSources {
  readonly authority: HomeAuthority;
  /** @param secret `namespace/name` */
  bundle(secret: string): Bundle | undefined;
  /** Why the last order at a public authority failed; undefined when none did. */
  failure(secret: string): string | undefined;
  readonly nowMs: number;
}

export interface OfferedCertificates {
  /** For each host, the best first. */
  readonly certificates: readonly OfferedCertificate[];
  readonly problems: readonly Problem[];
  readonly notes: readonly CertificateNote[];
}

/** Everybody renews with a third of the lifetime left. With a sixth left, and at most these days, somebody has failed to. */
const WARNING_MS_MAX = 15 * 86_400_000;

/** Finds the certificates that the plan asks for. The home's authority stands behind each, where it may sign the host. */
export async function offerCertificates(plan: RoutePlan, sources: CertificateSources): Promise<OfferedCertificates> {
  const { authority } = sources;
  const fromSecrets = plan.certificates.flatMap((wish) => {
    const bundle = sources.bundle(wish.secret);
    return bundle === undefined ? [] : { ...wish, ...bundle };
  });
  const isFit = ({ host, altNames, notAfterMs }: Certificate & Bundle): number =>
    Number(notAfterMs > sources.nowMs) +
    2 * Number(altNames.includes(host) || altNames.includes(host.replace(/^[^.]*/, '*')));
  const certificates: OfferedCertificate[] = fromSecrets.toSorted((a, b) => isFit(b) - isFit(a));
  const problems: Problem[] = [];
  const notes = new Map<string, CertificateNote>();
  for (const wish of plan.certificates) {
    const { owner, frontend, host, secret } = wish;
    const isSigned = host !== '' && authority.maySign(host);
    const hasWildcard = fromSecrets.some(
      (one) => one.frontend === frontend && one.host === host.replace(/^[^.]*/, '*'),
    );
    // A real wildcard is better than the home's own certificate.
    if (isSigned && (!hasWildcard || host.startsWith('*')))
      certificates.push({ frontend, host, pem: await authority.certificateOf(host) });
    const isServed = isSigned || hasWildcard || host === '' || fromSecrets.some((one) => one.host === host);
    const { problem, note } = troubleOf(wish, isServed, sources);
    if (problem !== undefined) problems.push({ owner, ...problem });
    if (note !== undefined) notes.set(secret, note);
  }
  const spare = await authority.certificateOf('ingress.local');
  certificates.push(...plan.frontends.map(({ id }) => ({ frontend: id, host: '', pem: spare })));
  const own = `${HOME_AUTHORITY.namespace}/${HOME_AUTHORITY.name}`;
  if (authority.domains === undefined) notes.set(own, { secret: own, fault: 'unconstrained' });
  return { certificates, problems, notes: [...notes.values()] };
}

function troubleOf(
  { frontend, host, secret }: Certificate,
  isServed: boolean,
  sources: CertificateSources,
): { problem?: Omit<Problem, 'owner'>; note?: CertificateNote } {
  const [bundle, why] = [sources.bundle(secret), sources.failure(secret)];
  const name = secret.split('/')[1];
  const note: CertificateNote = { secret, fault: 'not-renewed', ...(why === undefined ? {} : { why }) };
  if (bundle !== undefined) {
    const { notBeforeMs, notAfterMs } = bundle;
    if (why === undefined && notAfterMs - sources.nowMs > Math.min(WARNING_MS_MAX, (notAfterMs - notBeforeMs) / 6))
      return {};
    const cause = why === undefined ? 'nobody has renewed it' : `its renewal failed: ${why}`;
    const message = `The certificate in the Secret "${name}" ${endText(notAfterMs, sources.nowMs)}, and ${cause}`;
    return { problem: { reason: 'CertificateNotRenewed', message }, note: { ...note, notAfterMs } };
  }
  const outside = `The home's authority may not sign "${host}": "bramble home-authority replace --domain DOMAIN" makes one that may`;
  if (secret === '') return isServed ? {} : { problem: { reason: 'CertificateNotSigned', message: outside } };
  const meanwhile = isServed ? "Another certificate, or the home's own, serves meanwhile" : outside;
  const message = `No certificate from the Secret "${name}": ${why ?? 'it has none with its key'}${frontend === '' ? '' : `. ${meanwhile}`}`;
  return { problem: { reason: 'CertificateNotFound', message }, ...(why === undefined ? {} : { note }) };
}
