/** How to get certificates that everybody trusts. */
export interface AcmeSettings {
  readonly email: string;
  /** URL of the authority's directory. */
  readonly directory: string;
  /** URL of the program that writes TXT records; empty: hosts are proven by a page at port 80. */
  readonly dnsHook: string;
  /** Certificate of who signed the directory's own, PEM; empty for those that the system trusts. */
  readonly authority: string;
}

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

/** Reads the ConfigMap with the network's settings; undefined when nobody has agreed to an authority's terms. */
export function readAcmeSettings(data: Readonly<Record<string, string>> = {}): AcmeSettings | undefined {
  const { acmeEmail: email = '', acmeDirectory, acmeDnsHook: dnsHook = '', acmeAuthority: authority = '' } = data;
  return email === '' ? undefined : { email, directory: acmeDirectory || LETS_ENCRYPT, dnsHook, authority };
}
