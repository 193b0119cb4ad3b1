import { formatNetwork, isCidr, isIp, isIpv4, parseNetwork } from '../../api/address.ts';

/** Reads addresses and ranges between commas or spaces. IPv6 ones are left out, since the engine has no such clients. */
export function readSources(text: string): { ranges: string[]; wrong: string | undefined } {
  const items = text.split(/[\s,]+/).filter((item) => item !== '');
  const ranges = items.flatMap((item) => {
    const range = parseNetwork(isIpv4(item) ? `${item}/32` : item, 'IPv4');
    return range === undefined ? [] : formatNetwork(range);
  });
  return { ranges, wrong: items.find((item) => !isIp(item) && !isCidr(item)) };
}
