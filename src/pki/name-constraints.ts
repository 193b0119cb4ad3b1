import { X509Certificate } from 'node:crypto';
import { decode, encode, within } from './der.ts';

/** The name constraints of an authority (RFC 5280 section 4.2.1.10), as far as they are about DNS names. */

export const NAME_CONSTRAINTS_OID = '2.5.29.30';
const OID_BYTES = Buffer.from('551d1e', 'hex');
const TAG = {
  sequence: 0x30,
  extensions: 0xa3,
  permitted: 0xa0,
  excluded: 0xa1,
  dnsName: 0x82,
  address: 0x87,
} as const;

/** The extension's value, DER: names in these domains alone, and no IPv4 or IPv6 address. */
export function encodeNameConstraints(domains: readonly string[]): Buffer {
  const subtree = (tag: number, name: Buffer): Buffer => encode(TAG.sequence, [encode(tag, [name])]);
  return encode(TAG.sequence, [
    encode(
      TAG.permitted,
      domains.map((domain) => subtree(TAG.dnsName, Buffer.from(domain))),
    ),
    encode(
      TAG.excluded,
      [8, 32].map((bytes) => subtree(TAG.address, Buffer.alloc(bytes))),
    ),
  ]);
}

/** The domains that an authority may sign names in; undefined when it may sign any. @throws Error when it cannot be read */
export function permittedDomains(certPem: string): readonly string[] | undefined {
  const [certificate] = decode(new X509Certificate(certPem).raw);
  const wrapper = within(within(certificate)[0]).find(({ tag }) => tag === TAG.extensions);
  const fields = within(within(wrapper)[0])
    .map(within)
    .find(([oid]) => oid?.content.equals(OID_BYTES));
  const permitted = within(within(fields?.at(-1))[0]).find(({ tag }) => tag === TAG.permitted);
  const names = within(permitted)
    .flatMap(within)
    .filter(({ tag }) => tag === TAG.dnsName);
  return names.length === 0 ? undefined : names.map(({ content }) => content.toString('latin1'));
}

/** Whether the host is one of the domains or lies in one. */
export function isInDomains(host: string, domains: readonly string[]): boolean {
  return domains.some((domain) => host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`));
}
