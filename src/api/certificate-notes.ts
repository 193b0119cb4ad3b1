import type { Service } from './objects.ts';

/** The annotation of the engines' Service that lists their certificates' troubles, as JSON. */
export const CERTIFICATE_NOTES = 'bramble/certificate-notes';

/** A certificate that needs its owner's attention. */
export interface CertificateNote {
  /** `namespace/name` of its Secret. */
  readonly secret: string;
  /** `unconstrained`: a home authority that may sign any name. `not-renewed`: `why` says why, where that is known. */
  readonly fault: 'unconstrained' | 'not-renewed';
  readonly why?: string;
  /** Absent while there is no certificate at all. */
  readonly notAfterMs?: number;
}

/** The notes on the engines' Service; none when the annotation is missing or broken. */
export function certificateNotes(service: Service | undefined): readonly CertificateNote[] {
  try {
    const notes: unknown = JSON.parse(service?.metadata?.annotations?.[CERTIFICATE_NOTES] ?? '[]');
    return (notes as CertificateNote[]).filter(({ secret }) => typeof secret === 'string');
  } catch {
    return [];
  }
}

/** `ends in 12 days`, `ended 3 days ago` */
export function endText(notAfterMs: number, nowMs: number): string {
  const days = Math.floor(Math.abs(notAfterMs - nowMs) / 86_400_000);
  const span = `${days} ${days === 1 ? 'day' : 'days'}`;
  return notAfterMs > nowMs ? `ends in ${span}` : `ended ${span} ago`;
}
