import { readFile } from 'node:fs/promises';
import { decodeText } from '../api/decode-text.ts';
import { errorText } from '../api/error-text.ts';
import { addressCount, formatIpv4, holdsIpv4, parseIpv4, parseIpv4Cidr } from '../api/ipv4.ts';
import type { Taint } from '../api/objects.ts';
import { parseYaml } from '../api/yaml.ts';
import { parsePool } from '../api/address-pool.ts';
import { checkSchema } from './check-schema.ts';
import { SHELF_SCHEMA } from './shelf-schema.ts';

/** A board of bramble.yaml. */
export interface ShelfBoard {
  readonly role: 'control' | 'worker';
  readonly address?: string;
  readonly interface?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly Taint[];
}

/** bramble.yaml: what shelf-schema.ts describes. */
export interface ShelfFile {
  readonly boards: Readonly<Record<string, ShelfBoard>>;
  readonly api?: string;
  readonly loadBalancer?: string;
  readonly network?: string;
  readonly user?: string;
  readonly sshKeys?: readonly string[];
  readonly timezone?: string;
  readonly wifi?: { readonly name: string; readonly password: string; readonly country: string };
  readonly release?: string;
  readonly clusterName?: string;
  readonly clusterCidr?: string;
  readonly serviceCidr?: string;
}

const CONTROL_COUNTS = [1, 3, 5];

/** Reads and checks the file. @throws Error that names all that is wrong, one a line */
export async function loadShelfFile(path: string): Promise<ShelfFile> {
  let value: unknown;
  try {
    value = parseYaml(decodeText(await readFile(path)));
  } catch (error) {
    throw new Error(`${path} cannot be read: ${errorText(error)}`, { cause: error });
  }
  const wrong = checkShelfFile(value);
  if (wrong.length > 0) throw new Error([`${path} cannot be used:`, ...wrong.map((one) => `  ${one}`)].join('\n'));
  return value as ShelfFile;
}

/** All that is wrong with what was read: first each value by itself, and once these are right what they are together. */
export function checkShelfFile(value: unknown): readonly string[] {
  const wrong = checkSchema(value, SHELF_SCHEMA);
  if (wrong.length > 0) return wrong;
  const shelf = value as ShelfFile;
  const control = Object.values(shelf.boards).filter(({ role }) => role === 'control').length;
  const count = `boards: 1, 3 or 5 must have the role control, so that a majority can go on: got ${control}`;
  return [...(CONTROL_COUNTS.includes(control) ? [] : [count]), ...checkAddresses(shelf)];
}

/** Each address has one use, and lies where it can be reached. */
function checkAddresses(shelf: ShelfFile): readonly string[] {
  const {
    boards,
    api,
    network,
    loadBalancer = '',
    clusterCidr = '10.244.0.0/16',
    serviceCidr = '10.96.0.0/12',
  } = shelf;
  const pool = parsePool(loadBalancer);
  const uses = [
    ...Object.entries(boards).map(([name, { address }]) => [`boards.${name}.address`, address] as const),
    ['api', api] as const,
  ].flatMap(([place, address]) => (address === undefined ? [] : [{ place, address }]));
  const edges = pool.ranges.flatMap(({ first, last }) =>
    [first, last].map((number) => ({ place: 'loadBalancer', address: formatIpv4(number) })),
  );
  const errors = pool.wrong.map(
    (part) => `loadBalancer: must be addresses such as 192.168.1.200-192.168.1.219: got ${JSON.stringify(part)}`,
  );
  for (const [at, { place, address }] of uses.entries()) {
    const other = uses.slice(0, at).find((one) => one.address === address);
    if (other !== undefined) errors.push(`${place}: ${address} is the address of ${other.place}, too`);
    const number = parseIpv4(address) ?? 0;
    if (pool.ranges.some(({ first, last }) => first <= number && number <= last))
      errors.push(`${place}: ${address} is one of loadBalancer, too`);
  }
  for (const { place, address } of [...uses, ...edges]) {
    for (const [setting, cidr] of Object.entries({ clusterCidr, serviceCidr }))
      if (isIn(address, cidr)) errors.push(`${place}: ${address} lies in ${cidr}: set another ${setting}`);
    if (network !== undefined && !isIn(address, network))
      errors.push(`${place}: ${address} is outside your network ${network}`);
    else if (network !== undefined && isEdge(address, network))
      errors.push(`${place}: ${address} is the first or last of ${network}, which no machine can have`);
  }
  return errors;
}

function isIn(address: string, cidr: string): boolean {
  const parsed = parseIpv4Cidr(cidr);
  return parsed !== undefined && holdsIpv4(parsed, address);
}

function isEdge(address: string, cidr: string): boolean {
  const parsed = parseIpv4Cidr(cidr);
  if (parsed === undefined || parsed.prefixLength > 30) return false;
  const index = (parseIpv4(address) ?? 0) - parsed.base;
  return index === 0 || index === addressCount(parsed) - 1;
}
