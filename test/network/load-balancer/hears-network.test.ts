import t from 'tap';
import { hearsNetwork } from '../../../src/network/load-balancer/hears-network.ts';

const TABLE = 'Iface\tDestination\tGateway\neth0\t00000000\t0101A8C0\t0003\neth0\t0001A8C0\t00000000\t0001\n';

void t.test('a board that hears no other announces addresses only if its router answers', async (t) => {
  const hears = async (isAlone: boolean, answering: string, table = TABLE): Promise<boolean> => {
    const whoHas = async (address: string) => (address === answering ? '02:00:00:00:00:01' : undefined);
    const links = { routeTable: async () => table, whoHas };
    return hearsNetwork({ hearsNobody: () => isAlone }, links, 'eth0', new AbortController().signal);
  };
  t.same(await Promise.all([hears(false, ''), hears(true, '192.168.1.1'), hears(true, ''), hears(true, '', '')]), [
    true,
    true,
    false,
    true,
  ]);
});
