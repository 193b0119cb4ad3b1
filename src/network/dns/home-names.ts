import { isIpv4 } from '../../api/address.ts';
import type { AnnouncedNames } from './announced-names.ts';
import type { DnsRecord } from './packet.ts';

/** Settings of the ConfigMap with the network's: a name and its addresses on each line. */
const HOME_SETTINGS = { records: 'dnsRecords', forwarders: 'dnsForwarders' } as const;

/** Half a minute: an address that moves at home is found again soon. */
const TTL = 30;

/** Names that the home gives itself, and who knows the names of its other domains. */
export class HomeNames {
  readonly #records: ReadonlyMap<string, readonly string[]>;
  readonly #forwarders: ReadonlyMap<string, readonly string[]>;
  readonly #announced: AnnouncedNames | undefined;

  constructor(settings: Readonly<Record<string, string>> = {}, announced?: AnnouncedNames) {
    this.#announced = announced;
    this.#records = addressesByName(settings[HOME_SETTINGS.records] ?? '');
    this.#forwarders = addressesByName(settings[HOME_SETTINGS.forwarders] ?? '');
  }

  /** Records of a name that the home gives itself, none when it has none of this type; undefined for all other names. */
  lookup(name: string, type: string): readonly DnsRecord[] | undefined {
    const addresses = this.#records.get(name.toLowerCase()) ?? this.#announced?.addressesOf(name.toLowerCase());
    if (addresses === undefined) return undefined;
    return addresses
      .map((data): DnsRecord => ({ type: isIpv4(data) ? 'A' : 'AAAA', name, ttl: TTL, data }))
      .filter((record) => type === 'ANY' || record.type === type);
  }

  /** Resolvers of the longest domain that the name is of; undefined when the board's own are to be asked. */
  forwarders(name: string): readonly string[] | undefined {
    const labels = name.toLowerCase().split('.');
    for (let i = 0; i < labels.length; i += 1) {
      const found = this.#forwarders.get(labels.slice(i).join('.'));
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

function addressesByName(text: string): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const line of text.split('\n')) {
    const [name = '', ...rest] = line
      .replace(/#.*/, '')
      .trim()
      .split(/[\s,]+/);
    const addresses = rest.filter(isIpv4);
    if (name !== '' && addresses.length > 0) found.set(name.toLowerCase().replace(/\.$/, ''), addresses);
  }
  return found;
}
