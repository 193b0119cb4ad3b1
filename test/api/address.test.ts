import { isIPv4, isIPv6 } from 'node:net';
import t from 'tap';
import {
  addressAt,
  canonicalCidr,
  canonicalIp,
  holds,
  isIpv4,
  isIpv6,
  isStrictSubnet,
  parseNetwork,
} from '../../src/api/address.ts';

void t.test('parseNetwork() clears the bits after the prefix, and takes nothing but networks', (t) => {
  t.same(parseNetwork('10.244.1.9/24'), { family: 'IPv4', value: 0x0af40100n, prefixLength: 24 });
  t.equal(canonicalCidr('9.9.9.9/0'), '0.0.0.0/0');
  t.equal(canonicalCidr('FD00:0:0:1::9/64'), 'fd00:0:0:1::/64');
  t.equal(parseNetwork('::1/64', 'IPv4'), undefined);
  const bad = [
    '',
    '10.244.1.0',
    '10.244.1.0/33',
    '10.244.1/24',
    '10.244.1.256/24',
    '10.0.0.0/',
    '1.2.3.4/8/8',
    '::/129',
  ];
  for (const text of bad) t.equal(parseNetwork(text), undefined, text);
  t.end();
});

void t.test('the forms that only ipaddr.js takes are no addresses', (t) => {
  for (const text of ['', '1.2.3', '01.2.3.4', '0x1.2.3.4', '1.2.3.4.', '1.2.3.4\n', '7', 'fe80::1%eth0', '::00001'])
    t.equal(canonicalIp(text), undefined, text);
  t.end();
});

void t.test('seeded texts are read as node:net and URL read them', (t) => {
  const pieces = ['0', '0', '0', '1', 'a0', 'FFFF', '00', '12345', '', '', '1.2.3.4', '1.2.3.04', '256.1.1.1'];
  let seed = 1;
  const below = (count: number): number => (seed = (seed * 48_271) % 0x7fffffff) % count;
  const texts = Array.from({ length: 20_000 }, () =>
    Array.from({ length: 1 + below(9) }, () => pieces[below(below(3) === 0 ? pieces.length : 7)]).join(':'),
  );
  t.same(
    texts.filter((text) => isIpv6(text) !== isIPv6(text) || isIpv4(text) !== isIPv4(text)),
    [],
  );
  const good = texts.filter(isIpv6);
  t.ok(good.length > 1000);
  t.same(
    good.filter((text) => `[${canonicalIp(text)}]` !== new URL(`http://[${text}]`).hostname),
    [],
  );
  t.end();
});

void t.test('holds() and isStrictSubnet() compare prefixes of one family', (t) => {
  t.ok(holds('192.168.128.0/17', '192.168.255.1'));
  t.notOk(holds('192.168.128.0/17', '192.168.127.1'));
  t.notOk(holds('::/0', '0.0.0.1'));
  t.ok(holds('fd00:0:0:8000::/49', 'FD00:0:0:f401::2'));
  t.ok(isStrictSubnet('fd00::/64', 'fd00::/48'));
  t.notOk(isStrictSubnet('fd00::/48', 'fd00::/48'));
  t.end();
});

void t.test('addressAt() counts from the network itself', (t) => {
  t.equal(addressAt('10.96.7.9/12', 1), '10.96.0.1');
  t.equal(addressAt('255.255.255.0/24', 255), '255.255.255.255');
  t.equal(addressAt('fd00::/48', 1n << 64n), 'fd00:0:0:1::');
  t.throws(() => addressAt('fd00::', 1), RangeError);
  t.end();
});
