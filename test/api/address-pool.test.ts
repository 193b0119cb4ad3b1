import t from 'tap';
import { parsePool, poolAddresses, poolHolds } from '../../src/api/address-pool.ts';

void t.test('parsePool() reads ranges, prefixes and single addresses, and names all else', (t) => {
  const pool = parsePool('192.168.1.200-192.168.1.202, 192.168.1.240/30 192.168.1.7,192.168.1.9-192.168.1.1,pool');
  t.same(
    ['192.168.1.200', '192.168.1.202', '192.168.1.243', '192.168.1.7'].map((address) => poolHolds(pool, address)),
    [true, true, true, true],
  );
  t.same(
    ['192.168.1.203', '192.168.1.8', '192.168.1.9', 'x'].map((address) => poolHolds(pool, address)),
    [false, false, false, false],
  );
  t.same(pool.wrong, ['192.168.1.9-192.168.1.1', 'pool']);
  t.end();
});

void t.test('poolAddresses() gives each address once from a start on, but none that ends in 0 or 255', (t) => {
  const pool = parsePool('10.0.0.254-10.0.1.1,10.0.0.9');
  t.same([...poolAddresses(pool, 0n)], ['10.0.0.254', '10.0.1.1', '10.0.0.9']);
  t.same([...poolAddresses(pool, 13n)], ['10.0.1.1', '10.0.0.9', '10.0.0.254']);
  t.same([...poolAddresses(parsePool(''), 4n)], []);
  t.end();
});
