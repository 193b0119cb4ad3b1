import { connectionState, destinationAddress, type Family, transportProtocol } from '../../nft/expression.ts';
import { differs, equals, has, isIn, reject, rejectTcp } from '../../nft/statement.ts';
import { addressType, type Table } from '../../nft/table.ts';

const ADDRESSES = 'addresses';
const FILTER = 0;
const ICMP = { ip: 'icmp', ip6: 58 } as const;

/**
 * The table that closes the board itself at the addresses that it answers for: its sshd is no Service. What belongs to a
 * Service has another destination by the time it comes here.
 */
export function addressTable(addresses: readonly string[], family: Family): Table {
  const isNewHere = [isIn(destinationAddress(family), ADDRESSES), has(connectionState, 'new')];
  return {
    family,
    name: 'bramble-load-balancer',
    sets: new Map([[ADDRESSES, { type: [addressType(family)] }]]),
    elements: new Map([[ADDRESSES, new Map(addresses.map((address) => [address, null]))]]),
    chains: new Map([
      [
        'input',
        {
          hook: { type: 'filter', hook: 'input', priority: FILTER },
          rules: [
            { statements: [...isNewHere, equals(transportProtocol, 'tcp'), rejectTcp] },
            { statements: [...isNewHere, differs(transportProtocol, ICMP[family]), reject(family)] },
          ],
        },
      ],
    ]),
  };
}
