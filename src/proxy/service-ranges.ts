import { isCidr, isStrictSubnet } from '../api/address.ts';
import type { ServiceCIDR } from '../api/objects.ts';
import type { Family } from '../nft/expression.ts';
import type { Fragment } from '../nft/table.ts';
import { SET } from './base-table.ts';

/**
 * Where Services have their addresses: what goes to one that no Service has is dropped there. Ranges may lie in each other,
 * which the kernel's set does not take.
 *
 * @param configured the range that the board was told, since the API may be silent when it starts
 */
export function serviceRanges(
  configured: string | undefined,
  objects: readonly ServiceCIDR[],
  family: Family,
): readonly string[] {
  const all = [...new Set([configured ?? '', ...objects.flatMap(({ spec }) => spec?.cidrs ?? [])])];
  const own = all.filter((cidr) => isCidr(cidr) && cidr.includes(':') === (family === 'ip6'));
  return own.filter((cidr) => !own.some((other) => isStrictSubnet(cidr, other)));
}

/** The ranges' part of the table. */
export function rangesFragment(ranges: readonly string[]): Fragment {
  const elements = new Map(ranges.map((range) => [range, null]));
  return { chains: new Map(), sets: new Map(), elements: new Map([[SET.serviceRanges, elements]]) };
}
