import { CERTIFICATE_NOTES } from '../api/certificate-notes.ts';
import {
  HOME_AUTHORITY,
  HOME_AUTHORITY_NAME,
  HOME_DOMAINS,
  homeAuthoritySecret,
  keyPairIn,
} from '../api/home-authority.ts';
import { INGRESS_SERVICE } from '../api/load-balancer.ts';
import type { Secret } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { rfc3339 } from '../api/time.ts';
import { dns1123Subdomain } from '../api/validation/names.ts';
import type { ApiClient } from '../client/api-client.ts';
import { secrets, services } from '../client/resources.ts';
import { permittedDomains } from '../pki/name-constraints.ts';
import { createConstrainedAuthority } from '../pki/pki.ts';

/** The public half of the home's authority. */
export interface HomeAuthorityFacts {
  readonly certPem: string;
  /** Undefined: it may sign any name. */
  readonly domains: readonly string[] | undefined;
}

const DOMAINS_MAX = 50;

/** @throws Error when the cluster has none yet */
export async function readHomeAuthority(client: ApiClient): Promise<HomeAuthorityFacts> {
  const found = await readSecret(client);
  if (found === undefined)
    throw new Error('there is no home authority yet: the first Ingress or "bramble home-authority replace" makes one');
  const { certPem } = keyPairIn(found);
  return { certPem, domains: permittedDomains(certPem) };
}

/**
 * Puts a new authority in the old one's place. It may sign names in the home's domains and in `ownDomains`; when those are not
 * given, in the ones that the old authority named. The engines sign their hosts again within seconds.
 *
 * @throws Error for a text that is no domain, before anything is changed
 */
export async function replaceHomeAuthority(
  client: ApiClient,
  ownDomains: readonly string[] | undefined,
  nowMs: number,
): Promise<HomeAuthorityFacts> {
  const named = ownDomains?.map((domain) =>
    domain
      .toLowerCase()
      .replace(/^\*?\./, '')
      .replace(/\.$/, ''),
  );
  const wrong = named?.find((domain) => dns1123Subdomain(domain).length > 0 || /^[\d.]+$/.test(domain));
  if (wrong !== undefined) throw new Error(`"${wrong}" is no domain such as example.org`);
  if ((named?.length ?? 0) > DOMAINS_MAX) throw new Error(`an authority takes ${DOMAINS_MAX} domains at most`);
  const before = await readSecret(client);
  const domains = [...new Set([...HOME_DOMAINS, ...(named ?? domainsIn(before))])];
  // Devices list authorities by name, and their owner has to tell this one from the last.
  const authority = await createConstrainedAuthority(`${HOME_AUTHORITY_NAME} ${rfc3339(nowMs)}`, domains, nowMs);
  const fresh = homeAuthoritySecret(authority);
  // The engines note again what still holds. Where none runs, the old authority's note would stay for ever.
  const body = { metadata: { annotations: { [CERTIFICATE_NOTES]: null } } };
  if (before !== undefined && domainsIn(before).length === 0)
    await client.patch(services, INGRESS_SERVICE, { type: 'merge', body }).catch((error: unknown) => {
      if (!isReason(error, 'NotFound')) throw error;
    });
  if (before === undefined) await client.create(secrets, fresh);
  else await client.update(secrets, { ...before, data: fresh.data ?? {} });
  return { certPem: authority.certPem, domains };
}

function domainsIn(secret: Secret | undefined): readonly string[] {
  try {
    return permittedDomains(keyPairIn(secret).certPem) ?? [];
  } catch {
    return []; // a missing or broken authority is replaced all the same
  }
}

async function readSecret(client: ApiClient): Promise<Secret | undefined> {
  return client.get(secrets, HOME_AUTHORITY.namespace, HOME_AUTHORITY.name).catch((error: unknown) => {
    if (isReason(error, 'NotFound')) return undefined;
    throw error;
  });
}
