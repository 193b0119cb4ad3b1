import { formatIpv4, isIpv4, parseIpv4Cidr } from '../../api/ipv4.ts';
import { isCidr, isIp } from '../../api/validation/ip.ts';

/** Reads addresses and ranges between commas or spaces. IPv6 ones are left out, since the engine has no such clients. */
export function readSources(text: string): { ranges: string[]; wrong: string | undefined } {
  const items = text.split(/[\s,]+/).filter((item) => item !== '');
  const ranges = items.flatMap((item) => {
    const range = parseIpv4Cidr(isIpv4(item) ? `${item}/32` : item);
    return range === undefined ? [] : `${formatIpv4(range.base)}/${range.prefixLength}`;
  });
  const isRead = (item: string): boolean =>
    item.includes(':') ? isIp(item) || isCidr(item) : isIpv4(item) || parseIpv4Cidr(item) !== undefined;
  return { ranges, wrong: items.find((item) => !isRead(item)) };
}
