import { createSocket } from 'node:dgram';
import { on, once } from 'node:events';
import dns from 'dns-packet';
import t from 'tap';
import { systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { MulticastNames } from '../../../src/network/load-balancer/multicast-names.ts';

const GROUP = '224.0.0.251';
const LOOPBACK = '127.0.0.1';

void t.test('MulticastNames tells of new names, answers who asks, and says when one is gone', async (t) => {
  const stop = new AbortController();
  const { signal } = stop;
  const home = createSocket({ type: 'udp4', reuseAddr: true }).bind(5353);
  await once(home, 'listening');
  home.addMembership(GROUP, LOOPBACK);
  home.setMulticastInterface(LOOPBACK);
  const names = new MulticastNames({ address: LOOPBACK, clock: systemClock, log: silentLog });
  const running = names.run(signal);
  t.teardown(async () => {
    stop.abort();
    home.close();
    await running;
  });
  const heard = on(home, 'message', { signal: AbortSignal.timeout(10_000) });
  /** The next answers about the test's names, as `name address ttl`. */
  const next = async (): Promise<string[]> => {
    for (;;) {
      const { value } = (await heard.next()) as { value: [Buffer] };
      const { type, answers = [] } = dns.decode(value[0]);
      const own = answers.flatMap((one) => (one.type === 'A' ? [`${one.name} ${one.data} ${one.ttl}`] : []));
      if (type === 'response' && own.some((text) => text.startsWith('bramble-test'))) return own;
    }
  };
  const ask = (name: string): void =>
    home.send(dns.encode({ type: 'query', id: 0, questions: [{ type: 'A', name }] }), 5353, GROUP);

  void names.set(new Map([['bramble-test.local', '192.0.2.1']]), signal);
  t.same(await next(), ['bramble-test.local 192.0.2.1 120'], 'unasked');
  t.same(await next(), ['bramble-test.local 192.0.2.1 120'], 'and again, since messages get lost');
  ask('somebody-else.local');
  ask('Bramble-Test.local');
  t.same(await next(), ['bramble-test.local 192.0.2.1 120']);
  // Android asks from a port of its own, for both kinds of address at once, and listens nowhere else.
  const phone = createSocket('udp4').bind(0, LOOPBACK);
  t.teardown(() => phone.close());
  await once(phone, 'listening');
  phone.setMulticastInterface(LOOPBACK);
  for (const [id, type] of [
    [7, 'AAAA'],
    [8, 'A'],
  ] as const) {
    const questions = [{ type, name: 'Bramble-Test.local', class: 'IN' as const }];
    phone.send(dns.encode({ type: 'query', id, questions }), 5353, GROUP);
    const [bytes] = (await once(phone, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
    const answer = dns.decode(bytes);
    const record = { name: 'Bramble-Test.local', type: 'A', ttl: 10, class: 'IN', flush: false, data: '192.0.2.1' };
    t.same(
      [answer.id, answer.questions, answer.answers],
      [id, questions, type === 'A' ? [record] : []],
      `one-shot ${type}`,
    );
  }
  await names.set(new Map(), signal);
  t.same(await next(), ['bramble-test.local 192.0.2.1 0'], 'gone');
});
