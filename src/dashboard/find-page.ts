import { X509Certificate } from 'node:crypto';
import { connect } from 'node:tls';
import type { ApiClient } from '../client/api-client.ts';
import { secrets } from '../client/resources.ts';
import { PAGE_PORT, PAGE_SUBJECT } from './messages.ts';

/** Where a browser finds the page. */
export interface FoundPage {
  readonly url: string;
  /** SHA-256 of the home's authority, which signed the page's certificate. */
  readonly fingerprint: string;
}

/** A board makes its certificate for the first visitor. */
const TIMEOUT_MS = 15_000;

/**
 * Looks for the page at the API's host. A port counts only if the home's authority vouches for it, so that no link leads to a pod
 * that has taken port 443.
 * @throws Error when the page is not there
 */
export async function findPage(client: ApiClient, host: string, ports = [443, PAGE_PORT]): Promise<FoundPage> {
  for (const port of ports) {
    const certificate = await certificateAt(host, port);
    if (certificate === undefined) continue;
    const secret = await client.get(secrets, 'kube-system', 'bramble-home-authority');
    const authority = new X509Certificate(Buffer.from(secret.data?.['tls.crt'] ?? '', 'base64'));
    // The authority signs no addresses, so the page is known by its subject.
    if (certificate.subject === `CN=${PAGE_SUBJECT}` && certificate.verify(authority.publicKey))
      return { url: new URL(`https://${host}:${port}/`).href, fingerprint: authority.fingerprint256 };
  }
  throw new Error(
    `the page does not answer at ${host}, port ${ports.join(' or ')}: is it turned off? --url names another place`,
  );
}

/** Nothing is sent on this connection: the caller judges the certificate. */
async function certificateAt(host: string, port: number): Promise<X509Certificate | undefined> {
  const socket = connect({ host, port, rejectUnauthorized: false, timeout: TIMEOUT_MS });
  return new Promise<X509Certificate | undefined>((resolve) => {
    socket.once('secureConnect', () => resolve(socket.getPeerX509Certificate()));
    for (const event of ['error', 'timeout', 'close']) socket.on(event, () => resolve(undefined));
  }).finally(() => socket.destroy());
}
