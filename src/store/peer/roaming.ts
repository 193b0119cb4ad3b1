/** How a link finds a member that has another address than the membership says. Members' certificates carry their names. */
export interface Roaming {
  /** Another URL to try when the member does not answer at its own; undefined when none is known. */
  elsewhere(): string | undefined;
  /** Whether the certificate that was shown at `url` may be that member's. */
  accepts(url: string, commonName: string): boolean;
}

/**
 * @param names of the member, empty until it has run once, and of all members
 * @param addressOf where a member of that name was heard of; not trusted
 */
export function roamingTo(
  ownUrl: string,
  names: () => { readonly own: string; readonly all: readonly string[] },
  addressOf: (name: string) => string | undefined,
): Roaming {
  return {
    elsewhere() {
      const address = addressOf(names().own);
      const { protocol, port, hostname } = new URL(ownUrl);
      return address === undefined || address === hostname ? undefined : `${protocol}//${address}:${port}`;
    },
    accepts(url, commonName) {
      const { own, all } = names();
      // At its own URL a member may have been renamed, but two members may also have swapped addresses.
      return commonName === own || (url === ownUrl && (own === '' || !all.includes(commonName)));
    },
  };
}
