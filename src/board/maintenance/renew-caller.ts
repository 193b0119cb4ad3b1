import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { badRequest } from '../../api/status.ts';
import { readControlKeys } from '../../bootstrap/authorities.ts';
import { isSameSubject, LIFETIME_MS } from '../../bootstrap/board-certificates.ts';
import type { BoardFiles } from '../../bootstrap/board-files.ts';
import { readCertificate, readSigningRequest, signRequest } from '../../pki/pki.ts';

/**
 * Signs a certificate for the caller's own user, for no longer than the one that it has shown. The API's own signer refuses
 * administrators. @returns a PEM
 */
export async function renewCaller(
  files: BoardFiles,
  { socket }: IncomingMessage,
  requestPem: unknown,
): Promise<string> {
  const authority = (await readControlKeys(files))?.cluster;
  if (authority === undefined) throw badRequest('only a control board signs certificates');
  const shown = readCertificate((socket as TLSSocket).getPeerX509Certificate()?.toString() ?? '');
  const { subject, ...names } = await readSigningRequest(String(requestPem)).catch(() => {
    throw badRequest('that is no signing request');
  });
  if (!isSameSubject(subject, shown.subject) || Object.values(names).some((list) => list.length > 0))
    throw badRequest("the request must be for the caller's own user, and no other name");
  const lifetimeMs = Math.min(shown.notAfterMs - shown.notBeforeMs, LIFETIME_MS);
  return signRequest(String(requestPem), { authority, usages: ['client'], nowMs: Date.now(), lifetimeMs });
}
