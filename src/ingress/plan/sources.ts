import {
  ADDRESS_BITS,
  familyOf,
  formatNetwork,
  holds,
  isCidr,
  isIp,
  isStrictSubnet,
  parseNetwork,
} from '../../api/address.ts';

/** Reads addresses and ranges between commas or spaces. */
export function readSources(text: string): { ranges: string[]; wrong: string | undefined } {
  const items = text.split(/[\s,]+/).filter((item) => item !== '');
  const ranges = items.flatMap((item) => {
    const range = parseNetwork(isIp(item) ? `${item}/${ADDRESS_BITS[familyOf(item)]}` : item);
    if (range === undefined) return [];
    const text = formatNetwork(range);
    // HAProxy compares an IPv4 client with IPv6 ranges as ::ffff:a.b.c.d, so that ::/0 would admit every one.
    if (!holds(range, '::ffff:0:0') && !isStrictSubnet(text, '::ffff:0:0/96')) return text;
    return ['2000::/3', '8000::/1'].filter((part) => isStrictSubnet(part, text));
  });
  return { ranges, wrong: items.find((item) => !isIp(item) && !isCidr(item)) };
}
