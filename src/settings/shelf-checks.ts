import { parsePool, poolHolds, poolOfFamily } from '../api/address-pool.ts';
import { addressAt, addressCount, formatAddress, holds, isUnicastIpv6, parseNetwork } from '../api/address.ts';
import { isMap } from './schema.ts';
import { variableOf } from './setting.ts';
import { SETTINGS, type Settings, settingRows } from './settings-table.ts';
import type { ShelfFile } from './shelf-file.ts';

const CONTROL_COUNTS = [1, 3, 5, 7];
/** Ansible takes these for a group, or for the machine that it runs on. */
const RESERVED_NAMES = ['all', 'localhost', 'ungrouped'];
/** Each board gets a /24 of the pods' addresses. */
const POD_ADDRESSES_PER_BOARD = 256;
/** The cluster's DNS has the tenth address of the Services'. */
const SERVICE_PREFIX_MAX = 28;

/** All that is wrong with settings that are right one by one. */
export function checkTogether(shelf: ShelfFile): readonly string[] {
  const boards = Object.entries(shelf.boards);
  const control = boards.filter(([, { role }]) => role === 'control').map(([name]) => name);
  const wrong = checkValues(shelf, '');
  if (!CONTROL_COUNTS.includes(control.length))
    wrong.push(`boards: 1, 3, 5 or 7 must have the role control, so that a majority can go on: got ${control.length}`);
  if (shelf.founder !== undefined && !control.includes(shelf.founder))
    wrong.push(`founder: must be a control board: got "${shelf.founder}"`);
  for (const [name, board] of boards) {
    if (RESERVED_NAMES.includes(name)) wrong.push(`boards.${name}: the playbook cannot tell this name from its own`);
    wrong.push(...checkValues(board, `boards.${name}.`));
  }
  return [...wrong, ...checkAddresses(shelf), ...checkRanges(shelf), ...checkIpv6(shelf)];
}

/** Whether Ansible would take a part of the value for a template, or a terminal for a command. */
export function isExpanded(value: unknown): boolean {
  if (typeof value === 'string') return /\{[{%#]|^#jinja2:|[^\P{Cc}\n]/u.test(value);
  if (Array.isArray(value)) return value.some(isExpanded);
  return isMap(value) && Object.entries(value).flat().some(isExpanded);
}

function checkValues(settings: Settings, path: string): string[] {
  const wrong = settingRows()
    .filter(([name, row]) => variableOf(name, row) !== undefined && isExpanded(settings[name]))
    .map(([name]) => `${path}${name}: must be without "{{", "{%", "{#" and control characters`);
  const taints = (settings.taints ?? []).map(({ key, effect }) => `${key}:${effect}`);
  const twice = taints.find((taint, index) => taints.indexOf(taint) < index);
  return twice === undefined ? wrong : [...wrong, `${path}taints: ${twice} stands twice`];
}

function rangesOf(shelf: ShelfFile): { readonly clusterCidr: string; readonly serviceCidr: string } {
  const { clusterCidr = SETTINGS.clusterCidr.default, serviceCidr = SETTINGS.serviceCidr.default } = shelf;
  return { clusterCidr, serviceCidr };
}

/** Each address has one use, and lies where it can be reached. */
function checkAddresses(shelf: ShelfFile): readonly string[] {
  const { boards, api, router, network, loadBalancer = '' } = shelf;
  const pool = parsePool(loadBalancer);
  const uses = [
    ...Object.entries(boards).map(([name, { address }]) => [`boards.${name}.address`, address] as const),
    ['api', api] as const,
    ['router', router] as const,
  ].flatMap(([place, address]) => (address === undefined ? [] : [{ place, address }]));
  const edges = poolOfFamily(pool, 'IPv4').ranges.flatMap(({ family, first, last }) =>
    [...new Set([first, last])].map((value) => ({ place: 'loadBalancer', address: formatAddress({ family, value }) })),
  );
  const errors: string[] = [];
  for (const [at, { place, address }] of uses.entries()) {
    const other = uses.slice(0, at).find((one) => one.address === address);
    if (other !== undefined) errors.push(`${place}: ${address} is the address of ${other.place}, too`);
    if (poolHolds(pool, address)) errors.push(`${place}: ${address} is one of loadBalancer, too`);
    if (network !== undefined && isEdge(address, network))
      errors.push(`${place}: ${address} is the first or last of ${network}, which no machine can have`);
  }
  for (const { place, address } of [...uses, ...edges]) {
    for (const [setting, cidr] of Object.entries(rangesOf(shelf)))
      if (holds(cidr, address)) errors.push(`${place}: ${address} lies in ${cidr}: set another ${setting}`);
    if (network !== undefined && !holds(network, address))
      errors.push(`${place}: ${address} is outside your network ${network}`);
    if (['0.0.0.0/8', '224.0.0.0/3'].some((cidr) => holds(cidr, address)))
      errors.push(`${place}: ${address} is no address that a machine can have`);
  }
  return errors;
}

/** The ranges of pods and Services are large enough, and apart from each other. */
function checkRanges(shelf: ShelfFile): readonly string[] {
  const { clusterCidr, serviceCidr } = rangesOf(shelf);
  const [pods, services] = [parseNetwork(clusterCidr), parseNetwork(serviceCidr)];
  if (pods === undefined || services === undefined) return [];
  const errors: string[] = [];
  const boards = Object.keys(shelf.boards).length;
  if (addressCount(pods) < boards * POD_ADDRESSES_PER_BOARD)
    errors.push(`clusterCidr: ${clusterCidr} is too small: each of the ${boards} boards takes a /24 of it`);
  if (services.prefixLength > SERVICE_PREFIX_MAX) errors.push(`serviceCidr: ${serviceCidr} is too small`);
  if (holds(services, formatAddress(pods)) || holds(pods, formatAddress(services)))
    errors.push(`clusterCidr: ${clusterCidr} overlaps serviceCidr ${serviceCidr}`);
  return errors;
}

function checkIpv6({ ipv6Prefix, podNetwork, loadBalancer = '' }: ShelfFile): readonly string[] {
  if (ipv6Prefix !== undefined && podNetwork === 'external') return ['ipv6Prefix: needs podNetwork: bramble'];
  const edges = poolOfFamily(parsePool(loadBalancer), 'IPv6').ranges.flatMap(({ family, first, last }) =>
    [...new Set([first, last])].map((value) => formatAddress({ family, value })),
  );
  return edges.flatMap((address) => {
    if (ipv6Prefix === undefined) return `loadBalancer: ${address} needs ipv6Prefix`;
    if (holds(ipv6Prefix, address))
      return `loadBalancer: ${address} lies in ipv6Prefix: take one of your home's network`;
    return isUnicastIpv6(address) ? [] : `loadBalancer: ${address} is no address that a Service can have`;
  });
}

function isEdge(address: string, cidr: string): boolean {
  const parsed = parseNetwork(cidr);
  if (parsed === undefined || parsed.prefixLength > 30) return false;
  return address === addressAt(cidr, 0) || address === addressAt(cidr, addressCount(parsed) - 1n);
}
