import type { KubeObject } from './objects.ts';

/** Certificates begin this long before they are made (pki/certificate-maker.ts, and upstream's signer). */
const BACKDATE_MS = 5 * 60_000;

/**
 * The ConfigMap that says that a board was removed. Certificates of that board from before the ConfigMap was created are refused;
 * a new board of the same name gets later ones.
 */
export function removalOf(board: string): { readonly namespace: string; readonly name: string } {
  return { namespace: 'kube-system', name: `bramble-removed-${board}` };
}

/** Whether the removal ends a certificate that begins at this time. */
export function endsCertificate(removal: KubeObject | undefined, notBeforeMs: number): boolean {
  return notBeforeMs + BACKDATE_MS <= Date.parse(removal?.metadata?.creationTimestamp ?? '');
}
